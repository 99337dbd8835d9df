//! Connects an application: gets its certificate, tests it on every member, and only then writes
//! its folder.

mod certificate;
pub(crate) mod client_status;
mod folder_owner;
mod hosts;
mod old_ca;
mod proof;

use std::{
    collections::BTreeSet,
    fs, io,
    path::{self, Component, Path, PathBuf},
};

pub(crate) use self::client_status::client_statuses;
use self::{certificate::Certified, hosts::Hosts, proof::Tester};
use super::{
    Exit, FailedTo, Result,
    certificates::{
        ca_key,
        renewal::{Renewal, RenewalError},
    },
    cluster_file::LoadedCluster,
    machines::ensure_readable,
};
use crate::{
    base::{
        file_set::{self, Replaced},
        input_file::real_path,
    },
    cluster::{
        ClusterName, EtcdVersion, MemberName, application::Application, defaults::COMPACTION_FLAG,
        etcd::Baseline,
    },
    logic::{
        connect::{
            Client, ClientAccess, ClientKey, Connection, client_network,
            follow_up::FollowUp,
            outcome::{Outcome, Proof, Route},
            profile::Api,
            settings::{Settings, only_destinations},
        },
        findings::{Key, found, values},
        script::quote,
        side_ports::{METRICS_URL, metrics_port},
    },
    pki::{BadAuthority, Set, Validity, describe, files, pem},
    runtime::{
        engine::{connector::ssh::SshConnector, etcd::RequestError},
        history::{connections, last::last_run},
    },
};

#[derive(Debug, thiserror::Error)]
pub(crate) enum ApplicationError {
    #[error("failed to read {0}; correct or delete it")]
    UnreadableList(io::Error),
    #[error("failed to update {0}")]
    UnwritableList(io::Error),
    #[error("{client} is not connected; connected applications: {}", list_or_none(others))]
    NotConnected { client: Client, others: Vec<String> },
    #[error("{member} serves clients without TLS, so a certificate is of no use.\n{remedy}")]
    NoTls { member: MemberName, remedy: String },
    #[error("the folder's path has a control character, or is not UTF-8; choose another one")]
    UnusablePath,
    #[error("{} is a file; name a folder with --into", .0.display())]
    NotAFolder(PathBuf),
    #[error("{} has the files of {owner}; name another folder with --into", folder.display())]
    FolderInUse { folder: PathBuf, owner: Client },
    #[error("nothing was written: {} has files for the cluster {owner}; name another folder with --into", folder.display())]
    FolderOfOtherCluster { folder: PathBuf, owner: ClusterName },
    #[error(
        "nothing was written: no certificate for {client}: {error}{}{}",
        ca_key::advice_for_own(error, cluster).unwrap_or_else(|| key_advice(client, folder, error)),
        members_pair.as_ref().map_or_default(|pair| sharing_advice(client, folder, pair))
    )]
    NoCertificate {
        client: Client,
        folder: PathBuf,
        error: Box<BadAuthority>,
        cluster: String,
        /// The members' certificate and key, if the client could use those instead.
        members_pair: Option<Box<[PathBuf; 2]>>,
    },
    #[error(
        "nothing was written: {application} needs one DNS name that all members' certificates \
         have. {remedy}"
    )]
    NoSharedName { application: Application, remedy: String },
    #[error("nothing was written: the practice machines are switched off; start them with {start}")]
    SwitchedOff { start: String },
    #[error("nothing was written: {} of {members} members did not serve {client}\n{}\
             To find the cause, such as a change that `up` has not applied yet:\n  quorate check {cluster}\n\
             To write the files without this test, run the command with --offline.",
        failures.len(),
        failures.iter().map(|(member, error)| format!("  {member}: {error}\n")).collect::<String>())]
    NotServed {
        client: Client,
        cluster: String,
        members: usize,
        failures: Vec<(MemberName, RequestError)>,
    },
    #[error(
        "nothing was written: the members have another CA, and this folder is older than the one \
         that last changed the cluster; get the newer folder, with its certificates and its lock"
    )]
    OlderFolder,
    #[error("nothing was written: {}: {error}", folder.display())]
    Unwritable { folder: PathBuf, error: RenewalError },
}

impl ApplicationError {
    pub(super) fn exit(&self) -> Exit {
        match self {
            Self::UnreadableList(_)
            | Self::NotConnected { .. }
            | Self::UnusablePath
            | Self::NotAFolder(_) => Exit::Usage,
            _ => Exit::Refused,
        }
    }
}

fn list_or_none(names: &[String]) -> String {
    if names.is_empty() { "none".to_owned() } else { names.join(", ") }
}

fn key_advice(client: &Client, folder: &Path, error: &BadAuthority) -> String {
    let BadAuthority::NoKey { .. } = error else { return String::new() };
    format!(
        ". Put the key there, or ask whoever has it for a client certificate{}, and put that into {} \
         as {stem}.crt and {stem}.key. Installers such as kubespray leave the CA's key on the nodes, in \
         the folder of etcd's certificates",
        if client.common_name().is_none() { " without a common name" } else { "" },
        folder.display(),
        stem = client.file_stem(),
    )
}

fn sharing_advice(client: &Client, folder: &Path, [cert, key]: &[PathBuf; 2]) -> String {
    let word = |path: &Path| quote(&path.to_string_lossy()).to_string();
    let copy = |from: &Path, end: &str| {
        let to = folder.join(format!("{}.{end}", client.file_stem()));
        format!("install -m 600 {} {}", word(from), word(&to))
    };
    format!(
        ".\nOr let {client} use the members' own certificate, as the lab does. Anyone with its key can \
         impersonate a member. Connect on the screen offers that; or run this, and connect again:\n  \
         mkdir -p {} && {} && {}",
        word(folder),
        copy(cert, "crt"),
        copy(key, "key")
    )
}

pub(crate) struct Request<'a> {
    pub client: Client,
    /// `None`: the folder of the last time, or else a new one in `parent`.
    pub into: Option<&'a Path>,
    pub parent: &'a Path,
    /// `None`: as the last time, or else the application's usual place.
    pub install_dir: Option<String>,
    pub validity: Validity,
    /// Replace the certificate even if it is not due.
    pub renews: bool,
    /// Without the CA's key, the application may use the members' own certificate.
    pub may_share_key: bool,
    /// The login for members that this computer cannot reach. `None`: no member is asked.
    pub ssh: Option<SshConnector>,
}

/// What is decided about an application before it gets its certificate.
struct Preparation {
    ports: Ports,
    earlier: Vec<Connection>,
    folder: PathBuf,
    server_name: Option<String>,
}

fn prepare(loaded: &LoadedCluster, request: &Request<'_>) -> Result<Preparation> {
    ensure_readable(loaded)?;
    let ports = choose_ports(loaded, request)?;
    let earlier = client_status::known(loaded).map_err(ApplicationError::UnreadableList)?;
    let folder = choose_folder(request, &earlier)?;
    if let Some(owner) = folder_owner::find(loaded, &folder).filter(|_| folder.exists()) {
        return Err(ApplicationError::FolderOfOtherCluster { folder, owner }.into());
    }

    let client = &request.client;
    let server_name = if client.profile().needs_server_name {
        Some(shared_name(loaded, client.kind)?)
    } else {
        None
    };
    Ok(Preparation { ports, earlier, folder, server_name })
}

/// Which key [`connect`] would give the application, or why it is certain to fail. Writes nothing.
pub(crate) fn preview(loaded: &LoadedCluster, mut request: Request<'_>) -> Result<ClientKey> {
    let Preparation { ports, earlier, folder, server_name } = prepare(loaded, &request)?;
    if !ports.has_certificate {
        return Ok(ClientKey::None);
    }

    let client = request.client.clone();
    let before = earlier.iter().find(|earlier| earlier.client == client);
    let tester = Tester::new(loaded, &client, server_name.as_deref(), request.ssh.take());
    certificate::preview(&tester, &request, &folder, before)
}

pub(crate) fn connect(loaded: &LoadedCluster, mut request: Request<'_>) -> Result<Outcome> {
    let client = request.client.clone();
    let now_unix = jiff::Timestamp::now().as_second();

    let Preparation { ports, earlier, folder, server_name } = prepare(loaded, &request)?;
    file_set::finish(&folder);
    let Ports { members, has_certificate } = ports;
    let before = earlier.iter().find(|earlier| earlier.client == client);

    let tester = Tester::new(loaded, &client, server_name.as_deref(), request.ssh.take());
    let (certified, proof) = if has_certificate {
        certificate::get(&tester, &request, &folder, before, now_unix)?
    } else {
        (Certified::default(), tester.test_metrics_port()?)
    };
    let Certified { set, certificate, way_in, mut follow_ups, lacks_pair } = certified;
    let version = oldest_version(loaded, proof.as_ref());

    let hosts = hosts::addresses(&members);
    let install_dir = request.install_dir.or_else(|| before?.install_dir.clone());
    let settings = Settings {
        client: &client,
        cluster: &loaded.cluster.name,
        members,
        has_certificate,
        server_name: server_name.clone(),
        version,
        folder: &folder,
        install_dir: install_dir.as_deref(),
    };
    let set = settings.files().into_iter().fold(set, |set, (name, text)| set.with(name, text));
    let files = write(&folder, set)?;

    let keeps_unseen_certificate = has_certificate && certificate.is_none();
    let is_set_up = keeps_unseen_certificate
        || before.is_some_and(|before| is_renewal(before, &settings, &files));
    let instructions = instructions(loaded, &settings, lacks_pair, is_set_up);

    let expires_unix = certificate.as_ref().map(|certificate| certificate.end_unix);
    let previous_expires_unix = before.and_then(|before| before.expiry_before(expires_unix?));
    let connection = Connection {
        client: client.clone(),
        folder,
        install_dir,
        expires_unix,
        way_in: ClientAccess { hosts, previous_expires_unix, ..way_in },
    };
    follow_ups.extend(port_follow_ups(loaded, &connection, before, proof.as_ref()));
    let unrecorded = connections::remember(&loaded.file, &connection).err();

    Ok(Outcome {
        connection,
        certificate,
        moved_aside: files.moved_aside(),
        written: files.written,
        proof,
        version,
        compacts: has_auto_compaction(loaded),
        earlier,
        follow_ups,
        unrecorded: unrecorded.map(|error| error.to_string()),
        instructions,
        cluster: loaded.argument(),
        now_unix,
    })
}

/// Where an application reaches the members.
struct Ports {
    members: Hosts,
    has_certificate: bool,
}

/// Prefers the metrics port for an application that needs no more.
fn choose_ports(loaded: &LoadedCluster, request: &Request<'_>) -> Result<Ports> {
    if request.client.api() == Api::Metrics
        && let Some(members) = hosts::for_metrics(loaded)
    {
        return Ok(Ports { members, has_certificate: false });
    }

    require_tls(loaded, request.ssh.is_none())?;
    Ok(Ports { members: hosts::for_clients(loaded), has_certificate: true })
}

/// An application that is set up only needs to know where the files go.
fn instructions(
    loaded: &LoadedCluster,
    settings: &Settings<'_>,
    lacks_pair: bool,
    is_set_up: bool,
) -> String {
    let cluster = loaded.file_argument();
    let instructions = if lacks_pair {
        settings.instructions_without_pair(&cluster)
    } else {
        settings.instructions(&cluster)
    };
    if is_set_up { only_destinations(&instructions) } else { instructions }
}

fn has_auto_compaction(loaded: &LoadedCluster) -> bool {
    // Without a lock, the folder cannot tell which defaults the cluster has.
    let gets_default =
        loaded.cluster.etcd.baseline == Baseline::Safe && !super::keys::is_set_up(loaded);
    loaded.cluster.etcd.setting(COMPACTION_FLAG).map_or(gets_default, |retention| retention != "0")
}

/// Whether an application that has had its instructions gets new TLS files, and no new settings.
fn is_renewal(before: &Connection, settings: &Settings<'_>, files: &Replaced) -> bool {
    let is_written = |name: &str| files.written.iter().any(|path| path.ends_with(name));
    before.expires_unix.is_some()
        && !files.written.is_empty()
        && !settings.files().iter().any(|(name, _)| is_written(name))
}

/// Once the CA exists, an application can get its files ahead of the move to TLS, untested.
fn require_tls(loaded: &LoadedCluster, is_offline: bool) -> Result<()> {
    let Some(member) = hosts::plain_member(loaded) else { return Ok(()) };
    if is_offline && loaded.cluster.tls.ca.exists() {
        return Ok(());
    }

    let problem = found(Key::NO_TLS_CONNECT, None, values!(folder = loaded.ca_folder_argument()));
    let remedy = problem.remedy_for(&loaded.argument());
    Err(ApplicationError::NoTls { member: member.clone(), remedy }.into())
}

/// What to consider about the port that the application uses.
fn port_follow_ups(
    loaded: &LoadedCluster,
    connection: &Connection,
    before: Option<&Connection>,
    proof: Option<&Proof>,
) -> Vec<FollowUp> {
    let is_keyless = !connection.has_certificate();
    let mut follow_ups = Vec::new();
    if connection.client.api() == Api::Metrics && metrics_port(&loaded.cluster.etcd).is_none() {
        follow_ups.push(FollowUp::NoMetricsPort { urls: METRICS_URL.to_owned() });
    }
    if is_keyless && before.is_some_and(Connection::has_certificate) {
        follow_ups.push(FollowUp::UnusedKey);
    }

    let admitted = loaded.cluster.firewall.as_ref();
    let admitted = admitted.map(|rules| if is_keyless { &rules.metrics } else { &rules.clients });
    let is_blocked = proof.is_some_and(|proof| proof.route == Route::Ssh);
    if admitted.is_some_and(BTreeSet::is_empty) {
        follow_ups.push(FollowUp::NotAdmitted { is_certain: is_blocked });
    }
    if !is_keyless && let Some(closed) = client_network::finding(&loaded.cluster) {
        follow_ups.push(FollowUp::ClosedNetwork(Box::new(closed)));
    }
    follow_ups
}

/// Stops watching a client's certificate. No file is deleted.
pub(crate) fn forget(loaded: &LoadedCluster, client: &Client) -> Result<()> {
    let recorded = connections::read(&loaded.file).map_err(ApplicationError::UnwritableList)?;
    if !recorded.iter().any(|connection| connection.client == *client) {
        let others = recorded.iter().map(|connection| connection.client.to_string()).collect();
        return Err(ApplicationError::NotConnected { client: client.clone(), others }.into());
    }
    Ok(connections::forget(&loaded.file, client).map_err(ApplicationError::UnwritableList)?)
}

/// Returns an absolute path, which no other client of the same kind uses.
fn choose_folder(request: &Request<'_>, earlier: &[Connection]) -> Result<PathBuf> {
    let client = &request.client;
    let before = earlier.iter().find(|earlier| earlier.client == *client);
    // The last folder may be on a colleague's computer.
    let last =
        before.map(|before| &*before.folder).filter(|last| last.parent().is_some_and(Path::exists));
    let folder = request.into.or(last);
    let folder = folder.map_or_else(|| request.parent.join(client.label()), Path::to_owned);
    let folder = resolve(&path::absolute(&folder).failed_to("find the folder")?);

    if folder.to_str().is_none_or(|text| text.contains(char::is_control)) {
        return Err(ApplicationError::UnusablePath.into());
    }
    if folder.exists() && !folder.is_dir() {
        return Err(ApplicationError::NotAFolder(folder).into());
    }

    let rival = earlier.iter().find(|earlier| {
        earlier.folder == folder && earlier.client.kind == client.kind && earlier.client != *client
    });
    match rival {
        Some(rival) => {
            Err(ApplicationError::FolderInUse { folder, owner: rival.client.clone() }.into())
        }
        None => Ok(folder),
    }
}

/// Resolves links and `..` in an absolute path, even if its end does not exist yet.
fn resolve(path: &Path) -> PathBuf {
    path.components().fold(PathBuf::new(), |mut resolved, part| {
        if part == Component::ParentDir {
            resolved.pop();
        } else {
            resolved.push(part);
        }
        real_path(&resolved)
    })
}

/// A DNS name that every member's certificate has. A member's own name comes last, because
/// it does not outlive that member.
fn shared_name(loaded: &LoadedCluster, application: Application) -> Result<String> {
    let mut lists = Vec::new();
    for member in &loaded.cluster.members {
        let path = loaded.cluster.tls.cert_of(&member.name);
        let chain =
            pem::certificates(&files::read(&path).failed_to(format!("read {}", path.display()))?);
        lists.extend(chain.iter().flatten().take(1).map(|leaf| describe::names(leaf).dns));
    }

    let is_extra =
        |name: &str| loaded.cluster.extra_names.iter().any(|extra| extra.to_string() == name);
    let shared = lists.iter().flatten().filter(|name| lists.iter().all(|list| list.contains(name)));
    let best = shared
        .filter(|name| !name.contains('*'))
        .min_by_key(|name| (!is_extra(name), *name != "localhost"));
    Ok(best.cloned().ok_or_else(|| ApplicationError::NoSharedName {
        application,
        remedy: found(Key::NO_SHARED_NAME, None, values!()).remedy_for(&loaded.argument()),
    })?)
}

fn oldest_version(loaded: &LoadedCluster, proof: Option<&Proof>) -> Option<EtcdVersion> {
    let answers = proof.into_iter().flat_map(|proof| &proof.answers);
    answers.map(|answer| answer.version).min().or_else(|| last_known_version(loaded))
}

/// The version in the cluster file, or else the oldest one that the last run has seen.
fn last_known_version(loaded: &LoadedCluster) -> Option<EtcdVersion> {
    loaded.cluster.etcd.version.or_else(|| {
        let run = last_run(&loaded.cluster.name)?;
        run.nodes.iter().filter_map(|node| Some(node.member.as_ref()?.version)).min()
    })
}

/// Writes all files, or leaves the folder as it was.
fn write(folder: &Path, set: Set) -> Result<Replaced> {
    let is_new = !folder.exists();
    let written = fs::create_dir_all(folder)
        .map_err(RenewalError::from)
        .and_then(|()| Renewal::of(folder, set).write());
    written.map_err(|error| {
        if is_new {
            // The error that matters is the first one.
            let _ = fs::remove_file(folder.join(".gitignore"));
            let _ = fs::remove_dir(folder);
        }
        ApplicationError::Unwritable { folder: folder.to_owned(), error }.into()
    })
}
