//! What a user should know about the cluster's etcd release. Nothing is broken, so a note is not
//! shown as a warning, and does not change the exit code.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::{
    base::words::list,
    cluster::{
        EtcdVersion,
        releases::{Feature, RECOMMENDED},
    },
};

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ReleaseNote {
    Unsupported(EtcdVersion),
    Untested(EtcdVersion),
    /// Authentication is on, and the release has known ways around it.
    WeakAuthentication(EtcdVersion),
}

impl fmt::Display for ReleaseNote {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Unsupported(version) => {
                write!(f, "Note: etcd {version} is no longer supported upstream; {RECOMMENDED} is.")
            }
            Self::Untested(version) => write!(
                f,
                "Note: etcd {version} is newer than any release that quorate was tested with."
            ),
            Self::WeakAuthentication(version) => write!(
                f,
                "Note: etcd {version} can give a user keys outside its role. That is fixed in {}.",
                list(Feature::UserIsolation.first_releases())
            ),
        }
    }
}
