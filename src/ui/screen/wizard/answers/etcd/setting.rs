//! The settings of a new cluster that the user can type, and what is valid for each.

use std::path::PathBuf;

use super::{machines, version};
use crate::{
    cluster::{
        ClusterName, Token,
        backup::{BackupPolicy, check_schedule},
        file::etcd::{is_absolute_path, unsafe_path_char},
    },
    ui::screen::wizard::Answers,
};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Setting {
    Name,
    /// The folder for the cluster file.
    Folder,
    Token,
    DataDir,
    /// A release, or [`version::PACKAGE`].
    Version,
    /// The mirror URL or local folder of the release.
    Source,
    /// The backup schedule; empty for none.
    Backups,
}

impl Setting {
    /// In the order of the form.
    pub const ALL: [Self; 7] = [
        Self::Name,
        Self::Folder,
        Self::Token,
        Self::DataDir,
        Self::Version,
        Self::Source,
        Self::Backups,
    ];

    /// The error is a sentence for below the field.
    pub(crate) fn check(self, answers: &Answers) -> Result<(), String> {
        let state = &answers.etcd;
        let text = state.text(self);
        match self {
            Self::Name => parse_name(text).map(drop),
            Self::Folder if text.is_empty() => {
                Err("Name a folder to save the cluster file in.".to_owned())
            }
            Self::Folder => Ok(()),
            Self::Token => parse_token(text).map(drop),
            Self::DataDir => parse_data_dir(text).map(drop),
            Self::Version => {
                match (version::release(state)?, machines::package_obstacle(answers)) {
                    (None, Some(obstacle)) => Err(obstacle),
                    _ => Ok(()),
                }
            }
            Self::Source => version::source(state).map(drop),
            Self::Backups => parse_backups(text).map(drop),
        }
    }

    pub(crate) fn first_error(answers: &Answers) -> Option<(Self, String)> {
        Self::ALL.into_iter().find_map(|setting| Some((setting, setting.check(answers).err()?)))
    }
}

pub(super) fn parse_name(text: &str) -> Result<ClusterName, String> {
    text.parse().map_err(|error| format!("The name {error}."))
}

pub(super) fn parse_token(text: &str) -> Result<Token, String> {
    text.parse().map_err(|error| format!("The token {error}."))
}

pub(super) fn parse_data_dir(text: &str) -> Result<PathBuf, String> {
    let dir = PathBuf::from(text);
    if !dir.is_absolute() || dir.parent().is_none() {
        return Err("The data directory must start with /, and cannot be / itself.".to_owned());
    }
    if let Some(ch) = unsafe_path_char(text) {
        return Err(format!(
            "The data directory cannot contain {ch:?}. Use letters, digits and /._-"
        ));
    }
    if !is_absolute_path(text) {
        return Err("The data directory cannot contain //, /./ or /../".to_owned());
    }
    Ok(dir)
}

pub(super) fn parse_backups(schedule: &str) -> Result<Option<BackupPolicy>, String> {
    if matches!(schedule, "" | "none" | "no" | "off" | "never") {
        return Ok(None);
    }
    check_schedule(schedule).map_err(|why| format!("The schedule {why}."))?;
    Ok(Some(BackupPolicy { schedule: schedule.to_owned(), ..BackupPolicy::default() }))
}

#[test]
fn the_form_refuses_a_data_directory_that_the_cluster_file_would_refuse() {
    for dir in ["/", "srv", "/var/lib//srv", "/my data", "/srv/../etcd"] {
        assert!(parse_data_dir(dir).is_err(), "{dir}");
    }
    assert!(parse_data_dir("/srv/etcd/").is_ok());
}
