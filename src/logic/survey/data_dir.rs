//! Finds a member's data after `data_dir` has changed in the cluster file.

use std::{borrow::Cow, path::Path};

use super::{Facts, facts::OtherDataDir};
use crate::cluster::Cluster;

impl Facts {
    /// If the cluster file's data directory has no data, treats the data that the node's settings
    /// point to as the member's. quorate must have written those settings for this cluster, or
    /// someone else's etcd must be running with them.
    pub fn find_previous_data_dir(&mut self, cluster: &Cluster) {
        let has = |line: String| self.settings_lines.contains(&line);
        let is_own = |other: &OtherDataDir| {
            has(format!("ETCD_DATA_DIR={}", other.dir.display()))
                && has(format!("ETCD_INITIAL_CLUSTER_TOKEN={}", cluster.token))
                && has("ETCD_INITIAL_CLUSTER_STATE=existing".to_owned())
        };
        let is_previous = if self.is_foreign() {
            self.process.is_some() && !self.data_dir_is_private()
        } else {
            self.elsewhere.as_ref().is_some_and(is_own)
        };
        if self.data.is_some() || !is_previous {
            return;
        }

        self.previous_data_dir = self.elsewhere.take();
        if let Some(previous) = &self.previous_data_dir {
            self.data = Some(previous.data);
            self.db_bytes = previous.db_bytes;
        }
    }

    /// The directory that has the node's data, or else the one in the file.
    pub fn data_dir<'a>(&'a self, cluster: &'a Cluster) -> &'a Path {
        let elsewhere = if self.data.is_none() { self.elsewhere.as_ref() } else { None };
        self.previous_data_dir.as_ref().or(elsewhere).map_or(&cluster.data_dir, |other| &other.dir)
    }

    /// Whether etcd has its data at a path that only its container has.
    pub fn data_dir_is_private(&self) -> bool {
        self.elsewhere.as_ref().is_some_and(|other| other.dir.starts_with("/proc"))
    }

    /// The cluster file as it applies to this node until its data has moved.
    pub fn before_data_move<'a>(&self, cluster: &'a Cluster) -> Cow<'a, Cluster> {
        self.previous_data_dir.as_ref().map_or(Cow::Borrowed(cluster), |previous| {
            Cow::Owned(Cluster { data_dir: previous.dir.clone(), ..cluster.clone() })
        })
    }
}
