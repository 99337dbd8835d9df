//! Derives a cluster file from the members' processes.

use std::{
    collections::{BTreeMap, BTreeSet},
    path::{Path, PathBuf},
};

use itertools::Itertools;

use super::{
    CLIENT_CA, CLIENT_PAIR, Discovery, ImportError, Node, NodeSurvey, PEER_CA, PEER_PAIR,
    PairSettings, RemoteKey, SERVER_PAIR, server_certificate,
};
use crate::{
    cluster::{
        Cluster, ClusterName, Etcd, EtcdVersion, Login, Member, MemberName, TlsPaths, Token,
        backup::{AfterCommand, Backups},
        etcd::ADDRESS_PLACEHOLDER,
        file::{self, flag_name},
        secret_setting,
    },
    logic::{
        reconcile::handover,
        script::layout::{ROOT_USER_CERT, ROOT_USER_KEY},
        steps::configure::client_address,
        survey::{Facts, settings},
    },
    pki::{client::Client, root_user},
    runtime::{after_file, import::members::ListedCluster},
};

/// etcd's own default for `--initial-cluster-token`.
const DEFAULT_TOKEN: &str = "etcd-cluster";
/// Variables with these words are not flags of etcd: they come from startup scripts or images.
const NOT_FLAGS: [&str; 5] = ["PASSWORD", "SECRET", "ETCD_VERSION", "IMAGE", "UNSUPPORTED_ARCH"];

pub(super) fn describe(
    name: ClusterName,
    login: Login,
    running: ListedCluster,
    mut nodes: Vec<Node>,
) -> Result<Discovery, ImportError> {
    nodes.sort_by(|a, b| a.member.name.cmp(&b.member.name));
    let jump = choose_jump_host(&mut nodes);

    let surveyed: Vec<_> =
        nodes.iter().filter_map(|node| Some((node, node.survey.as_ref().ok()?))).collect();
    let all_facts: Vec<_> = surveyed.iter().map(|(_, survey)| &survey.facts).collect();
    let Some((_, first)) = surveyed.first() else {
        return Err(ImportError::Unsupported("its own member list does not name it".to_owned()));
    };

    let member = |node: &Node| {
        let survey = node.survey.as_ref().ok();
        let import =
            |survey: &NodeSurvey| client_address::to_import(node.member.address, &survey.facts);
        Member { client_address: survey.and_then(import), ..node.member.clone() }
    };
    let tls = tls_paths("kubernetes.pem", "kubernetes-key.pem");
    let cluster = Cluster {
        login,
        jump,
        etcd: Etcd { version: version_to_pin(&all_facts), ..Etcd::safe() }.into(),
        backup: Backups::default(),
        ..Cluster::new(name, token(&first.facts)?, tls, nodes.iter().map(member).collect())
    };
    let listeners = surveyed.iter().filter_map(|(Node { member, .. }, survey)| {
        Some((
            member.name.clone(),
            client_address::foreign_listener(member.address, &survey.facts)?,
        ))
    });

    let members = surveyed.iter().map(|(node, survey)| (&node.member, &survey.facts));
    let mut found = Discovery {
        cluster,
        hindrance: handover::obstacles(members).into_iter().next(),
        obstacle: None,
        repair: None,
        needs_tls_move: all_facts.iter().any(|facts| facts.needs_tls_move()),
        needs_takeover: all_facts.iter().any(|facts| facts.is_foreign()),
        notes: member_notes(&running, &nodes),
        running,
        client_listeners: listeners.collect(),
        applied: all_facts
            .iter()
            .filter_map(|facts| facts.applied.clone())
            .max_by_key(|file| file.serial),
        certificates: BTreeMap::new(),
        keys: Vec::new(),
    };
    found.validate().map_err(ImportError::Unsupported)?;

    found.set_data_dir(&all_facts.iter().copied().map(data_dir).collect());
    found.add_settings(&surveyed);
    found.set_schedule(&all_facts);
    found.add_certificates(&nodes, &surveyed)?;
    Ok(found)
}

/// Returns the jump host that any member needs. An `ssh_host` keeps the members that were reached
/// directly independent of it.
fn choose_jump_host(nodes: &mut [Node]) -> Option<String> {
    let jump = nodes.iter().find_map(|node| node.jump.clone());
    for Node { member, .. } in nodes.iter_mut().filter(|n| n.jump.is_none() && n.survey.is_ok()) {
        if member.jump_host(jump.as_deref()).is_some() {
            member.ssh_host = Some(member.host());
        }
    }
    jump
}

fn token(facts: &Facts) -> Result<Token, ImportError> {
    if let Some(Ok(token)) = setting(facts, "ETCD_INITIAL_CLUSTER_TOKEN").map(str::parse) {
        return Ok(token);
    }
    DEFAULT_TOKEN.parse().map_err(|why| ImportError::Unsupported(format!("the token {why}")))
}

/// The newest running version, unless all members run the package's etcd.
fn version_to_pin(all_facts: &[&Facts]) -> Option<EtcdVersion> {
    let are_packaged = all_facts.iter().all(|facts| {
        facts.installed.is_some() && facts.process.iter().all(|p| p.executable == "/usr/bin/etcd")
    });
    if are_packaged {
        return None;
    }
    all_facts.iter().filter_map(|facts| facts.running_version()).max()
}

fn setting<'a>(facts: &'a Facts, variable: &str) -> Option<&'a str> {
    facts.process.as_ref()?.setting(variable)
}

/// The value of a variable that all members have, except for each one's own address in a URL.
fn shared_value(surveyed: &[(&Node, &NodeSurvey)], variable: &str) -> Option<String> {
    let values = surveyed.iter().map(|(node, survey)| {
        let own = format!("//{}:", node.member.address.url_host());
        let value = setting(&survey.facts, variable)?;
        Some((value, value.replace(&own, &format!("//{ADDRESS_PLACEHOLDER}:"))))
    });
    let (literal, general): (Vec<_>, Vec<_>) =
        values.collect::<Option<Vec<_>>>()?.into_iter().unzip();
    let same = literal.into_iter().all_equal_value().ok().filter(|_| surveyed.len() > 1);
    same.map(str::to_owned).or_else(|| general.into_iter().all_equal_value().ok())
}

/// Whether the variable is a flag of etcd that `[etcd.settings]` can have.
fn is_importable(variable: &str) -> bool {
    !settings::is_managed(variable)
        && !variable.ends_with("_AUTO_TLS")
        && !CLIENT_PAIR.contains(&variable)
        && !NOT_FLAGS.iter().any(|word| variable.contains(word))
}

fn tls_paths(cert: &str, key: &str) -> TlsPaths {
    TlsPaths { ca: "ca.pem".into(), cert: cert.into(), key: key.into() }
}

fn data_dir(facts: &Facts) -> PathBuf {
    let dir = facts.process.as_ref().and_then(|process| process.data_dir.as_deref());
    dir.unwrap_or(file::DATA_DIR).trim_end_matches('/').into()
}

fn member_notes(running: &ListedCluster, members: &[Node]) -> Vec<String> {
    let is_left_out = |id| members.iter().all(|node| node.listed.id != id);
    let unstarted =
        running.members.iter().filter(|listed| listed.name.is_empty() && is_left_out(listed.id));
    let mut notes: Vec<_> = unstarted
        .map(|listed| format!("Member {} has never started, so it is not in the file.", listed.id))
        .collect();

    for Node { listed, member, jump, survey, .. } in members {
        let name = &member.name;
        if !listed.name.is_empty() && listed.name != name.as_str() {
            notes.push(format!(
                "{} is called {name} in the file; `up` would rename it.",
                listed.name
            ));
        }
        if let Some(host) = jump {
            notes.push(format!(
                "{name} is reached through {host}, because SSH to it fails from this computer."
            ));
        }
        match survey {
            Ok(NodeSurvey { problem: None, .. }) => {}
            Ok(NodeSurvey { problem: Some(why), .. }) => {
                notes.push(format!("{name} does not serve: {why}."));
            }
            Err(why) => notes.push(format!("{name} was not checked: {why}.")),
        }
    }
    notes
}

impl Discovery {
    /// The content of `cluster.toml`.
    pub(crate) fn text(&self) -> String {
        // The file is for the whole team, and nobody has typed these users.
        let mut cluster = self.cluster.clone();
        for member in &mut cluster.members {
            member.login.user = None;
        }
        cluster.to_toml()
    }

    /// A sentence on the members that were reached as the first machine's user, which ssh would not
    /// choose for them.
    pub(crate) fn user_advice(&self) -> Option<String> {
        let members = self.cluster.members.iter().filter(|member| member.login.user.is_some());
        let user = members.clone().next()?.login.user.as_ref()?;
        let hosts = members.map(Member::host).collect::<Vec<_>>().join(" ");
        Some(format!(
            "Before the next login, add `Host {hosts}` with `User {user}` to your SSH config, or \
             `user = \"{user}\"` under [ssh] if everyone uses it."
        ))
    }

    /// The values come from the nodes, so the file's own parser has to accept them.
    fn validate(&self) -> Result<(), String> {
        let read = Cluster::parse(&self.text(), Path::new("/"), None);
        read.map(drop).map_err(|error| error.problem.to_string())
    }

    fn set_data_dir(&mut self, dirs: &BTreeSet<PathBuf>) {
        let default = self.cluster.data_dir.clone();
        if dirs.len() > 1 {
            let note = "The members have different data directories. A takeover moves the data to";
            return self.notes.push(format!("{note} {}.", default.display()));
        }
        self.cluster.data_dir = dirs.first().cloned().unwrap_or_else(|| default.clone());
        if let Err(why) = self.validate() {
            self.cluster.data_dir = default;
            self.obstacle.get_or_insert(why);
        }
    }

    /// The file describes what runs, so without quorate's timers its schedule is `none`.
    fn set_schedule(&mut self, all_facts: &[&Facts]) {
        let timers = all_facts.iter().filter_map(|facts| {
            let serial = facts.applied.as_ref().map(|file| file.serial);
            Some((serial, facts.backup_schedule.as_ref()?.policy.clone()))
        });
        let timers: Vec<_> = timers.collect();
        let count = |policy| timers.iter().filter(|(_, other)| other == policy).count();

        // A node that has lost its command must not end the others' off-site copies.
        let chosen = timers
            .iter()
            .max_by_key(|(serial, policy)| (policy.after.is_some(), *serial, count(policy)));
        self.cluster.backup.policy = chosen.map(|(_, policy)| policy.clone());
        if chosen.is_some_and(|(_, policy)| count(policy) < timers.len()) {
            self.notes.push(
                "The nodes' backup settings differ. The file has the newest or most common ones, \
                 which the next `up` gives to all nodes."
                    .to_owned(),
            );
        }
        if self.after_command().is_some() {
            self.cluster.backup.after_file = Some(after_file::NAME.into());
            self.notes.push(format!(
                "The command in `after` may have a password, so it goes into the file {}, which \
                 git ignores.",
                after_file::NAME
            ));
        }
    }

    pub(super) fn after_command(&self) -> Option<&AfterCommand> {
        self.cluster.backup.after()
    }

    /// Adds the settings that all members share. A path names a file that a new member would lack.
    fn add_settings(&mut self, surveyed: &[(&Node, &NodeSurvey)]) {
        let all_facts: Vec<_> = surveyed.iter().map(|(_, survey)| &survey.facts).collect();
        let processes = all_facts.iter().filter_map(|facts| facts.process.as_ref());
        // The nodes keep their defaults without a line in the file.
        let defaults =
            all_facts.iter().find_map(|facts| facts.defaults.clone()).unwrap_or_default();
        let defaults = Etcd { defaults, ..Etcd::default() }.all_settings();
        let rejected = all_facts.iter().flat_map(|facts| facts.queries.inspection.rejected.keys());
        let rejected: BTreeSet<_> = rejected.cloned().collect();

        let mut left_out = BTreeSet::new();
        let mut ignored = BTreeSet::new();
        for (variable, value) in processes.flat_map(|process| &process.settings) {
            let flag = flag_name(variable);
            if !is_importable(variable) || self.cluster.etcd.settings.contains_key(&flag) {
                continue;
            }
            if rejected.contains(&flag) {
                ignored.insert(flag);
                continue;
            }

            if defaults.get(&flag) == Some(value) {
                continue;
            }

            let shared = shared_value(surveyed, variable);
            let is_shared = shared.is_some();
            let is_word = flag.chars().all(|c| c.is_ascii_alphanumeric() || c == '-');
            self.cluster
                .etcd_mut()
                .settings
                .insert(flag.clone(), shared.unwrap_or_else(|| value.clone()));
            let has_path = value.split([',', '=']).any(|part| part.starts_with('/'));
            let is_secret = secret_setting::is_secret(&flag, value);
            if !is_shared || !is_word || has_path || is_secret || self.validate().is_err() {
                self.cluster.etcd_mut().settings.remove(&flag);
                left_out.insert(flag);
            }
        }

        for (flags, note) in [
            (left_out, "These settings stay on the nodes, outside the file"),
            (ignored, "This etcd does not know these settings, so they are not in the file"),
        ] {
            let flags = Vec::from_iter(flags).join(", ");
            if !flags.is_empty() {
                self.notes.push(format!("{note}: {flags}."));
            }
        }
    }

    /// The file has one pair per member, which quorate also presents as a client. So the peer pair
    /// fits only if the client port accepts it, or if there is a pair for clients.
    fn add_certificates(
        &mut self,
        nodes: &[Node],
        surveyed: &[(&Node, &NodeSurvey)],
    ) -> Result<(), ImportError> {
        let Some(&(first_node, first)) = surveyed.first() else { return Ok(()) };
        let pem = |setting| first.certificates.get(setting);
        let peer_ca = pem(PEER_CA);
        let client_ca = pem(CLIENT_CA);
        let has_two_cas = peer_ca.is_some() && client_ca.is_some() && peer_ca != client_ca;
        let has_client_pair = has_two_cas && pem(CLIENT_PAIR[0]).is_some();
        let has_peer_pair = peer_ca.and(pem(PEER_PAIR[0])).is_some();

        let (ca, mut pair) = if has_peer_pair && (!has_two_cas || has_client_pair) {
            (peer_ca, PEER_PAIR)
        } else {
            (client_ca.or(peer_ca), SERVER_PAIR)
        };
        let (Some(ca), Some(_)) = (ca, pem(SERVER_PAIR[0])) else {
            self.obstacle = Some("its clients do not connect with TLS and a CA".to_owned());
            return Ok(());
        };

        if pair == SERVER_PAIR {
            self.obstacle.get_or_insert_with(|| "its peers and clients share no CA".to_owned());
        } else {
            let choice = server_certificate::keep_names(surveyed, nodes.len());
            pair = choice.pair;
            self.cluster.extra_names = choice.extra_names;
            self.notes.extend(choice.notes);
        }

        self.certificates.insert("ca.pem".to_owned(), ca.clone());
        self.add_member_pairs(nodes, surveyed, pair)?;
        if has_client_pair && let Some(client_ca) = client_ca {
            self.cluster.etcd_mut().client_ca = Some("client-ca.pem".into());
            self.certificates.insert("client-ca.pem".to_owned(), client_ca.clone());
            self.add_pair(first_node, CLIENT_PAIR, Client::Operator.pair(&self.cluster))?;
        }
        self.add_root_user(surveyed);
        Ok(())
    }

    /// Adds one pair if all members share it, or else each member's own.
    fn add_member_pairs(
        &mut self,
        nodes: &[Node],
        surveyed: &[(&Node, &NodeSurvey)],
        pair: PairSettings,
    ) -> Result<(), ImportError> {
        let Some((first_node, _)) = surveyed.first() else { return Ok(()) };
        let distinct: BTreeSet<_> =
            surveyed.iter().map(|(_, s)| s.certificates.get(pair[0])).collect();
        let is_shared = distinct.len() == 1 && (surveyed.len() > 1 || nodes.len() == 1);
        if !is_shared {
            self.cluster.tls = tls_paths("{member}.crt", "{member}.key");
        }

        for node in nodes.iter().filter(|node| !is_shared || node.member == first_node.member) {
            let tls = &self.cluster.tls;
            let name = &node.member.name;
            let is_down = node.survey.is_err() && !node.may_be_up;
            match self.add_pair(node, pair, [tls.cert_of(name), tls.key_of(name)]) {
                Err(_) if is_down && self.running.has_quorum => self.leave_out(name),
                added => added?,
            }
        }
        Ok(())
    }

    /// The file needs a certificate for each of its members. `status` also asks those that it lacks.
    fn leave_out(&mut self, name: &MemberName) {
        self.cluster.members.retain(|member| member.name != *name);
        self.notes.push(format!(
            "{name} is not in the file, because its certificate cannot be read. If it comes back, \
             import the cluster again, into a new folder."
        ));
    }

    fn add_root_user(&mut self, surveyed: &[(&Node, &NodeSurvey)]) {
        let found = surveyed
            .iter()
            .find_map(|(node, survey)| Some((node, survey.certificates.get(ROOT_USER_CERT)?)));
        let Some((node, pem)) = found else { return };

        let files = root_user::pair(&self.cluster).map(|file| file.display().to_string());
        let path = ROOT_USER_KEY.to_owned();
        self.certificates.insert(files[0].clone(), pem.clone());
        self.keys.push(RemoteKey {
            member: node.member.clone(),
            source: path.clone(),
            path,
            files,
        });
    }

    fn add_pair(
        &mut self,
        Node { member, survey, stopped, .. }: &Node,
        [cert, key]: PairSettings,
        files: [PathBuf; 2],
    ) -> Result<(), ImportError> {
        let missing = |reason| ImportError::NoCertificate { member: member.name.clone(), reason };
        let survey = survey
            .as_ref()
            .or_else(|reason| stopped.as_ref().ok_or_else(|| missing(reason.clone())))?;
        let of_unit = survey.facts.queries.service.found().map(|unit| &unit.etcd);
        let process = survey.facts.process.as_ref().or(of_unit);
        let key =
            process.and_then(|process| process.setting(key).map(|key| (process.path(key), key)));
        let (Some(pem), Some((source, path))) = (survey.certificates.get(cert), key) else {
            return Err(missing(format!("it does not set {}", flag_name(cert))));
        };

        let files = files.map(|file| file.display().to_string());
        self.certificates.insert(files[0].clone(), pem.clone());
        self.keys.push(RemoteKey { member: member.clone(), path: path.to_owned(), source, files });
        Ok(())
    }
}
