//! The state that all pages share: the run, the terminal, and what is open on it.

use std::{path::Path, sync::Arc, time::Duration};

use jiff::tz::Offset;

use super::{
    Capabilities, Computer, CopiedTo, OpenedFrom, Overlay, PageId, RunInputs, additions::Additions,
    mouse::Mouse,
};
use crate::{
    base::units::{TimeStyle, local_time},
    cluster::{EtcdVersion, backup::BackupPolicy},
    logic::{
        machine_kind::MachineKind,
        record::{Intent, RunOutcome},
        run_view::{
            RunPhase, RunView,
            cluster::{ClusterState, MemberState},
            node::NodeState,
        },
        script::Step,
        steps::Request,
    },
    runtime::ssh::host_keys::EntryLocation,
    ui::screen::kit::{Appearance, scroll::Scroll},
};

/// What the front end knows of a run before its first event. Pages ask [`Context::machines`].
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum RunMode {
    /// The user's own machines; every change needs confirmation.
    #[default]
    Live,
    Disposable,
    Practice,
    /// A recorded run, with its date and time.
    Replay(String),
}

impl From<MachineKind> for RunMode {
    fn from(machines: MachineKind) -> Self {
        match machines {
            MachineKind::Live | MachineKind::Lab => Self::Live,
            MachineKind::Disposable => Self::Disposable,
            MachineKind::Practice => Self::Practice,
        }
    }
}

/// Where the run's records come from.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Source {
    #[default]
    Engine,
    /// A log, drawn as the user saw it.
    Log,
    /// A log, drawn into a file, which has no keys.
    Export,
    /// A log that plays, and has reached this time of the run.
    Replay { run_ms: u64 },
}

/// What nearly every page needs. The state of one folder is in that folder.
///
/// The fields in an [`Arc`] are read-only for the pages.
#[derive(Debug, Default)]
pub struct Context {
    /// Time since the screen opened.
    pub now: Duration,
    /// The size of the window, in columns and rows.
    pub window: (u16, u16),
    pub appearance: Appearance,
    pub computer: Arc<Computer>,
    pub capabilities: Capabilities,
    pub additions: Arc<Additions>,

    pub mode: RunMode,
    pub source: Source,
    pub inputs: Arc<RunInputs>,
    pub run: RunView,
    /// When the first event arrived. The elapsed time keeps running between events.
    pub run_started_at: Option<Duration>,
    /// The run's threads have ended.
    pub engine_exited: bool,
    /// Index of the selected node.
    pub node: usize,
    /// The user has selected that node, so the selection no longer follows the run.
    pub is_node_picked: bool,

    pub page: PageId,
    pub overlay: Option<Overlay>,
    pub scroll: Scroll,
    pub mouse: Mouse,
    /// How many dialogs the model has open.
    pub dialog_count: usize,
    /// A message in the status line, until the next key.
    pub notice: Option<String>,
}

impl Context {
    /// Covers the page with `overlay`, which is not scrolled yet.
    pub(crate) fn open_overlay(&mut self, overlay: Overlay) {
        self.overlay = Some(overlay);
        self.scroll = Scroll::default();
    }

    pub(crate) fn on_copied(&mut self, place: CopiedTo) {
        let notice = match place {
            CopiedTo::Clipboard => "Copied to the clipboard.",
            CopiedTo::Tmux => "Copied to tmux's buffer. Outside tmux, you may paste older text.",
            CopiedTo::TerminalOnly { missing_package: Some(package) } => &format!(
                "The clipboard may have its old text. Install {package}, or use the mouse."
            ),
            CopiedTo::TerminalOnly { missing_package: None } => {
                "The clipboard may still have its old text. Select the rows with the mouse."
            }
        };
        self.notice = Some(notice.to_owned());
    }

    /// The window's width. An unknown window counts as 80 columns wide.
    pub(crate) fn columns(&self) -> u16 {
        if self.window.0 == 0 { 80 } else { self.window.0 }
    }

    pub(crate) fn is_replay(&self) -> bool {
        matches!(self.source, Source::Replay { .. })
    }

    /// Whether the cluster's status comes from a log, and not from polls.
    pub(crate) fn is_recorded(&self) -> bool {
        self.source != Source::Engine
    }

    /// The current time, computed as the run's start time plus the time elapsed since. The screen
    /// cannot read a clock.
    pub(crate) fn timestamp(&self) -> jiff::Timestamp {
        let elapsed = self.now.saturating_sub(self.run_started_at.unwrap_or_default());
        self.start_time().and_then(|time| time.checked_add(elapsed).ok()).unwrap_or_default()
    }

    /// When the run began, according to its log.
    fn start_time(&self) -> Option<jiff::Timestamp> {
        self.run.started.as_ref()?.at.parse().ok()
    }

    /// Whether the plan can be saved for `quorate up --plan`. That command only applies the cluster
    /// file, so the plan of any other request cannot be saved.
    pub(crate) fn can_save_plan(&self) -> bool {
        self.capabilities.save
            && *self.inputs.request == Request::default()
            && !self.run.plan_text.is_empty()
    }

    /// Whether this run's plan was opened from the Cluster page.
    pub(crate) fn is_from_cluster_page(&self) -> bool {
        matches!(self.capabilities.back, Some(OpenedFrom::Cluster { .. }))
    }

    /// Whether the wizard has just written this run's cluster file, and still has its answers.
    pub(crate) fn is_from_wizard(&self) -> bool {
        matches!(self.capabilities.back, Some(OpenedFrom::Wizard { .. }))
    }

    /// Whether this run changes machines, and the user has not started it yet.
    pub(crate) fn needs_review(&self) -> bool {
        let changes_machines =
            self.run.has_intent(Intent::Up) || self.run.has_intent(Intent::Reset);
        changes_machines && !self.inputs.is_approved && !self.run.is_confirmed()
    }

    /// Whether a student follows the lab, on any machines, and even in a replay.
    pub fn is_lab(&self) -> bool {
        self.machines().is_lab()
    }

    pub fn machines(&self) -> MachineKind {
        match self.mode {
            RunMode::Live if self.run.course.is_some() => MachineKind::Lab,
            RunMode::Live => MachineKind::Live,
            RunMode::Disposable => MachineKind::Disposable,
            RunMode::Practice => MachineKind::Practice,
            RunMode::Replay(_) => self.run.machines(),
        }
    }

    pub fn selected(&self) -> Option<&NodeState> {
        self.run.nodes.get(self.node)
    }

    /// Selects the node that a change is about, or else one that is down, unless the user has
    /// picked one.
    pub(crate) fn select_busy_node(&mut self) {
        let is_setup = self.run.changes.is_empty() && self.earlier_cluster().is_none();
        if self.is_node_picked || is_setup {
            return;
        }

        let index = match self.run.changes.subject() {
            Some(name) => self.run.nodes.iter().position(|node| node.plan.name == *name),
            None => self
                .cluster()
                .members
                .iter()
                .take(self.run.nodes.len())
                .position(|member| member.state != MemberState::Up),
        };
        self.node = index.unwrap_or(self.node);
    }

    /// Selects the node that the user has picked. The selection then no longer follows the run.
    pub(crate) fn pick_node(&mut self, index: usize) {
        self.node = index.min(self.run.nodes.len().saturating_sub(1));
        self.is_node_picked = true;
    }

    pub(crate) fn select_previous_node(&mut self) {
        self.pick_node(self.node.saturating_sub(1));
    }

    pub(crate) fn select_next_node(&mut self) {
        self.pick_node(self.node + 1);
    }

    /// Milliseconds since the run began: by the clock while it runs, then by its last event.
    pub fn run_ms(&self) -> u64 {
        if !self.running() {
            return self.run.ms;
        }
        if let Source::Replay { run_ms } = self.source {
            return self.run.ms.max(run_ms);
        }
        self.clock_ms()
    }

    /// Milliseconds since the run began, by the clock, even after the verdict.
    pub fn clock_ms(&self) -> u64 {
        let elapsed = self.run_started_at.map(|started_at| self.now.saturating_sub(started_at));
        self.run.ms.max(u64::try_from(elapsed.unwrap_or_default().as_millis()).unwrap_or(u64::MAX))
    }

    /// The state of the cluster now, for the header, the picture and the member table.
    pub fn cluster(&self) -> ClusterState {
        if let Some(earlier) = self.earlier_cluster() {
            return earlier.clone();
        }
        // Replays and exports cannot poll.
        self.run.cluster(self.capabilities.refresh.then(|| self.clock_ms()))
    }

    /// The cluster as the previous run left it, while this run is still finding out its state.
    pub(crate) fn earlier_cluster(&self) -> Option<&ClusterState> {
        let is_checking =
            self.run.has_intent(Intent::Check) || (self.run.phase == RunPhase::Preflight);
        if self.page == PageId::Run && self.running() && is_checking {
            self.run.earlier.as_ref()
        } else {
            None
        }
    }

    pub fn running(&self) -> bool {
        self.run.started.is_some() && self.run.ended.is_none() && !self.engine_exited
    }

    /// Whether the run still accepts commands: even after its verdict, until the user leaves it.
    pub fn accepts_commands(&self) -> bool {
        self.run.started.is_some() && !self.run.is_over && !self.engine_exited
    }

    /// The schedule in this run's cluster file.
    pub(crate) fn backup_policy(&self) -> Option<&BackupPolicy> {
        self.inputs.cluster.as_ref()?.backup.policy.as_ref()
    }

    /// A path with `~` for the user's home directory.
    pub fn path(&self, path: &Path) -> String {
        let relative = self.computer.home.as_ref().and_then(|home| path.strip_prefix(home).ok());
        relative.map_or_else(|| path.display().to_string(), |rest| format!("~/{}", rest.display()))
    }

    /// Formats a `known_hosts` location as `FILE line N`.
    pub fn describe_location(&self, location: &EntryLocation) -> String {
        format!("{} line {}", self.path(&location.file), location.line)
    }

    /// The oldest etcd version that the nodes run or will run.
    pub fn version(&self) -> Option<EtcdVersion> {
        let nodes = || self.run.nodes.iter();
        let running = nodes().filter_map(|n| n.member.as_ref()).map(|member| member.version).min();
        let surveys = || nodes().filter_map(|n| n.seen.as_ref());
        running.or_else(|| surveys().filter_map(|survey| survey.installed.or(survey.offered)).min())
    }

    /// The first step that not all nodes have finished.
    pub fn step(&self) -> Option<Step> {
        // Preflight continues after the surveys while it waits for a member that is starting.
        let is_up = self.run.has_intent(Intent::Up);
        if is_up && self.running() && self.run.phase == RunPhase::Preflight {
            return Some(Step::Preflight);
        }

        let steps = self.run.started.as_ref().map_or_default(|s| s.steps.as_slice());
        steps.iter().copied().find(|step| !self.run.nodes.iter().all(|n| n.is_past(*step)))
    }

    /// Like [`Self::step`], but a step stays until a node has begun the next one. A recording
    /// pauses on that moment.
    pub(crate) fn begun_step(&self) -> Option<Step> {
        let step = self.step()?;
        let is_between = self.page == PageId::Run && self.run.is_confirmed() && self.running();
        if is_between && let Some(finished) = self.run.just_finished() {
            return Some(finished);
        }

        let latest = self
            .run
            .nodes
            .iter()
            .filter_map(|node| node.ended.last().map(|(step, ..)| *step).max(node.step))
            .max();
        Some(latest.filter(|latest| is_between && *latest < step).unwrap_or(step))
    }

    /// Names the cluster in an advised command, quoted for a shell.
    pub fn cluster_arg(&self) -> String {
        self.run.cluster_argument().to_owned()
    }

    /// Whether the run succeeded, with or without findings.
    pub fn succeeded(&self) -> bool {
        self.run.succeeded()
    }

    /// Whether the run ended only because the user chose to stop it.
    pub(crate) fn was_stopped(&self) -> bool {
        self.run.ended == Some(RunOutcome::Stopped)
            && self.run.is_stopping
            && !self.run.nodes.iter().any(NodeState::failed)
    }

    /// Formats a time in the user's time zone, or in UTC if that is unknown.
    pub fn local_time(&self, time: jiff::Timestamp, style: TimeStyle) -> String {
        local_time(time, self.computer.offset.unwrap_or(Offset::UTC), style)
    }

    /// The local time `ms` milliseconds into the run, as `12:04:31`.
    pub fn clock(&self, ms: u64) -> Option<String> {
        let time = self.start_time()?.checked_add(Duration::from_millis(ms)).ok()?;
        Some(self.local_time(time, TimeStyle::Second))
    }

    /// The time of day when the run reached its verdict.
    pub fn verdict_time(&self) -> Option<String> {
        self.clock(self.run.judged_ms?)
    }

    /// Whether a certificate on this computer had expired when the run began.
    pub fn certificates_expired(&self) -> bool {
        match (self.run.certificates_end, self.start_time()) {
            (Some(end), Some(started_at)) => end <= started_at.as_second(),
            _ => false,
        }
    }

    /// The day the folder's first certificate expires, and how many days after the run that is.
    pub fn certificate_expiry(&self) -> Option<(String, i64)> {
        self.expiry_at(self.run.certificates_end?, self.start_time()?)
    }

    pub(crate) fn expiry_at(&self, end_unix: i64, now: jiff::Timestamp) -> Option<(String, i64)> {
        let end = jiff::Timestamp::from_second(end_unix).ok()?;
        let days_left = end.duration_since(now).as_secs().div_euclid(86_400);
        Some((self.local_time(end, TimeStyle::DayAndYear), days_left))
    }
}
