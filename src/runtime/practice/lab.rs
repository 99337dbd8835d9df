//! Creates the lab's CA, certificates and `cluster.toml`, so that `quorate up practice` needs no
//! other arguments.

use std::{
    path::PathBuf,
    time::{SystemTime, UNIX_EPOCH},
};

use super::{
    Options,
    error::{Error, PathContext},
    lab_dir::{LabDir, Settings, remove},
    machine::Machine,
};
use crate::{
    base::{
        file_set,
        input_file::{self, FileKind},
    },
    cluster::{
        Address, Cluster, Etcd, EtcdVersion, Login, Member, TlsPaths, etcd::Source,
        url_login::LOGIN_FILE,
    },
    pki::{
        Validity, gitignore,
        set::{Pairs, issue_for},
    },
    runtime::mirror_login,
};

/// Written last, so its presence means that the lab is complete.
pub(super) const CLUSTER_FILE: &str = "cluster.toml";
const CERTIFICATES: [&str; 4] = ["ca.pem", "ca-key.pem", "kubernetes.pem", "kubernetes-key.pem"];

/// Issues the certificates and writes the cluster file, unless that file exists.
pub(super) fn provision(
    lab_dir: &LabDir,
    settings: &Settings,
    machines: &[Machine],
    options: &Options,
    fetch: impl Fn(&LabDir, EtcdVersion) -> Result<PathBuf, Error>,
) -> Result<(), Error> {
    let mut etcd = options.etcd.clone().map(|(version, source)| Etcd {
        version: Some(version),
        source,
        ..Etcd::default()
    });
    if lab_dir.file(CLUSTER_FILE).exists() {
        return etcd.map_or(Ok(()), |requested| ensure_same_version(lab_dir, &requested));
    }
    if let Some(Etcd { version: Some(version), source: source @ Source::Upstream, .. }) = &mut etcd
    {
        *source = Source::Folder(fetch(lab_dir, *version)?);
    }

    let etcd = etcd.unwrap_or_default().into();
    let cluster = Cluster { etcd, ..cluster(lab_dir, settings, machines)? };
    issue_certificates(lab_dir, &cluster)?;
    add_mirror_login(options)?;
    lab_dir.write(CLUSTER_FILE, cluster.to_toml().as_bytes(), 0o644)
}

/// Saves the mirror's login, if it has one. Another process that builds the machines gets the mirror
/// without its login, because sudo logs its command line.
///
/// # Errors
/// If the file cannot be read or replaced.
pub fn add_mirror_login(options: &Options) -> Result<(), Error> {
    let (Some((_, source)), true) = (&options.etcd, options.has_mirror_login()) else {
        return Ok(());
    };
    let Some(lab_dir) = LabDir::open(&options.dir) else { return Ok(()) };

    let path = lab_dir.file(LOGIN_FILE);
    mirror_login::save(lab_dir.dir(), source).with_path(&path)?;
    lab_dir.chown_to_owner(&path)
}

fn issue_certificates(lab_dir: &LabDir, cluster: &Cluster) -> Result<(), Error> {
    let certificate_error = |e: &dyn std::error::Error| Error::Certificates(e.to_string());
    let now = SystemTime::now().duration_since(UNIX_EPOCH).map_err(|e| certificate_error(&e))?;
    let now = i64::try_from(now.as_secs()).map_err(|e| certificate_error(&e))?;
    let set = issue_for(cluster, Pairs::Shared, now, Validity::default())
        .map_err(|e| certificate_error(&e))?;

    // Certificates without a cluster file are unused leftovers of an interrupted call.
    file_set::finish(lab_dir.dir());
    for name in CERTIFICATES {
        remove(&lab_dir.file(name))?;
    }
    for path in set.write_set(lab_dir.dir()).map_err(|e| certificate_error(&e))? {
        lab_dir.chown_to_owner(&path)?;
    }

    let keys = set.keys().chain(["id_ed25519"]);
    gitignore::cover_keys(lab_dir.dir(), keys).map_err(|e| certificate_error(&e))?;
    lab_dir.chown_to_owner(&lab_dir.file(".gitignore"))
}

/// Compares instead of overwriting, because the user may have edited the cluster file.
fn ensure_same_version(lab_dir: &LabDir, requested: &Etcd) -> Result<(), Error> {
    let path = lab_dir.file(CLUSTER_FILE);
    let text = input_file::read_text(&path, FileKind::CLUSTER).with_path(&path)?;
    // `up` reports parse errors, with their line numbers.
    let Ok(Cluster { etcd: existing, .. }) = Cluster::parse(&text, lab_dir.dir(), None) else {
        return Ok(());
    };
    let describe = |etcd: &Etcd| {
        etcd.version.map_or_else(|| "Debian's package".to_owned(), |version| version.to_string())
    };
    if existing.version == requested.version {
        return Ok(());
    }
    Err(Error::SettingConflict {
        dir: lab_dir.dir().to_owned(),
        setting: "the etcd",
        existing: describe(&existing),
        requested: describe(requested),
    })
}

fn cluster(lab_dir: &LabDir, settings: &Settings, machines: &[Machine]) -> Result<Cluster, Error> {
    let member = |m: &Machine| {
        let address: Address = m.address.to_string().parse()?;
        Ok(Member::new(m.name.clone(), address))
    };
    let members = machines.iter().map(member).collect::<Result<_, Error>>()?;
    let tls = TlsPaths {
        ca: lab_dir.file("ca.pem"),
        cert: lab_dir.file("kubernetes.pem"),
        key: lab_dir.file("kubernetes-key.pem"),
    };

    let mut cluster = Cluster::new("practice".parse()?, settings.token.clone(), tls, members);
    cluster.login = Login {
        user: Some("root".to_owned()),
        port: None,
        identity: Some(lab_dir.file("id_ed25519")),
        known_hosts: Some(lab_dir.file("known_hosts")),
    };
    cluster.follow_handout();
    Ok(cluster)
}
