//! The purpose and the settings as a draft and a run log store them.

use std::collections::BTreeMap;

use super::{Purpose, Setting, State, version};
use crate::cluster::{EtcdVersion, application::Application, backup::BackupPolicy, url_login};

const PURPOSE_KEY: &str = "used_for";
/// Stored versions. They have these names because older wizards offered purposes instead.
const RECOMMENDED: &str = "kubernetes";
const PACKAGE: &str = "lab";
/// The release that [`RECOMMENDED`] stands for.
const RECOMMENDED_KEY: &str = "recommended";
/// Its value in the drafts of quorate 0.6 and earlier, which lack the key.
const FIRST_RECOMMENDED: EtcdVersion = EtcdVersion::new(3, 6, 17);

impl Setting {
    /// The current key, and the key of quorate 0.1, if it had the setting.
    fn keys(self) -> (&'static str, Option<&'static str>) {
        match self {
            Self::Name => ("name", Some("Name")),
            Self::Folder => ("folder", Some("Saved in")),
            Self::Token => ("token", Some("Token")),
            Self::DataDir => ("data_dir", Some("Data directory")),
            Self::Version => ("purpose", None),
            Self::Source => ("source", None),
            Self::Backups => ("backups", None),
        }
    }

    /// The value that is stored by leaving the key out, whatever the purpose is.
    fn implied(self) -> Option<String> {
        match self {
            Self::Version => Some(RECOMMENDED.to_owned()),
            Self::Source => Some(String::new()),
            Self::Backups => Some(BackupPolicy::default().schedule),
            Self::Name | Self::Folder | Self::Token | Self::DataDir => None,
        }
    }

    pub(crate) fn find_in(self, stored: &BTreeMap<String, String>) -> Option<&str> {
        let (key, old_key) = self.keys();
        stored.get(key).or_else(|| stored.get(old_key?)).map(String::as_str)
    }
}

impl State {
    pub(crate) fn to_draft(&self) -> BTreeMap<String, String> {
        let mut stored = BTreeMap::new();
        for setting in Setting::ALL {
            let text = match (setting, version::release(self)) {
                (Setting::Version, Ok(None)) => PACKAGE,
                (Setting::Version, Ok(Some(release))) if release == self.recommended => RECOMMENDED,
                _ => self.text(setting),
            };
            if setting.implied().as_deref() != Some(text) {
                stored.insert(setting.keys().0.to_owned(), url_login::hide_typed(text));
            }
        }
        if self.recommended != FIRST_RECOMMENDED {
            stored.insert(RECOMMENDED_KEY.to_owned(), self.recommended.to_string());
        }
        if self.purpose != implied_purpose(&stored) {
            stored.insert(PURPOSE_KEY.to_owned(), self.purpose.id().to_owned());
        }
        stored
    }

    /// A value that equals its default stays a default, and so follows the name and the purpose.
    pub(crate) fn restore(&mut self, stored: &BTreeMap<String, String>) {
        let purpose = stored.get(PURPOSE_KEY).map(|id| Purpose::from_id(id));
        self.has_purpose = purpose.is_some();
        self.purpose = purpose.unwrap_or_else(|| implied_purpose(stored));
        let recommended = stored.get(RECOMMENDED_KEY).and_then(|release| release.parse().ok());
        self.recommended = recommended.unwrap_or(FIRST_RECOMMENDED);

        for setting in Setting::ALL {
            self.update_defaults();
            let implied = setting.implied();
            let text = match (setting, setting.find_in(stored).or(implied.as_deref())) {
                (_, None) => continue,
                (Setting::Version, Some(RECOMMENDED)) => self.recommended.to_string(),
                (Setting::Version, Some(PACKAGE)) => version::PACKAGE.to_owned(),
                (_, Some(text)) => text.to_owned(),
            };
            if text != self.text(setting) {
                self.field_mut(setting).set(&text);
            }
        }
    }
}

/// The purpose of a draft that names none: older wizards offered only Kubernetes or a version.
fn implied_purpose(stored: &BTreeMap<String, String>) -> Purpose {
    match Setting::Version.find_in(stored) {
        None | Some(RECOMMENDED) => Purpose::Application(Application::Kubernetes),
        Some(_) => Purpose::Other,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cluster::releases;

    #[test]
    fn an_older_draft_opens_with_its_mirrors_login() {
        let url = "https://jo:secret@m.example";
        let mut state = State::default();
        state.restore(&[("source".to_owned(), url.to_owned())].into());
        assert_eq!(version::source(&state), Ok(url.parse().unwrap()));
    }

    #[test]
    fn every_purpose_is_restored_with_every_version_and_schedule() {
        let versions = [&releases::RECOMMENDED.to_string(), version::PACKAGE, "3.5.36"];
        for (purpose, version, schedule) in
            itertools::iproduct!(Purpose::all(), versions, ["", "daily"])
        {
            let mut state = State::default();
            state.set_purpose(purpose);
            state.field_mut(Setting::Version).set(version);
            state.field_mut(Setting::Backups).set(schedule);

            let mut restored = State::default();
            restored.restore(&state.to_draft());
            assert_eq!(restored.purpose, purpose);
            for setting in Setting::ALL {
                assert_eq!(restored.text(setting), state.text(setting));
            }
        }
    }
}
