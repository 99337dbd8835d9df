//! What this computer remembers about a lab: its course, and the machines that were confirmed as
//! disposable. It is not kept beside the cluster file, so a copy of that folder does not have it.

use std::{
    fs, io,
    path::PathBuf,
    sync::{Mutex, PoisonError},
};

use serde::{Deserialize, Serialize};

use super::paths::state_dir;
use crate::{
    base::atomic_file,
    cluster::{Address, ClusterName, Digest},
};

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct LabRecord {
    /// The last `--course`.
    pub course: Option<CourseChoice>,
    /// The machines that a course may break, if the cluster file says so too.
    pub disposable: Vec<DisposableMachine>,
    /// The machines that a drill may break. That destroys no data, so a course asks again.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub disposable_for_drills: Vec<DisposableMachine>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum CourseChoice {
    BuiltIn,
    /// An absolute path.
    Folder(PathBuf),
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DisposableMachine {
    pub route: Route,
    /// The fingerprint at the first login after the confirmation.
    pub host_key: Option<String>,
}

/// Everything in a cluster file that decides which machine a login reaches.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Route {
    pub cluster: ClusterName,
    pub address: Address,
    pub ssh_host: Option<String>,
    pub port: Option<u16>,
    pub jump: Option<String>,
}

/// Logins to several nodes update the record at the same time.
static UPDATING: Mutex<()> = Mutex::new(());

fn path(lab: &Digest) -> io::Result<PathBuf> {
    Ok(state_dir()?.join("labs").join(format!("{lab}.json")))
}

/// A record that is missing or damaged is empty, so nothing counts as confirmed.
pub fn read(lab: &Digest) -> LabRecord {
    let text = path(lab).and_then(fs::read_to_string).unwrap_or_default();
    serde_json::from_str(&text).unwrap_or_default()
}

/// Applies `change`, and writes the record if it differs.
///
/// # Errors
/// If the state directory cannot be written.
pub fn update<T>(lab: &Digest, change: impl FnOnce(&mut LabRecord) -> T) -> io::Result<T> {
    let _turn = UPDATING.lock().unwrap_or_else(PoisonError::into_inner);
    let before = read(lab);
    let mut record = before.clone();
    let result = change(&mut record);
    if record != before {
        let path = path(lab)?;
        path.parent().map(fs::create_dir_all).transpose()?;
        atomic_file::write(&path, &serde_json::to_vec_pretty(&record)?)?;
    }
    Ok(result)
}
