//! The applications that `quorate connect` has written files for, in a file beside the cluster file.
//!
//! The file has their expiry dates, because a folder with a key is often deleted once it is copied.

use std::{
    io,
    path::{Component, Path, PathBuf},
};

use serde::{Deserialize, Serialize};

use crate::{
    base::{
        atomic_file,
        input_file::{self, FileKind},
        sanitize,
    },
    logic::connect::{Client, Connection},
};

const HEADER: &str =
    "# Written by `quorate connect`, so that plans and `quorate status` know the applications.\n\n";

/// Entries stay TOML values, so that those of a newer quorate survive.
#[derive(Default, Serialize, Deserialize)]
struct ClientsFile {
    #[serde(default)]
    clients: Vec<toml::Value>,
}

pub fn path(cluster_file: &Path) -> PathBuf {
    cluster_file.with_extension("clients")
}

/// Returns the connections, with absolute folders.
///
/// # Errors
/// If the file exists, but cannot be read. The message names it.
pub fn read(cluster_file: &Path) -> io::Result<Vec<Connection>> {
    let stored = load(cluster_file)?.clients.into_iter().filter_map(|entry| parse(&entry));
    Ok(stored
        .map(|entry| Connection { folder: absolute(&entry.folder, cluster_file), ..entry })
        .collect())
}

/// Adds the connection, or replaces the one of the same client.
///
/// # Errors
/// If the file cannot be read or written. The message names it.
pub fn remember(cluster_file: &Path, connection: &Connection) -> io::Result<()> {
    // A relative folder is still right in another copy of the cluster's folder.
    let folder = relative(&connection.folder, cluster_file);
    let entry = toml::Value::try_from(Connection { folder, ..connection.clone() });
    let entry = entry.map_err(|error| describe(cluster_file, &error))?;
    let mut file = load(cluster_file)?;
    match file.clients.iter_mut().find(|stored| is_of(stored, &connection.client)) {
        Some(stored) if *stored == entry => return Ok(()),
        Some(stored) => *stored = entry,
        None => file.clients.push(entry),
    }
    store(cluster_file, &file)
}

/// # Errors
/// See [`remember`].
pub fn forget(cluster_file: &Path, client: &Client) -> io::Result<()> {
    let mut file = load(cluster_file)?;
    file.clients.retain(|entry| !is_of(entry, client));
    store(cluster_file, &file)
}

fn parse(entry: &toml::Value) -> Option<Connection> {
    let known: Connection = entry.clone().try_into().ok()?;
    let texts = [known.folder.to_str()?, known.install_dir.as_deref().unwrap_or_default()];
    // quorate records no path with a control character.
    (!texts.concat().contains(char::is_control)).then_some(known)
}

fn is_of(entry: &toml::Value, client: &Client) -> bool {
    parse(entry).is_some_and(|connection| connection.client == *client)
}

fn cluster_dir(cluster_file: &Path) -> &Path {
    cluster_file.parent().unwrap_or(Path::new("/"))
}

/// `..` leaves the folder that a link leads to.
fn real_cluster_dir(cluster_file: &Path) -> PathBuf {
    input_file::real_path(cluster_dir(cluster_file))
}

fn relative(folder: &Path, cluster_file: &Path) -> PathBuf {
    let below = folder.strip_prefix(cluster_dir(cluster_file)).ok().map(Path::to_owned);
    let outside = || pathdiff::diff_paths(folder, real_cluster_dir(cluster_file));
    below.or_else(outside).unwrap_or_else(|| folder.into())
}

fn absolute(folder: &Path, cluster_file: &Path) -> PathBuf {
    let steps = folder.components().take_while(|part| *part == Component::ParentDir).count();
    if steps == 0 {
        return cluster_dir(cluster_file).join(folder);
    }
    let dir = real_cluster_dir(cluster_file);
    let start = dir.ancestors().nth(steps).unwrap_or(Path::new("/"));
    start.components().chain(folder.components().skip(steps)).collect()
}

fn load(cluster_file: &Path) -> io::Result<ClientsFile> {
    match input_file::read_text(&path(cluster_file), FileKind::TOML_METADATA) {
        Ok(text) => toml::from_str(&text).map_err(|error| describe(cluster_file, &error.message())),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(ClientsFile::default()),
        Err(error) => Err(describe(cluster_file, &error)),
    }
}

fn store(cluster_file: &Path, file: &ClientsFile) -> io::Result<()> {
    let text = toml::to_string(file).map_err(|error| describe(cluster_file, &error))?;
    atomic_file::write(&path(cluster_file), format!("{HEADER}{text}").as_bytes())
        .map_err(|error| describe(cluster_file, &error))
}

fn describe(cluster_file: &Path, error: &dyn std::fmt::Display) -> io::Error {
    let error = sanitize::line(error.to_string().as_bytes());
    io::Error::other(format!("{}: {error}", path(cluster_file).display()))
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;
    use crate::{cluster::application::Application, logic::connect::ClientAccess};

    #[test]
    fn a_folder_beside_the_clusters_is_recorded_without_a_path_of_this_computer() {
        let dir = tempfile::tempdir().unwrap();
        let root = dir.path().canonicalize().unwrap();
        let name = "pg/cluster.toml";
        fs::create_dir(root.join("pg")).unwrap();
        let patroni = Connection {
            client: Application::Patroni.into(),
            folder: root.join("apps/patroni"),
            install_dir: None,
            expires_unix: None,
            way_in: ClientAccess { hosts: ["a:2379".to_owned()].into(), ..ClientAccess::default() },
        };
        remember(&root.join(name), &patroni).unwrap();
        let text = fs::read_to_string(path(&root.join(name))).unwrap();
        assert!(text.contains("folder = \"../apps/patroni\""), "{text}");
        assert_eq!(read(&root.join(name)).unwrap(), [patroni]);
    }

    #[test]
    fn entries_move_with_their_folder_and_unknown_ones_survive() {
        let dir = tempfile::tempdir().unwrap();
        let file = dir.path().join("cluster.toml");
        let text = "[[clients]]\nkind = 'later'\n\n\
                    [[clients]]\nkind = 'patroni'\nname = 'db'\nfolder = 'pg'\nexpires_unix = 7\nlater = 1\n";
        fs::write(path(&file), text).unwrap();
        let [patroni] = &read(&file).unwrap()[..] else { panic!("one entry") };
        assert_eq!(
            (patroni.client.label(), &patroni.folder),
            ("patroni-db".into(), &dir.path().join("pg"))
        );

        let k3s = Connection { client: Application::K3s.into(), ..patroni.clone() };
        remember(&file, &k3s).unwrap();
        forget(&file, &patroni.client).unwrap();
        assert_eq!(read(&file).unwrap(), [k3s]);
        let text = fs::read_to_string(path(&file)).unwrap();
        assert!(text.contains("kind = \"later\"") && text.contains("folder = \"pg\""), "{text}");
    }
}
