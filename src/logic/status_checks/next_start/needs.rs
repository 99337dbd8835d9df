//! Lists the files that a start needs. systemd and the settings name all of them.

use std::path::{Path, PathBuf};

use itertools::Itertools;

use super::facts::StartFacts;
use crate::logic::{script::layout::ENV_FILE, survey::Answer};

pub(super) const DATA_SETTINGS: [&str; 2] = ["ETCD_DATA_DIR", "ETCD_WAL_DIR"];
/// The endings of the settings that name files to read. `auth-token` has them among its options.
const FILE_SETTINGS: [&str; 5] = ["_FILE", "_CACERT", "_CERT", "_KEY", "_AUTH_TOKEN"];

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Need {
    pub path: PathBuf,
    pub role: Role,
}

/// Who uses a file, how and when.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) enum Role {
    /// systemd reads the unit and its drop-ins.
    Unit,
    /// systemd reads the settings. They count by their values, and not by their file.
    Settings,
    Program,
    /// A program that the unit runs besides etcd, perhaps as root. Other packages update it.
    Helper,
    /// etcd reads the file once, when it starts.
    ReadOnce,
    /// etcd reads the file for each connection, so the one that asked for its status has proved it.
    Served,
    /// A certificate or key that etcd reads again with its `partner`, but not for that connection.
    Paired {
        partner: PathBuf,
    },
    DataFolder,
    /// etcd creates the file if it is missing.
    Log,
}

impl StartFacts {
    pub(super) fn needs(&self) -> Vec<Need> {
        let need =
            |role: Role| move |path: &PathBuf| Need { path: path.clone(), role: role.clone() };
        // The package's unit starts another etcd without quorate's file, and so not this member.
        let is_required = |file: &&PathBuf| {
            let is_optional = self.optional_files.contains(*file) && *file != Path::new(ENV_FILE);
            !is_optional || self.file(file) != Answer::Absent
        };
        // A drop-in that is gone has changed the unit, but a start does not miss it.
        let drop_ins = self.drop_ins.iter().filter(|path| self.file(path) != Answer::Absent);

        let mut all: Vec<_> = self.unit_file.iter().chain(drop_ins).map(need(Role::Unit)).collect();
        all.extend(self.program.iter().map(need(Role::Program)));
        all.extend(self.helpers.iter().map(need(Role::Helper)));
        all.extend(self.settings_files.iter().filter(is_required).map(need(Role::Settings)));
        if self.knows_settings() {
            all.extend(self.named_files());
        }
        all.into_iter().unique_by(|need| need.path.clone()).collect()
    }

    /// Whether [`Self::settings`] has all that the next start is meant to get.
    pub(super) fn knows_settings(&self) -> bool {
        self.unread_settings.is_empty() && self.file(Path::new(ENV_FILE)) != Answer::Absent
    }

    /// A file with several roles comes first with the one that proves least.
    fn named_files(&self) -> Vec<Need> {
        let mut all = Vec::new();
        for (name, value) in self.settings.iter().chain(&self.flags) {
            let paths = value.split([',', '=']).filter(|word| word.starts_with('/'));
            let paths = paths.map(PathBuf::from);
            all.extend(paths.filter_map(|path| Some(Need { role: self.role(name, &path)?, path })));
        }
        all.sort_by_key(|need| need.role != Role::ReadOnce);
        all
    }

    fn role(&self, name: &str, path: &Path) -> Option<Role> {
        let path_in = |name: &str| self.flags.get(name).or(self.settings.get(name)).map(Path::new);
        let is_served =
            ["ETCD_CERT_FILE", "ETCD_KEY_FILE"].iter().any(|name| path_in(name) == Some(path));
        let partner = |own, other| path_in(&format!("{}{other}", name.strip_suffix(own)?));
        let partner =
            partner("_CERT_FILE", "_KEY_FILE").or_else(|| partner("_KEY_FILE", "_CERT_FILE"));

        Some(match (name, partner) {
            _ if !name.starts_with("ETCD_") => return None,
            _ if DATA_SETTINGS.contains(&name) => Role::DataFolder,
            ("ETCD_LOG_OUTPUTS", _) if !path.starts_with("/dev") => Role::Log,
            (_, Some(_)) if is_served => Role::Served,
            (_, Some(partner)) => Role::Paired { partner: partner.into() },
            _ if name.ends_with("_CRL_FILE") => Role::Served,
            _ if FILE_SETTINGS.iter().any(|ending| name.ends_with(ending)) => Role::ReadOnce,
            _ => return None,
        })
    }
}
