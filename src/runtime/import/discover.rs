//! Surveys the first machine, and then the machines in its etcd's member list.

use std::{collections::BTreeMap, path};

use openssl::asn1::Asn1Time;

use super::{
    CLIENT_CA, CLIENT_PAIR, Discovery, ImportError, Node, NodeSurvey, PEER_CA, PEER_PAIR,
    SERVER_PAIR, describe::describe, members, strays,
};
use crate::{
    base::{numeric_name::is_numeric_name, parallel::in_parallel},
    cluster::{
        Address, ClusterName, Login, Member, MemberId, MemberName, file::flag_name, url::host_of,
    },
    logic::{
        findings::{Diagnosis, Key},
        machine_list::{Machine, parse_machine},
        reconcile::manual_repair::{self, UnmanagedNodes},
        script::{Script, layout::ROOT_USER_CERT, quote},
        survey::{
            self, Answer, Facts,
            inspect::{self, Inspection},
            listed_name::file_names,
            local_etcd,
            observation::KnownMember,
            peer_ports,
            process::Process,
            settings,
        },
    },
    pki::pem,
    runtime::{
        engine::{
            Connector,
            connector::ssh::SshConnector,
            etcd::discover::query_on_node,
            exec::run_one,
            observe::{self, service},
        },
        import::members::ListedCluster,
        ssh::{
            Cancel, Host, aliases,
            ssh_config::{Settings, UserSource, expand_tilde},
        },
    },
};

/// A hostile member list must not start thousands of logins.
pub(super) const MAX_MEMBERS: usize = 15;

/// PEM files, by the setting that names each.
type Certificates = BTreeMap<&'static str, Vec<u8>>;

/// The machine to start from.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Entry {
    pub host: String,
    /// Applies to all members.
    pub login: Login,
}

impl Entry {
    /// Reads one machine, as the wizard does. Its member list has the name and the address.
    ///
    /// # Errors
    /// If the text does not describe exactly one machine.
    pub fn parse(text: &str) -> Result<Self, ImportError> {
        // A number can be an alias in ssh's configuration, so only the login can refuse it.
        let (user, host) = text.rsplit_once('@').unwrap_or(("", text));
        if is_numeric_name(host)
            && let Ok(login) = Login::of(user)
        {
            return Ok(Self { host: host.to_owned(), login });
        }

        let Machine { host, login, .. } = parse_machine(text).map_err(ImportError::Login)?;
        let identity = login.identity.map(|file| expand_tilde(&file.to_string_lossy()));
        let identity = identity.map(|file| path::absolute(&file).unwrap_or(file));
        Ok(Self { host, login: Login { identity, ..login } })
    }

    /// A stand-in for the machine's member, for the first login.
    fn as_member(&self) -> Result<Member, ImportError> {
        let name = MemberName::derive(&self.host).map_or_else(|| "host".parse(), Ok);
        Ok(Member {
            name: name.map_err(|error| unsupported(&error))?,
            // Only the member list has the address, and a login by `ssh_host` needs none.
            address: "127.0.0.1".parse().map_err(|error| unsupported(&error))?,
            client_address: None,
            login: self.login.clone(),
            ssh_host: Some(self.host.clone()),
        })
    }

    fn error(&self, reason: String) -> ImportError {
        ImportError::Host { host: self.host.clone(), reason }
    }
}

/// Finds the cluster of the etcd on `entry`, which gets the `name`. Reads no key.
///
/// # Errors
/// If that etcd does not list its members, or a cluster file cannot describe them.
pub fn discover(
    connector: &SshConnector,
    entry: &Entry,
    name: ClusterName,
    cancel: &Cancel,
) -> Result<Discovery, ImportError> {
    let mut connection = connector
        .connect(&entry.as_member()?, cancel)
        .map_err(|failure| entry.error(failure.reason))?;
    let host = connection.host.as_mut();
    let survey = survey_entry(host, entry)?;

    let reason = survey.problem.clone().unwrap_or_default();
    let unlisted =
        || ImportError::NoMemberList { host: entry.host.clone(), reason: reason.clone() };
    let mut running = members::first_list(&survey.facts).ok_or_else(unlisted)?;
    if running.members.len() > MAX_MEMBERS {
        return Err(ImportError::TooManyMembers(running.members.len()));
    }

    let mut logins = Vec::new();
    for (listed, name) in file_names(&running.members) {
        let own_facts = (listed.id == running.id).then_some(&survey.facts);
        logins.push((listed, to_member(host, entry, &connection.user, listed, name, own_facts)?));
    }

    let mut nodes = survey_members(connector, entry, &running, logins, survey, cancel)?;
    mark_dead_members(host, &mut nodes).map_err(|reason| entry.error(reason))?;

    let mut examine = |name, url: &str| {
        let stand_in = KnownMember {
            id: MemberId::NONE,
            name: url.to_owned(),
            peer_urls: vec![url.to_owned()],
            client_urls: Vec::new(),
            learner: false,
        };
        let member = to_member(host, entry, &connection.user, &stand_in, name, None).ok()?;
        let (jump, survey) = log_in_and_survey(connector, entry, &member, cancel);
        Some((member, jump, survey.ok()?))
    };
    strays::follow_moves(&mut nodes, &mut examine);
    nodes.extend(strays::unstarted(&running, &nodes, &mut examine));
    nodes.sort_by(|a, b| a.member.name.cmp(&b.member.name));

    let surveyed = nodes
        .iter()
        .filter_map(|node| Some((node.member.name.as_str(), node.survey.as_ref().ok()?)));
    let repair =
        UnmanagedNodes::new(surveyed.clone().map(|(name, node)| (name, &node.facts))).repair();
    let expired: Vec<_> =
        surveyed.filter(|(_, node)| node.has_expired).map(|(name, _)| name).collect();
    let expiry = manual_repair::expiry(&expired);

    for node in &mut nodes {
        let has_started = !node.listed.name.is_empty();
        if node.survey.as_ref().is_ok_and(|survey| !has_started || !is_running(&survey.facts)) {
            let reason = Err("its etcd is not running".to_owned());
            node.stopped = std::mem::replace(&mut node.survey, reason).ok();
        }
    }
    leave_out_other_cas(&mut nodes);
    let found = members::identify(&mut running, &mut nodes)
        .ok_or_else(unlisted)
        .and_then(|()| describe(name, entry.login.clone(), running, nodes));
    match (found, repair) {
        // The file would have the address that the machine lacks.
        (_, Some(repair)) if repair.is(Key::REPAIR_FIRST_NO_ADDRESS) => {
            Err(ImportError::NeedsRepair(repair.into()))
        }
        (Ok(found), repair) => {
            let expiry = expiry.filter(|_| found.hindrance.is_none() && found.obstacle.is_none());
            // An expired certificate is why its member is left out.
            let is_explained =
                |repair: &Diagnosis| expiry.is_some() && repair.is(Key::REPAIR_FIRST_LEFT_OUT);
            let repair = repair.filter(|repair| !is_explained(repair));
            Ok(Discovery { repair: repair.or(expiry), ..found })
        }
        (Err(_), Some(repair)) => Err(ImportError::NeedsRepair(repair.into())),
        (Err(error), None) => Err(error),
    }
}

/// The certificates of a member that is cut off by its CA are about to be replaced, and so do not
/// belong in the folder.
fn leave_out_other_cas(nodes: &mut [Node]) {
    let surveys = nodes.iter().filter_map(|node| node.survey.as_ref().ok());
    let serving = surveys.filter(|survey| survey.facts.has_quorum());
    let cas: Vec<_> = serving.map(|survey| survey.certificates.get(PEER_CA).cloned()).collect();
    let is_cut_off = |survey: &NodeSurvey| {
        !cas.is_empty() && cas.iter().all(|ca| ca.as_ref() != survey.certificates.get(PEER_CA))
    };
    for node in nodes.iter_mut().filter(|node| node.survey.as_ref().is_ok_and(is_cut_off)) {
        node.survey = Err("it has another CA than the members that serve".to_owned());
    }
}

/// A member without data keeps crashing, and has a process only for a moment.
fn is_running(facts: &Facts) -> bool {
    let has_data = facts.queries.service.found().is_none_or(|service| service.data.is_some());
    facts.process.is_some() && (has_data || facts.running().is_some())
}

fn unsupported(error: &dyn ToString) -> ImportError {
    ImportError::Unsupported(error.to_string())
}

/// Surveys the first machine, which must run etcd.
fn survey_entry(host: &mut dyn Host, entry: &Entry) -> Result<NodeSurvey, ImportError> {
    let survey = survey_node(host).map_err(|reason| entry.error(reason))?;
    if !is_running(&survey.facts) {
        let service = survey.facts.queries.service.found();
        return Err(
            match service.and_then(|unit| manual_repair::first_machine(&entry.host, unit)) {
                Some(repair) => ImportError::NeedsRepair(repair.into()),
                None => ImportError::NotRunning(entry.host.clone()),
            },
        );
    }

    if survey.problem.is_some() {
        let find_etcdctl =
            local_etcd::process_ctl(&survey.facts).line(r#"command -v "$etcdctl""#).build();
        if run(host, &find_etcdctl).map_err(|reason| entry.error(reason))?.is_empty() {
            return Err(ImportError::NoEtcdctl(entry.host.clone()));
        }
    }
    Ok(survey)
}

/// Describes how to log in to a listed member. `host` is the first machine, and `user` is logged in
/// there. `own_facts` are given only for that machine's own member.
fn to_member(
    host: &mut dyn Host,
    entry: &Entry,
    user: &str,
    listed: &KnownMember,
    name: MemberName,
    own_facts: Option<&Facts>,
) -> Result<Member, ImportError> {
    let address = address(host, listed, own_facts)?;
    let ssh_host = match own_facts {
        Some(_) => Some(entry.host.clone()).filter(|host| *host != address.to_string()),
        None if matches!(Settings::for_alias(name.as_str()), Ok(Some(_))) => Some(name.to_string()),
        None => aliases::beside(&entry.host, &address.to_string()),
    };

    // The first host's entry in ssh's configuration does not apply to the others' addresses.
    let needs_user = ssh_host.is_none()
        && entry.login.user.is_none()
        && Settings::for_host(&address.to_string(), None, entry.login.port)
            .is_ok_and(|own| own.user_source == UserSource::LocalUser && own.user != user);
    let login = if needs_user { Login::of(user).unwrap_or_default() } else { Login::default() };
    Ok(Member { login, ssh_host, ..Member::new(name, address) })
}

/// Surveys all members in parallel, except the one that `entry_survey` already covers.
fn survey_members(
    connector: &SshConnector,
    entry: &Entry,
    running: &ListedCluster,
    logins: Vec<(&KnownMember, Member)>,
    entry_survey: NodeSurvey,
    cancel: &Cancel,
) -> Result<Vec<Node>, ImportError> {
    struct Job<'a> {
        listed: &'a KnownMember,
        member: Member,
        existing: Option<NodeSurvey>,
    }

    let mut entry_survey = Some(entry_survey);
    let jobs = logins.into_iter().map(|(listed, member)| {
        let existing = if listed.id == running.id { entry_survey.take() } else { None };
        Job { listed, member, existing }
    });

    let nodes = in_parallel(jobs, |Job { listed, member, existing }| {
        let (jump, survey) = match existing {
            Some(survey) => (None, Ok(survey)),
            None => log_in_and_survey(connector, entry, &member, cancel),
        };
        let may_be_up = survey.is_err();
        let survey = survey.and_then(|survey| match &survey.facts.process {
            Some(_) if !members::matches(listed, running.cluster, &survey.facts) => {
                Err("its machine runs another member".to_owned())
            }
            _ => Ok(survey),
        });
        Node { listed: listed.clone(), member, jump, survey, stopped: None, may_be_up }
    });

    let nodes: Result<Vec<_>, _> = nodes.into_iter().collect();
    nodes.map_err(|_| entry.error("internal error; report it".to_owned()))
}

/// A failed login does not show that a member is down, so the first machine tries its peer port.
fn mark_dead_members(host: &mut dyn Host, nodes: &mut [Node]) -> Result<(), String> {
    let in_doubt: Vec<_> =
        nodes.iter().filter(|node| node.may_be_up).map(|node| node.listed.clone()).collect();
    if in_doubt.is_empty() {
        return Ok(());
    }

    let silent = peer_ports::silent(&in_doubt, &run(host, &peer_ports::script(&in_doubt))?);
    for node in nodes.iter_mut().filter(|node| silent.contains(&node.listed)) {
        node.may_be_up = false;
    }
    Ok(())
}

/// The member's address may be on a private network, so the first machine is tried as a jump host.
/// Also returns that host, if it was needed.
fn log_in_and_survey(
    connector: &SshConnector,
    entry: &Entry,
    member: &Member,
    cancel: &Cancel,
) -> (Option<String>, Result<NodeSurvey, String>) {
    let connect = |jump| {
        let connector = connector.with_login(entry.login.clone()).with_jump(jump);
        connector.connect(member, cancel)
    };
    match connect(None) {
        Ok(mut connection) => return (None, survey_node(connection.host.as_mut())),
        Err(failure) if failure.retryable && member.ssh_host.is_none() => {}
        Err(failure) => return (None, Err(failure.reason)),
    }

    let jump = Some(entry.host.clone());
    match connect(jump.clone()) {
        Ok(mut connection) => (jump, survey_node(connection.host.as_mut())),
        Err(failure) if failure.retryable => {
            let Member { name, address, .. } = member;
            let reason = format!(
                "SSH to {address} fails from this computer, and through the first machine ({}); if \
                 {name} is up, add `Host {name}` with a reachable `HostName` to your SSH config, and \
                 import again",
                failure.reason
            );
            (None, Err(reason))
        }
        Err(failure) => (None, Err(failure.reason)),
    }
}

fn survey_node(host: &mut dyn Host) -> Result<NodeSurvey, String> {
    let mut facts = observe::survey_alone(host).map_err(|error| error.to_string())?;

    let Some(process) = facts.process.clone() else {
        facts.queries.running = Answer::Absent;
        service::read(host, &mut facts).map_err(|error| error.to_string())?;
        let files =
            facts.queries.service.found().map(|unit| read_certificates(host, &facts, &unit.etcd));
        let (certificates, _) = files.and_then(Result::ok).unwrap_or_default();
        return Ok(NodeSurvey { facts, certificates, problem: None, has_expired: false });
    };
    let (certificates, expired) = read_certificates(host, &facts, &process)?;
    let has_expired = expired.is_some();

    let answer = query_on_node(host, &facts, &process).map_err(|error| error.to_string())?;
    let problem = match &answer {
        Ok(running) if running.has_quorum() => None,
        _ if expired.is_some() => expired,
        Ok(_) => Some("it has no quorum".to_owned()),
        Err(error) => Some(format!("etcdctl fails with {:?}", error.message)),
    };
    facts.queries.running = Answer::or_unknown(answer.ok());
    service::read(host, &mut facts).map_err(|error| error.to_string())?;

    let unmanaged = process.settings.iter().filter(|(key, _)| !settings::is_managed(key));
    let unmanaged = unmanaged.map(|(key, value)| (flag_name(key), value.clone())).collect();
    facts.queries.inspection =
        Inspection::parse(&run(host, &inspect::check_flags(&process, &unmanaged))?);
    let has_expired = has_expired && problem.is_some() && facts.is_foreign();
    Ok(NodeSurvey { facts, certificates, problem, has_expired })
}

/// The node's certificates by their setting, and a description of the first one that has expired.
fn read_certificates(
    host: &mut dyn Host,
    facts: &Facts,
    process: &Process,
) -> Result<(Certificates, Option<String>), String> {
    let mut certificates = BTreeMap::new();
    let mut expired = None;
    let now = Asn1Time::days_from_now(0).map_err(|error| error.to_string())?;
    for setting in [PEER_CA, CLIENT_CA, PEER_PAIR[0], SERVER_PAIR[0], CLIENT_PAIR[0]] {
        let Some(path) = process.setting(setting) else { continue };
        let text = run(host, &survey::read_pem(&process.path(path), "CERTIFICATE"))?;
        let pem = pem::normalize(text.as_bytes());
        let chain = pem::certificates(&pem).map_err(|error| format!("{path} {error}"))?;
        if let Some(first) = chain.first().filter(|first| first.not_after() < now) {
            expired
                .get_or_insert(format!("its certificate {path} expired on {}", first.not_after()));
        }
        certificates.insert(setting, pem);
    }

    if facts.has_root_user() {
        let pem =
            pem::normalize(run(host, &survey::read_pem(ROOT_USER_CERT, "CERTIFICATE"))?.as_bytes());
        if pem::certificates(&pem).is_ok() {
            certificates.insert(ROOT_USER_CERT, pem);
        }
    }
    Ok((certificates, expired))
}

/// Names are resolved on the node, because this computer may have other name servers.
fn address(
    host: &mut dyn Host,
    listed: &KnownMember,
    own_facts: Option<&Facts>,
) -> Result<Address, ImportError> {
    let urls = || listed.peer_urls.iter();
    let resolve = |url: &String| {
        let name = host_of(url)?;
        let output = run(host, &Script::new(format!("getent ahosts -- {}\n", quote(name)))).ok()?;
        let mut addresses = output.split_whitespace().filter_map(|word| word.parse().ok());
        addresses.find(|address: &Address| !address.ip().is_loopback())
    };
    // A machine's own name often resolves to loopback.
    let from_facts = || {
        let facts = own_facts?;
        let listens = facts.process.as_ref()?.setting("ETCD_LISTEN_PEER_URLS").unwrap_or_default();
        let first = || facts.addresses.first()?.to_string().parse().ok();
        listens.split(',').find_map(Address::in_url).or_else(first)
    };
    let address = urls().find_map(|url| Address::in_url(url)).or_else(|| urls().find_map(resolve));
    address.or_else(from_facts).ok_or_else(|| ImportError::NoAddress(listed.name.clone()))
}

fn run(host: &mut dyn Host, script: &Script) -> Result<String, String> {
    run_one(host, script).map_err(|error| error.to_string())
}
