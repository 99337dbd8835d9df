//! The offer to keep a cluster that was on the machines before the cluster file.

use std::{fmt, str::FromStr};

use serde::{Deserialize, Serialize};

use super::fix::repeat_flag;
use crate::cluster::{
    ClusterId, EtcdVersion, MemberName,
    etcd::{ReleaseError, release},
};

/// Everything that one run needs in order to take the cluster over.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Keep {
    pub cluster: ClusterId,
    pub needs_tls: bool,
    /// The nodes of its members.
    pub nodes: Vec<MemberName>,
    pub settings: KeptSettings,
}

impl Keep {
    /// The flags beside `--adopt`, each after a space.
    pub fn flags(&self) -> String {
        let flags = self.settings.flags();
        if self.needs_tls { flags } else { flags + &repeat_flag("--move-aside", &self.nodes) }
    }
}

/// The values of an adopted cluster that replace those in the cluster file, because its members
/// cannot take the file's now.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeptSettings {
    pub version: Option<KeptVersion>,
    pub data_dir: Option<String>,
}

impl KeptSettings {
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    /// Each flag follows a space.
    pub fn flags(&self) -> String {
        let version = self.version.map(|version| format!(" --keep-version {version}"));
        let dir = self.data_dir.as_deref().and_then(|dir| shlex::try_quote(dir).ok());
        let dir = dir.map(|dir| format!(" --keep-data-dir {dir}"));
        version.into_iter().chain(dir).collect()
    }
}

/// The etcd that an adopted cluster runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum KeptVersion {
    Package,
    Release(EtcdVersion),
}

impl KeptVersion {
    /// The value of `version` in the cluster file.
    pub fn release(self) -> Option<EtcdVersion> {
        match self {
            Self::Package => None,
            Self::Release(version) => Some(version),
        }
    }
}

impl fmt::Display for KeptVersion {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Package => f.write_str("package"),
            Self::Release(version) => write!(f, "{version}"),
        }
    }
}

impl FromStr for KeptVersion {
    type Err = ReleaseError;

    fn from_str(text: &str) -> Result<Self, ReleaseError> {
        if text == "package" { Ok(Self::Package) } else { release(text).map(Self::Release) }
    }
}
