//! Surveys the first machine, and then the machines in its etcd's member list.

use std::collections::BTreeMap;

use super::{
    CLIENT_CA, CLIENT_PAIR, Discovery, ImportError, Node, NodeSurvey, PEER_CA, PEER_PAIR,
    SERVER_PAIR,
    describe::{describe, label, member_name},
};
use crate::{
    cluster::{Address, ClusterName, Login, Member, member::check_host},
    engine::{Connector, etcd::discover::running_etcd, exec::root_call, observe},
    event::observation::KnownMember,
    pki::pem,
    script::{Script, quote},
    ssh::{Cancel, Host, ssh_config::Settings},
    survey::{self, Facts, local_etcd},
};

/// A hostile member list must not start thousands of logins.
const MAX_MEMBERS: usize = 15;

/// The machine to start from.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Entry {
    pub host: String,
    /// Applies to all members.
    pub login: Login,
}

impl Entry {
    /// Parses `HOST` or `USER@HOST`.
    ///
    /// # Errors
    /// If either part is invalid.
    pub fn parse(text: &str) -> Result<Self, ImportError> {
        let (user, host) = text.trim().rsplit_once('@').unwrap_or(("", text.trim()));
        let login = Login::of(user).map_err(|why| ImportError::Login(format!("the user {why}")))?;
        let why = match check_host(host) {
            _ if host.is_empty() => "is missing".to_owned(),
            Err(error) => error.problem(),
            Ok(()) => return Ok(Self { host: host.to_owned(), login }),
        };
        Err(ImportError::Login(format!("the host {why}")))
    }
}

/// Finds the cluster of the etcd on `entry`, and names it after `folder_name`. Reads no key.
///
/// # Errors
/// If that etcd does not list its members, or a cluster file cannot describe them.
pub fn discover(
    connector: &dyn Connector,
    entry: &Entry,
    folder_name: &str,
) -> Result<Discovery, ImportError> {
    let unsupported = |error: &dyn ToString| ImportError::Unsupported(error.to_string());
    let name: ClusterName =
        label(folder_name).parse().or_else(|_| "etcd".parse()).map_err(|e| unsupported(&e))?;
    let failed = |reason: String| ImportError::Host { host: entry.host.clone(), reason };
    let first = Member {
        name: label(&entry.host)
            .parse()
            .or_else(|_| "host".parse())
            .map_err(|e| unsupported(&e))?,
        // Only the member list has the address, and a login by `ssh_host` needs none.
        address: "127.0.0.1".parse().map_err(|error| unsupported(&error))?,
        login: entry.login.clone(),
        ssh_host: Some(entry.host.clone()),
    };
    let mut connection =
        connector.connect(&first, &Cancel::default()).map_err(|failure| failed(failure.reason))?;
    let host = connection.host.as_mut();
    let survey = survey_node(host, &first).map_err(failed)?;
    let running = match survey.facts.running.clone() {
        Some(running) if running.quorum => running,
        _ if survey.facts.process.is_none() => {
            return Err(ImportError::NotRunning(entry.host.clone()));
        }
        _ if run(host, &local_etcd::find_etcdctl(&survey.facts)).map_err(failed)?.is_empty() => {
            return Err(ImportError::NoEtcdctl(entry.host.clone()));
        }
        _ => return Err(ImportError::NoQuorum(entry.host.clone())),
    };
    if running.members.len() > MAX_MEMBERS {
        return Err(ImportError::TooManyMembers(running.members.len()));
    }
    let mut members = Vec::new();
    for listed in running.members.iter().filter(|listed| !listed.name.is_empty()) {
        let own_facts = (listed.id == running.id).then_some(&survey.facts);
        let (name, address) = (member_name(listed)?, address(host, listed, own_facts)?);
        let ssh_host = match own_facts {
            Some(_) => Some(entry.host.clone()).filter(|host| *host != address.to_string()),
            None => Settings::for_alias(name.as_str()).ok().flatten().map(|_| name.to_string()),
        };
        // The first host's entry in ssh's configuration does not apply to the others' addresses.
        let needs_user = ssh_host.is_none() && entry.login.user.is_none();
        let login =
            needs_user.then(|| Login::of(&connection.user).ok()).flatten().unwrap_or_default();
        members.push((listed, Member { name, address, login, ssh_host }));
    }
    let mut own_survey = Some(survey);
    let members = members
        .into_iter()
        .map(|(listed, member)| (listed, member, own_survey.take_if(|_| listed.id == running.id)));
    let nodes = observe::in_parallel(members, |(listed, member, known)| {
        let survey = known.map_or_else(|| log_in_and_survey(connector, entry, &member), Ok);
        let survey = survey.and_then(|survey| match survey.facts.owner() {
            _ if survey.facts.process.is_none() => Err("its etcd is not running".to_owned()),
            Some(ids) if ids != (listed.id, running.cluster) => {
                Err("its machine runs another member".to_owned())
            }
            _ => Ok(survey),
        });
        Node { listed: listed.clone(), member, survey }
    });
    let nodes: Option<Vec<_>> = nodes.into_iter().collect();
    let nodes = nodes.ok_or_else(|| failed("internal error; please report it".to_owned()))?;
    describe(name, entry.login.clone(), running, nodes)
}

fn log_in_and_survey(
    connector: &dyn Connector,
    entry: &Entry,
    member: &Member,
) -> Result<NodeSurvey, String> {
    let member = Member { login: member.login.or(&entry.login), ..member.clone() };
    let connection = connector.connect(&member, &Cancel::default());
    survey_node(connection.map_err(|failure| failure.reason)?.host.as_mut(), &member)
}

fn survey_node(host: &mut dyn Host, member: &Member) -> Result<NodeSurvey, String> {
    let mut facts = observe::survey_alone(host)?;
    facts.running = running_etcd(host, member, &facts, None).map_err(|error| error.to_string())?;
    let mut certificates = BTreeMap::new();
    let Some(process) = &facts.process else { return Ok(NodeSurvey { facts, certificates }) };
    for setting in [PEER_CA, CLIENT_CA, PEER_PAIR[0], SERVER_PAIR[0], CLIENT_PAIR[0]] {
        let Some(path) = process.setting(setting) else { continue };
        let text = run(host, &survey::read_pem(process.pid, path, "CERTIFICATE"))?;
        let pem = pem::normalize(text.as_bytes());
        pem::certificates(&pem).map_err(|error| format!("{path} {error}"))?;
        certificates.insert(setting, pem);
    }
    Ok(NodeSurvey { facts, certificates })
}

/// Names are resolved on the node, because this computer may have other name servers.
fn address(
    host: &mut dyn Host,
    listed: &KnownMember,
    own_facts: Option<&Facts>,
) -> Result<Address, ImportError> {
    let urls = || listed.peer_urls.iter();
    let resolve = |url: &String| {
        let (name, _) = url.split_once("://")?.1.rsplit_once(':')?;
        let output = run(host, &Script::new(format!("getent ahosts -- {}\n", quote(name)))).ok()?;
        let mut addresses = output.split_whitespace().filter_map(|word| word.parse().ok());
        addresses.find(|address: &Address| !address.ip().is_loopback())
    };
    // A machine's own name often resolves to loopback.
    let own = || {
        let facts = own_facts?;
        let listens = facts.process.as_ref()?.setting("ETCD_LISTEN_PEER_URLS").unwrap_or_default();
        let first = || facts.addresses.first()?.to_string().parse().ok();
        listens.split(',').find_map(Address::in_url).or_else(first)
    };
    let address = urls().find_map(|url| Address::in_url(url)).or_else(|| urls().find_map(resolve));
    address.or_else(own).ok_or_else(|| ImportError::NoAddress(listed.name.clone()))
}

fn run(host: &mut dyn Host, script: &Script) -> Result<String, String> {
    let outputs = host.run(&[root_call(script)], &mut |_, _, _| {});
    Ok(outputs.map_err(|error| error.to_string())?.into_iter().map(|out| out.stdout).collect())
}
