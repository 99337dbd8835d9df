//! Node configuration that can prevent etcd from being installed or started.

use super::{restrictions::Restrictions, starter::Starter};

/// The obstacles that the survey found.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Obstacles {
    /// Settings in files that systemd reads after `/etc/default/etcd`.
    pub overridden: Vec<Override>,
    /// The files of [`Self::overridden`] that the unit file itself names, and no drop-in does.
    pub unit_env_files: Vec<String>,
    /// The unit file in `/etc/systemd/system`, if any.
    pub unit: Option<LocalUnit>,
    /// Not looked for beside a member that quorate runs.
    pub starters: Vec<Starter>,
    /// The stopped services for etcd, enabled or not, apart from the package's and quorate's. Like `starters`.
    pub other_units: Vec<String>,
    /// Data directories in the usual places, apart from the cluster file's. Like `starters`.
    pub stray_data: Vec<String>,
    /// The mode of `/usr/bin/etcd`, if it is not executable.
    pub not_executable: Option<String>,
    /// Packages held with `apt-mark hold`.
    pub held: Vec<String>,
    /// apt preference files that pin etcd.
    pub pinned: Vec<String>,
    /// A read-only path at or above the data directory.
    pub read_only: Option<String>,
    pub restrictions: Restrictions,
    /// The node has no apt, so etcd has to be an upstream release.
    pub lacks_apt: bool,
    /// The node was not booted with systemd.
    pub lacks_systemd: bool,
    pub systemd_version: Option<u32>,
    /// The programs of [`super::tools`] that are not installed.
    pub missing_tools: Vec<String>,
    /// The name `localhost` does not resolve.
    pub lacks_localhost: bool,
    /// Entries in the data directory that do not belong to etcd.
    pub unrelated_files: Vec<String>,
    /// Folders in the data directory that an earlier etcd has left without any file.
    pub empty_folders: Vec<String>,
    /// The time of day in UTC at which `unattended-upgrades` reboots the node, if an update needs
    /// it.
    pub reboot_time: Option<String>,
}

/// A setting that takes precedence over `/etc/default/etcd`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Override {
    pub path: String,
    /// The variable name, such as `ETCD_NAME`.
    pub key: String,
    pub value: String,
}

/// The kind of `etcd.service` found in `/etc/systemd/system`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LocalUnit {
    /// Starts the packaged etcd with `/etc/default/etcd`.
    Compatible,
    /// Starts a different binary, or uses other settings.
    Foreign,
    /// Written by quorate for an upstream release.
    Managed,
}

impl Obstacles {
    pub fn can_install_packages(&self) -> bool {
        !self.lacks_apt && self.restrictions.packages.is_none()
    }

    /// Parses one line of survey output, ignoring unknown keys.
    pub(crate) fn parse_line(&mut self, key: &str, fields: &[&str]) {
        match (key, fields) {
            ("override", [path, setting @ ..]) => {
                let setting = setting.join(" ");
                self.overridden.extend(setting.split_once('=').map(|(key, value)| Override {
                    path: (*path).to_owned(),
                    key: key.to_owned(),
                    value: value.to_owned(),
                }));
            }
            ("unit-env", [path]) => self.unit_env_files.push((*path).to_owned()),
            ("oldunit", ["ours"]) => self.unit = Some(LocalUnit::Managed),
            ("oldunit", ["fits"]) => self.unit = Some(LocalUnit::Compatible),
            ("oldunit", _) => self.unit = Some(LocalUnit::Foreign),
            ("starter", _) => {
                // A unit is reported for its file, and for each drop-in.
                let new = Starter::parse(fields).filter(|found| !self.starters.contains(found));
                self.starters.extend(new);
            }
            ("other-unit", [unit]) => self.other_units.push((*unit).to_owned()),
            ("stray-data", path) => self.stray_data.push(path.join(" ")),
            ("notexecutable", [mode]) => self.not_executable = Some((*mode).to_owned()),
            ("hold", [package]) => self.held.push((*package).to_owned()),
            ("pinned", [path]) => self.pinned.push((*path).to_owned()),
            ("readonly", [path]) => self.read_only = Some((*path).to_owned()),
            ("noapt", _) => self.lacks_apt = true,
            ("missing", ["systemd"]) => self.lacks_systemd = true,
            ("missing", [tool]) => self.missing_tools.push((*tool).to_owned()),
            ("systemd", [version]) => self.systemd_version = version.parse().ok(),
            ("nolocalhost", _) => self.lacks_localhost = true,
            ("reboots", [time]) => self.reboot_time = Some((*time).to_owned()),
            ("empty-folder", [name]) => self.empty_folders.push((*name).to_owned()),
            ("others", name) => self.unrelated_files.push(name.join(" ")),
            _ => self.restrictions.parse_line(key, fields),
        }
    }
}
