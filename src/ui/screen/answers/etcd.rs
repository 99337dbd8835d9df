//! State of the wizard's etcd page: the cluster settings, the machines' surveys, and the predicted
//! IDs.

mod machines;
pub mod purpose;
pub mod version;

use std::path::PathBuf;

pub use self::{
    machines::{Machine, SurveyState, SurveySummary, machines, notes},
    version::VersionChoice,
};
use super::{certificates, clients, nodes};
use crate::{
    app::new_cluster::{NewCluster, SaveError, Source},
    cluster::{
        self, Cluster, Identity, Member,
        backup::{BackupPolicy, check_schedule},
        file::DATA_DIR,
        releases::Feature,
    },
    logic::{side_ports, spec::Application, steps::verify::history::AUTO_COMPACTION},
    ui::screen::{
        Choice, Context, Dialog, Effect, Exit, Job, MenuItem, PageId,
        input::old_form::{Field, Form},
    },
};

// The index of each field in `State::form`.
/// The cluster's name.
pub const NAME_FIELD: usize = 0;
/// The folder for the cluster file.
pub const FOLDER_FIELD: usize = 1;
/// The initial cluster token.
pub const TOKEN_FIELD: usize = 2;
/// The data directory on the nodes.
pub const DATA_FIELD: usize = 3;
/// The application that the cluster is for.
pub const PURPOSE_FIELD: usize = 4;
/// The [`VersionChoice`].
pub const VERSION_FIELD: usize = 5;
/// The mirror URL or local folder of the etcd release.
pub const SOURCE_FIELD: usize = 6;
/// The backup schedule; empty for none.
pub const BACKUPS_FIELD: usize = 7;

#[derive(Clone, Debug)]
pub struct State {
    /// Name, folder, token, data directory, purpose, version, source, backup schedule.
    pub form: Form,
    /// Part of the default token, so that it differs from an older cluster's with the same name.
    year: Option<i16>,
    /// Whether the purpose is more than the default, so that nothing else is proposed.
    pub(super) has_purpose: bool,
}

impl Default for State {
    fn default() -> Self {
        let fields = vec![
            Field::suggested("Name", "icc-etcd"),
            Field::path("Saved in", "./icc-etcd"),
            Field::suggested("Token", "icc-etcd"),
            Field::new("Data directory", DATA_DIR),
            Field::new("Used for", Application::Kubernetes.id()),
            Field::new("Version", version::RECOMMENDED),
            Field::path("Release from", ""),
            Field::new("Backups", &BackupPolicy::default().schedule),
        ];
        Self { form: Form::new(1, fields), year: None, has_purpose: false }
    }
}

impl State {
    /// The folder for the cluster file, as typed.
    pub fn folder(&self) -> &str {
        self.form.text(FOLDER_FIELD)
    }

    /// The data directory on the nodes, as typed.
    pub fn data_dir(&self) -> &str {
        self.form.text(DATA_FIELD)
    }

    /// The etcd version, its source and the backup schedule. A source folder stays as typed.
    ///
    /// # Errors
    /// Returns the first validation error, as a message for the user.
    pub fn etcd(&self) -> Result<cluster::Etcd, String> {
        let backup = match self.form.text(BACKUPS_FIELD) {
            "" => None,
            schedule => {
                check_schedule(schedule).map_err(|why| format!("The schedule {why}."))?;
                Some(BackupPolicy { schedule: schedule.to_owned(), ..BackupPolicy::default() })
            }
        };

        let mut etcd = cluster::Etcd { backup, ..version::etcd(self)? };
        if purpose::is_lab(self) {
            etcd.settings.clear();
        } else if purpose::compacting_application(self).is_none() {
            let (flag, value) = AUTO_COMPACTION;
            etcd.settings.insert(flag.to_owned(), value.to_owned());
        }
        Ok(etcd)
    }

    /// Returns the default state, keeping the year in the proposed token.
    #[must_use]
    pub fn defaults(&self) -> Self {
        let mut state = Self::default();
        state.propose_token(self.year);
        state
    }

    /// Sets the token to `NAME_FIELD-YEAR`, unless the user has typed another one.
    pub fn propose_token(&mut self, year: Option<i16>) {
        let name = self.form.text(NAME_FIELD).to_owned();
        let is_default = self.form.text(TOKEN_FIELD) == proposed_token(&name, self.year);
        self.year = year;
        if is_default {
            self.form.set(TOKEN_FIELD, &proposed_token(&name, year));
        }
    }
}

pub(crate) fn proposed_token(name: &str, year: Option<i16>) -> String {
    year.map_or_else(|| name.to_owned(), |year| format!("{name}-{year}"))
}

/// The cluster that the answers describe.
///
/// # Errors
/// Returns the first validation error, as a message for the user.
pub fn cluster(cx: &Context) -> Result<Cluster, String> {
    let form = &cx.answers.etcd.form;
    let members = nodes::members(&cx.answers.nodes.form)?;
    let name = form.text(NAME_FIELD).parse().map_err(|error| format!("The name {error}."))?;
    let token = form.text(TOKEN_FIELD).parse().map_err(|error| format!("The token {error}."))?;
    let login = cx.answers.access.login();
    let data_dir = parse_data_dir(form.text(DATA_FIELD))?;
    if form.text(FOLDER_FIELD).is_empty() {
        return Err("Name a folder to save the cluster file in.".to_owned());
    }

    // The Certificates page reports what is wrong with its folder.
    let source = certificates::source(cx).unwrap_or(Source::Generated);
    let members = members.into_iter().map(|(name, address)| {
        let nodes::SshTarget { host, login } = cx.answers.nodes.ssh_target(&name);
        Member { name, address, login, ssh_host: host }
    });
    Ok(Cluster {
        name,
        token,
        login,
        tls: certificates::paths(&source),
        data_dir,
        members: members.collect(),
    })
}

fn parse_data_dir(text: &str) -> Result<PathBuf, String> {
    let dir = PathBuf::from(text);
    if !dir.is_absolute() || dir.parent().is_none() {
        return Err(format!("The data directory must start with /, and {text:?} does not."));
    }
    Ok(dir)
}

/// The `[etcd]` section of the new cluster file. It restricts the peer port to certificates for
/// `localhost` only if that cannot lock out a member: every etcd must support the flag, and every
/// member's certificate must have that name.
///
/// # Errors
/// See [`State::etcd`].
pub fn section(cx: &Context, cluster: &Cluster) -> Result<cluster::Etcd, String> {
    let mut etcd = cx.answers.etcd.etcd()?;
    if purpose::is_lab(&cx.answers.etcd) {
        return Ok(etcd);
    }

    let has_flag = match etcd.version {
        Some(version) => version.has(Feature::PeerAllowedHostname),
        None => machines::all_surveyed(cx, side_ports::package_can_close_peer_port),
    };
    side_ports::add_defaults(&mut etcd, cluster, has_flag && certificates::have_loopback_names(cx));
    Ok(etcd)
}

/// The cluster's name, or "a cluster" if it has none yet.
pub fn name(cx: &Context) -> &str {
    match cx.answers.etcd.form.text(NAME_FIELD) {
        "" => "a cluster",
        name => name,
    }
}

/// The IDs that etcd will give the cluster and its members, if the answers are valid.
pub fn predict_ids(cx: &Context) -> Option<Identity> {
    cluster(cx).ok().map(|cluster| Identity::predict(&cluster))
}

/// Saves the cluster, or shows the first validation error.
pub(crate) fn save(cx: &mut Context) -> Vec<Effect> {
    if cx.answers.certificates.on_nodes.is_fetching {
        return Vec::new();
    }

    match new_cluster(cx) {
        Ok(answers) => {
            cx.answers.certificates.on_nodes.is_fetching =
                matches!(answers.source, Source::OnNodes(_));
            vec![Effect::Job(Job::Save { answers: Box::new(answers), move_aside: false })]
        }
        Err(message) => {
            cx.notice = Some(message);
            Vec::new()
        }
    }
}

/// All answers, or the first validation error.
fn new_cluster(cx: &Context) -> Result<NewCluster, String> {
    let cluster = cluster(cx)?;
    let etcd = section(cx, &cluster)?;
    let source = certificates::source(cx)?;
    let firewall = clients::policy(cx)?;

    let state = &cx.answers.etcd;
    Ok(NewCluster {
        cluster,
        etcd,
        used_for: purpose::current(state),
        is_lab: purpose::is_lab(state),
        firewall,
        folder: state.folder().to_owned(),
        source,
    })
}

/// What Enter does on the wizard's last page.
pub(crate) fn describe_saving(cx: &Context) -> String {
    if cx.answers.certificates.on_nodes.is_fetching {
        return "Copying the certificates and keys to this computer.".to_owned();
    }
    let folder = cx.answers.etcd.folder().trim_end_matches('/');
    format!("Enter saves {folder}/cluster.toml, then checks the machines.")
}

/// Saves the cluster and moves the existing file aside, or else asks for another folder.
pub(crate) fn on_file_exists(cx: &mut Context, choice: Choice) -> Vec<Effect> {
    if choice != Choice::MoveAside {
        cx.page = PageId::Etcd;
        cx.answers.etcd.form.focus = FOLDER_FIELD;
        return Vec::new();
    }

    let mut effects = save(cx);
    for effect in &mut effects {
        if let Effect::Job(Job::Save { move_aside, .. }) = effect {
            *move_aside = true;
        }
    }
    effects
}

pub(crate) fn on_saved(cx: &mut Context, result: Result<PathBuf, SaveError>) -> Vec<Effect> {
    cx.answers.certificates.on_nodes.is_fetching = false;
    match result {
        Ok(file) => {
            cx.menu_choice = Some(MenuItem::NewCluster(file));
            return vec![Effect::Exit(Exit::MenuChoice)];
        }
        Err(SaveError::Exists { file }) => cx.dialogs.push_back(Dialog::move_aside(file)),
        Err(SaveError::Other(message)) => cx.notice = Some(message),
    }
    Vec::new()
}

/// Updates the fields and surveys that depend on the edited field.
pub(crate) fn on_field_edited(cx: &mut Context, index: usize, before: &str) -> Vec<Effect> {
    let State { form, year, .. } = &mut cx.answers.etcd;
    match index {
        // Folder and token follow the name until the user changes them.
        NAME_FIELD => {
            let before = before.trim();
            let name = form.text(NAME_FIELD).to_owned();
            if form.text(FOLDER_FIELD) == format!("./{before}") {
                form.set(FOLDER_FIELD, &format!("./{name}"));
            }
            if form.text(TOKEN_FIELD) == proposed_token(before, *year) {
                form.set(TOKEN_FIELD, &proposed_token(&name, *year));
            }
            Vec::new()
        }
        // The survey looks for existing data in this directory, so it has to run again.
        DATA_FIELD => nodes::retry_logins(cx),
        VERSION_FIELD => {
            version::restore_if_empty(&mut cx.answers.etcd, before);
            Vec::new()
        }
        _ => Vec::new(),
    }
}
