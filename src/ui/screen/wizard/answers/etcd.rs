//! State of the wizard's etcd page: the cluster settings, the machines' surveys, and the predicted
//! IDs.

mod machines;
pub mod purpose;
mod setting;
pub mod version;

pub use self::{
    machines::{
        Machine, SurveyState, SurveySummary, has_members, machines, package_version, warnings,
    },
    setting::Setting,
};
use super::{certificates, clients};
pub use crate::cluster::Purpose;
use crate::{
    app::new_cluster::Source,
    cluster::{
        self, Cluster, Identity, Member,
        application::Application,
        backup::{BackupPolicy, Backups},
        etcd::Baseline,
        file::DATA_DIR,
        releases, url_login,
    },
    logic::{
        record::wizard::EtcdAnswers,
        side_ports::{METRICS_FLAG, METRICS_URL},
    },
    ui::screen::{
        frame::{Destination, PageId},
        kit::Field,
        wizard::{Answers, Effect},
    },
};

const DEFAULT_PURPOSE: Purpose = Purpose::Application(Application::Kubernetes);
const LAB_NAME: &str = "icc-etcd";
const LAB_TOKEN: &str = "etcd-cluster-0";

#[derive(Clone, Debug)]
pub struct State {
    purpose: Purpose,
    /// Whether the user has chosen the purpose, so that nothing else is proposed.
    has_purpose: bool,
    /// The release to propose. A draft keeps the one that it was begun with.
    recommended: cluster::EtcdVersion,
    /// In the order of [`Setting`].
    fields: [Field; Setting::ALL.len()],
    /// Part of the default token, so that it differs from an older cluster's with the same name.
    year: Option<i16>,
    /// A machine cannot install the distribution's package.
    avoids_package: bool,
}

impl Default for State {
    fn default() -> Self {
        let mut state = Self {
            purpose: DEFAULT_PURPOSE,
            has_purpose: false,
            recommended: releases::RECOMMENDED,
            fields: Setting::ALL.map(|setting| match setting {
                Setting::Folder | Setting::Source => Field::suggested("").path(),
                Setting::DataDir => Field::suggested(DATA_DIR),
                _ => Field::suggested(""),
            }),
            year: None,
            avoids_package: false,
        };
        state.suggest_name(LAB_NAME);
        state
    }
}

impl State {
    pub fn field(&self, setting: Setting) -> &Field {
        &self.fields[setting as usize]
    }

    pub fn field_mut(&mut self, setting: Setting) -> &mut Field {
        &mut self.fields[setting as usize]
    }

    pub fn text(&self, setting: Setting) -> &str {
        self.field(setting).text()
    }

    /// The folder for the cluster file, as typed.
    pub fn folder(&self) -> &str {
        self.text(Setting::Folder)
    }

    /// The data directory on the nodes, as typed.
    pub fn data_dir(&self) -> &str {
        self.text(Setting::DataDir)
    }

    pub fn purpose(&self) -> Purpose {
        self.purpose
    }

    pub fn set_purpose(&mut self, purpose: Purpose) {
        self.purpose = purpose;
        self.has_purpose = true;
        self.update_defaults();
    }

    /// Names the cluster, unless the user has done that.
    pub fn suggest_name(&mut self, name: &str) {
        self.field_mut(Setting::Name).suggest(name);
        self.update_defaults();
    }

    /// What the cluster file says about etcd, which leaves out all defaults. A source folder stays as
    /// typed.
    ///
    /// # Errors
    /// Returns the first validation error, as a message for the user.
    pub fn etcd(&self) -> Result<cluster::Etcd, String> {
        let mut etcd = version::etcd(self)?;
        if purpose::is_lab(self) {
            etcd.baseline = Baseline::Handout;
        } else {
            etcd.settings.insert(METRICS_FLAG.to_owned(), METRICS_URL.to_owned());
        }
        Ok(etcd)
    }

    /// # Errors
    /// If the schedule is invalid, a message for the user.
    pub fn backups(&self) -> Result<Backups, String> {
        let policy = setting::parse_backups(self.text(Setting::Backups))?;
        let default = if purpose::is_lab(self) { Backups::default() } else { Backups::daily() };
        Ok(if policy == default.policy { default } else { Backups::from_file(policy) })
    }

    /// Returns the default state, keeping the year in the proposed token.
    #[must_use]
    pub fn defaults(&self) -> Self {
        let mut state = Self::default();
        state.propose_token(self.year);
        state
    }

    /// Sets the token to `NAME-YEAR`, unless the user has typed another one.
    pub fn propose_token(&mut self, year: Option<i16>) {
        self.year = year;
        self.update_defaults();
    }

    /// The answers for a draft or a run log. A URL's login is replaced with dots.
    pub(crate) fn to_saved(&self) -> EtcdAnswers {
        let text = |setting| url_login::hide_typed(self.text(setting));
        // The token and the version of a proposed lab must not be restored for another purpose.
        let names_purpose = self.has_purpose || self.purpose != DEFAULT_PURPOSE;
        EtcdAnswers {
            purpose: names_purpose.then(|| self.purpose.id().to_owned()),
            recommended_version: self.recommended,
            name: text(Setting::Name),
            folder: text(Setting::Folder),
            token: text(Setting::Token),
            data_dir: text(Setting::DataDir),
            version: text(Setting::Version),
            source: text(Setting::Source),
            backups: text(Setting::Backups),
        }
    }

    /// A value that equals its default stays a default, and so follows the name and the purpose.
    pub(crate) fn restore(&mut self, saved: &EtcdAnswers) {
        self.has_purpose = saved.purpose.is_some();
        self.purpose = saved.purpose.as_deref().map_or(DEFAULT_PURPOSE, Purpose::from_id);
        self.recommended = saved.recommended_version;

        for setting in Setting::ALL {
            let text = match setting {
                Setting::Name => &saved.name,
                Setting::Folder => &saved.folder,
                Setting::Token => &saved.token,
                Setting::DataDir => &saved.data_dir,
                Setting::Version => &saved.version,
                Setting::Source => &saved.source,
                Setting::Backups => &saved.backups,
            };
            self.update_defaults();
            if text != self.text(setting) {
                self.field_mut(setting).set(text);
            }
        }
    }

    /// Lets the fields that the user has not touched follow the name and the purpose.
    pub(crate) fn update_defaults(&mut self) {
        let name = self.text(Setting::Name).to_owned();
        let is_lab = self.purpose == Purpose::Lab;
        let token = match self.year {
            _ if is_lab => LAB_TOKEN.to_owned(),
            Some(year) => format!("{name}-{year}"),
            None => name.clone(),
        };
        // etcd's maintainers support none of the versions that distributions package.
        let version = if is_lab && !self.avoids_package {
            version::PACKAGE.to_owned()
        } else {
            self.recommended.to_string()
        };
        let schedule = if is_lab { String::new() } else { BackupPolicy::default().schedule };

        self.field_mut(Setting::Folder).suggest(&format!("./{name}"));
        self.field_mut(Setting::Token).suggest(&token);
        self.field_mut(Setting::Version).suggest(&version);
        self.field_mut(Setting::Backups).suggest(&schedule);
    }
}

/// The cluster file that the answers describe, for the preview and for saving.
///
/// # Errors
/// Returns the first validation error, as a message for the user.
pub fn cluster_file(answers: &Answers) -> Result<Cluster, String> {
    let cluster = cluster(answers)?;
    Ok(Cluster {
        purpose: answers.etcd.purpose,
        backup: answers.etcd.backups()?,
        etcd: answers.etcd.etcd()?.into(),
        // The Clients page reports what is wrong with its addresses.
        firewall: clients::policy(answers).ok().flatten(),
        ..cluster
    })
}

/// The part of [`cluster_file`] that IDs and certificates depend on. A mistake in another answer
/// does not hide those.
///
/// # Errors
/// Returns the first validation error, as a message for the user.
pub fn cluster(answers: &Answers) -> Result<Cluster, String> {
    let state = &answers.etcd;
    let members = answers.nodes.members()?;
    let name = setting::parse_name(state.text(Setting::Name))?;
    let token = setting::parse_token(state.text(Setting::Token))?;
    let login = answers.access.login();
    let data_dir = setting::parse_data_dir(state.data_dir())?;
    Setting::Folder.check(answers)?;

    // The Certificates page reports what is wrong with its folder.
    let source = certificates::source(answers).unwrap_or(Source::Generated);
    let members = members.into_iter().map(|(name, address)| {
        let target = answers.nodes.ssh_target(&name, answers.access.user());
        Member { login: target.login, ssh_host: target.host, ..Member::new(name, address) }
    });
    let tls = certificates::paths(&source);
    Ok(Cluster { login, data_dir, ..Cluster::new(name, token, tls, members.collect()) })
}

/// The cluster's name, or "a cluster" if it has none yet.
pub fn name(answers: &Answers) -> &str {
    match answers.etcd.text(Setting::Name) {
        "" => "a cluster",
        name => name,
    }
}

/// The IDs that etcd will give the cluster and its members, if the answers are valid.
pub fn predict_ids(answers: &Answers) -> Option<Identity> {
    cluster(answers).ok().map(|cluster| Identity::predict(&cluster))
}

/// Opens the form of the settings, with `message` under a field.
pub(crate) fn reject(answers: &mut Answers, setting: Setting, message: String) -> Vec<Effect> {
    answers.etcd.field_mut(setting).error = Some(message);
    vec![Effect::Open(Destination::Page(PageId::SETTINGS))]
}
