//! Connects an application: gets its certificate, tests it on every member, and only then writes
//! its folder.

use std::{
    fs, io,
    net::SocketAddr,
    path::{self, Component, Path, PathBuf},
    sync::Arc,
};

use super::{
    Exit, FailedTo, Result,
    certificates::renewal::{Renewal, RenewalError, RenewedFiles},
    cluster_file::LoadedCluster,
    connector::status_reader,
    launch::open_vault,
    lock_file,
    machines::{ensure_readable, restart_command, switched_off},
};
use crate::{
    cluster::{EtcdVersion, Member, MemberName},
    logic::{
        connect::{
            Client, Connection,
            outcome::{CertificateChange, Outcome, Proof},
            settings::Settings,
        },
        script::quote,
        spec::Application,
        steps::verify::history::AUTO_COMPACTION,
        survey::endpoint::{Endpoint, Port},
    },
    pki::{
        self, BadAuthority, Set,
        credentials::{self, Credentials, Origin},
        describe, files, pem,
    },
    runtime::{
        engine::{
            connector::ssh::SshConnector, etcd::RequestError, status::client_test::ClientTest,
        },
        history::{connections, last::last_run},
        ssh::https::TlsClient,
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
    #[error(
        "{member} serves clients without TLS, so a certificate is of no use; to change that: \
         quorate enable-tls {cluster}"
    )]
    NoTls { member: MemberName, cluster: String },
    #[error("the folder's path has a control character, or is not UTF-8; choose another one")]
    UnusablePath,
    #[error("{} is a file; name a folder with --into", .0.display())]
    NotAFolder(PathBuf),
    #[error("{} has the files of {owner}; name another folder with --into", folder.display())]
    FolderInUse { folder: PathBuf, owner: Client },
    #[error(
        "nothing was written: no certificate for {client}: {error}{}",
        key_advice(client, folder, error)
    )]
    NoCertificate { client: Client, folder: PathBuf, error: Box<BadAuthority> },
    #[error(
        "nothing was written: APISIX needs one DNS name that all members' certificates have; \
         add one to extra_names in [tls], and run `quorate up`"
    )]
    NoSharedName,
    #[error("nothing was written: the practice machines are switched off; start them with {start}")]
    SwitchedOff { start: String },
    #[error("nothing was written: {} of {members} members did not serve {client}\n{}\
             To find the cause:\n  quorate check {}\n\
             To write the files without this test, run the command with --offline.",
        failures.len(),
        failures.iter().map(|(member, error)| format!("  {member}: {error}\n")).collect::<String>(),
        quote(cluster))]
    NotServed {
        client: Client,
        cluster: String,
        members: usize,
        failures: Vec<(MemberName, RequestError)>,
    },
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
         as {stem}.crt and {stem}.key",
        if client.common_name().is_none() { " without a common name" } else { "" },
        folder.display(),
        stem = client.file_stem(),
    )
}

pub(crate) struct Request<'a> {
    pub client: Client,
    /// `None`: the folder of the last time, or else a new one in `parent`.
    pub into: Option<&'a Path>,
    pub parent: &'a Path,
    /// `None`: as the last time, or else the application's usual place.
    pub install_dir: Option<String>,
    pub days: u32,
    /// Replace the certificate even if it is not due.
    pub renews: bool,
    /// The login for members that this computer cannot reach. `None`: no member is asked.
    pub ssh: Option<SshConnector>,
}

pub(crate) fn connect(loaded: &LoadedCluster, mut request: Request<'_>) -> Result<Outcome> {
    ensure_readable(loaded)?;
    let (client, now_unix) = (request.client.clone(), jiff::Timestamp::now().as_second());
    let members = client_hosts(loaded)?;
    let earlier = connections::read(&loaded.file).map_err(ApplicationError::UnreadableList)?;
    let before = earlier.iter().find(|earlier| earlier.client == client);
    let folder = choose_folder(&request, &earlier)?;
    let is_own_folder = before.is_some_and(|before| before.folder == folder);
    let credentials = obtain(loaded, &request, &folder, is_own_folder, now_unix)?;
    let server_name =
        (client.kind == Application::Apisix).then(|| shared_name(loaded)).transpose()?;
    let proof = request
        .ssh
        .take()
        .map(|ssh| prove(loaded, &client, &credentials, server_name.as_deref(), ssh));
    let proof = proof.transpose()?;
    let answers = proof.iter().flat_map(|proof| &proof.answers);
    let version = answers.map(|answer| answer.version).min().or_else(|| last_known_version(loaded));

    let install_dir = request.install_dir.or_else(|| before?.install_dir.clone());
    let settings = Settings {
        client: &client,
        cluster: &loaded.cluster.name,
        members,
        server_name,
        version,
        folder: &folder,
        install_dir: install_dir.as_deref(),
    };
    let instructions = settings.instructions(&loaded.argument());
    let (user, expires_unix, is_due) =
        (credentials.common_name(), credentials.end_unix, credentials.is_due);
    let certificate = match credentials.origin {
        Origin::New if !is_own_folder => CertificateChange::Issued,
        Origin::New | Origin::Renewed => CertificateChange::Renewed,
        Origin::Kept => CertificateChange::Kept,
    };
    let set = credentials.into_set(&client.file_stem());
    let set = settings.files().into_iter().fold(set, |set, (name, text)| set.with(name, text));
    let files = write(&folder, set)?;

    let connection = Connection { client, folder, install_dir, expires_unix };
    let unrecorded = connections::remember(&loaded.file, &connection).err();
    let retention = loaded.etcd.settings.get(AUTO_COMPACTION.0);
    Ok(Outcome {
        connection,
        certificate,
        is_due,
        user,
        moved_aside: files.moved_aside(),
        written: files.written,
        proof,
        version,
        compacts: retention.is_some_and(|retention| retention != "0"),
        earlier,
        unrecorded: unrecorded.map(|error| error.to_string()),
        instructions,
        now_unix,
    })
}

/// Stops watching a client's certificate. No file is deleted.
pub(crate) fn forget(loaded: &LoadedCluster, client: &Client) -> Result<()> {
    let known = connections::read(&loaded.file).map_err(ApplicationError::UnwritableList)?;
    if !known.iter().any(|known| known.client == *client) {
        let others = known.iter().map(|known| known.client.to_string()).collect();
        return Err(ApplicationError::NotConnected { client: client.clone(), others }.into());
    }
    Ok(connections::forget(&loaded.file, client).map_err(ApplicationError::UnwritableList)?)
}

/// Each member with the host and port that its clients use.
fn client_hosts(loaded: &LoadedCluster) -> Result<Vec<(MemberName, String)>> {
    let listed = lock_file::listing(loaded).members;
    let host = |member: &Member| {
        let Endpoint { has_tls, address, name } = Endpoint::listed(member, Port::Client, &listed);
        if !has_tls {
            let (member, cluster) = (member.name.clone(), loaded.argument());
            return Err(ApplicationError::NoTls { member, cluster }.into());
        }
        // A loopback URL leads to the member only on its own node.
        let host = match name.filter(|_| !address.ip().is_loopback()) {
            Some(name) => format!("{name}:{}", address.port()),
            None => SocketAddr::new(member.address.ip(), address.port()).to_string(),
        };
        Ok((member.name.clone(), host))
    };
    loaded.cluster.members.iter().map(host).collect()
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
    let is_rival = |other: &&Connection| {
        other.folder == folder && other.client.kind == client.kind && other.client != *client
    };
    match earlier.iter().find(is_rival) {
        Some(other) => {
            Err(ApplicationError::FolderInUse { folder, owner: other.client.clone() }.into())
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
        fs::canonicalize(&resolved).unwrap_or(resolved)
    })
}

fn obtain(
    loaded: &LoadedCluster,
    request: &Request<'_>,
    folder: &Path,
    is_own_folder: bool,
    now_unix: i64,
) -> Result<Credentials> {
    let (client, stem) = (&request.client, request.client.file_stem());
    let is_api_server = *client == Application::Kubernetes.into();
    let renewal = match (request.renews, is_own_folder) {
        (true, _) => credentials::Renewal::Always,
        (_, true) => credentials::Renewal::WhenDueOrUnusable,
        _ => credentials::Renewal::WhenDue,
    };
    let wanted = credentials::Request {
        ca: &loaded.cluster.tls.ca,
        client_ca: loaded.etcd.client_ca.as_deref(),
        folder,
        stem: &stem,
        common_name: client.common_name(),
        spare: is_api_server.then(|| pki::client::Client::ApiServer.pair(&loaded.cluster)),
        renewal,
        now_unix,
        days: request.days,
    };
    wanted.obtain().map_err(|error| {
        let (client, folder) = (client.clone(), folder.to_owned());
        ApplicationError::NoCertificate { client, folder, error: Box::new(error) }.into()
    })
}

/// A DNS name that every member's certificate has. A member's own name comes last, because
/// it does not outlive that member.
fn shared_name(loaded: &LoadedCluster) -> Result<String> {
    let mut lists = Vec::new();
    for member in &loaded.cluster.members {
        let path = loaded.cluster.tls.cert_of(&member.name);
        let chain =
            pem::certificates(&files::read(&path).failed_to(format!("read {}", path.display()))?);
        lists.extend(chain.iter().flatten().take(1).map(|leaf| describe::names(leaf).dns));
    }
    let is_extra = |name: &str| loaded.extra_names.iter().any(|extra| extra.to_string() == name);
    let shared = lists.iter().flatten().filter(|name| lists.iter().all(|list| list.contains(name)));
    let best = shared
        .filter(|name| !name.contains('*'))
        .min_by_key(|name| (!is_extra(name), *name != "localhost"));
    Ok(best.cloned().ok_or(ApplicationError::NoSharedName)?)
}

fn prove(
    loaded: &LoadedCluster,
    client: &Client,
    Credentials { ca, pair, .. }: &Credentials,
    server_name: Option<&str>,
    ssh: SshConnector,
) -> Result<Proof> {
    // While the practice network is gone, its addresses may route to other hosts.
    if switched_off(loaded).len() == loaded.cluster.members.len() {
        return Err(ApplicationError::SwitchedOff { start: restart_command(loaded) }.into());
    }
    let tls =
        TlsClient::new(ca, &pair.cert_pem, &pair.key_pem).failed_to("load the certificate")?;
    let reader = status_reader(loaded, open_vault(loaded)?, Some(Arc::new(ssh)));
    reader
        .test_client(&ClientTest { tls, api: client.api(), server_name, metrics_port: None })
        .map_err(|failures| {
            let (cluster, members) = (loaded.argument(), loaded.cluster.members.len());
            ApplicationError::NotServed { client: client.clone(), cluster, members, failures }
                .into()
        })
}

/// The version in the cluster file, or else the oldest one that the last run has seen.
fn last_known_version(loaded: &LoadedCluster) -> Option<EtcdVersion> {
    loaded.etcd.version.or_else(|| {
        let run = last_run(&loaded.cluster.name)?;
        run.nodes.iter().filter_map(|node| Some(node.member.as_ref()?.version)).min()
    })
}

/// Writes all files, or leaves the folder as it was.
fn write(folder: &Path, set: Set) -> Result<RenewedFiles> {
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
