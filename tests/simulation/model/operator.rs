//! A user with a cluster file, who runs `quorate up`. The product makes every decision of that run.

use std::collections::BTreeMap;

use quorate::{
    cluster::{
        Cluster, Digest, MemberName,
        backup::{BackupPolicy, Backups},
        firewall::FirewallPolicy,
    },
    logic::{
        connect::client_status::ClientStatus,
        findings::Diagnosis,
        machine_kind::MachineKind,
        plan::{Action, Change, ChangeKind, Decision, Plan, Reason, Reconciler, Round, Rules},
        reconcile::{self, Advice, Approval, Assessment, Inputs, KnownCluster, assignments},
        record::change::PlannedChange,
        steps::{Assignment, Operation, Request, SurveyedNode},
    },
};

use super::{
    actions::RoundRunner,
    checks::{check_still_serving, check_unplanned, serving_voters},
    events::time_out,
    firewall,
    members::Members,
    names::{self, members_of, release_of},
    restore, start_over,
    world::{Address, Unit, World},
};

#[derive(Clone)]
pub(crate) struct Operator {
    /// The addresses in the cluster file.
    pub(crate) file: Vec<Address>,
    /// Incremented whenever the members in the file change.
    pub(crate) serial: u64,
    /// A colleague who still has the file and the lock from before the last such change.
    pub(crate) older: Option<Box<Self>>,
    pub(crate) is_outdated: bool,
    /// Which settings are in the cluster file. [`World::is_wrong`] says with which etcd does not start.
    pub(crate) settings_version: u8,
    /// Which certificates are on this computer.
    pub(crate) certificate: u8,
    /// The CA that signed them.
    pub(crate) ca: u8,
    /// Whether the folder has a certificate for the user root.
    pub(crate) has_root_user: bool,
    /// The connected applications, as the folder's files show them.
    pub(crate) applications: Vec<ClientStatus>,
    /// The place of the wanted release in [`names::RELEASES`].
    pub(crate) release: usize,
    /// `keep` under `[backup]`.
    pub(crate) keep: Option<u32>,
    pub(crate) firewall: Option<FirewallPolicy>,
    /// Which data directory the file names.
    pub(crate) data_dir: u8,
    /// Whether to record [`Self::report`], which takes time.
    pub(crate) reads_output: bool,
    pub(crate) report: Report,
    /// `cluster.lock`.
    pub(crate) known: Option<KnownCluster>,
    /// `cluster.lock` in the model's terms.
    pub(crate) lock: Option<ModelLock>,
    /// The name for `quorate replace`.
    pub(crate) replace: Option<MemberName>,
    /// Whether to name the members that are not in the file with `--remove`.
    pub(crate) removals: Removals,
    /// In a lab, an interrupted setup continues as a setup.
    pub(crate) machines: MachineKind,
    pub(crate) request: Request,
    pub(crate) rules: Rules,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Removals {
    Agreed,
    Withheld,
}

/// What the last run has shown.
#[derive(Clone, Default)]
pub(crate) struct Report {
    /// Each change of the plan, with the addresses of its nodes.
    pub(crate) plan: Vec<(Vec<Address>, PlannedChange)>,
    /// The remedy of the finding with which it ended, or else the command that continues it.
    pub(crate) advice: String,
    pub(crate) finished: Vec<ChangeKind>,
    pub(crate) costs: Vec<Diagnosis>,
    pub(crate) has_asked_for_name: bool,
}

#[derive(Clone, Copy)]
pub(crate) struct ModelLock {
    pub(crate) members: Members,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum RunOutcome {
    NoChanges,
    /// The remaining problem needs manual repair.
    Blocked(Reason),
    Refused(Reason),
    /// The next change is not in the plan that was approved.
    NotApproved,
    /// quorate was killed.
    Crashed,
    /// quorate has honored a request to stop.
    Stopped,
    Failed(Action),
}

/// When quorate is killed: after that many actions.
pub(crate) type Crash = Option<u32>;

/// One survey, and the product's assessment of it.
pub(crate) struct View {
    pub(crate) surveys: BTreeMap<MemberName, SurveyedNode>,
    pub(crate) assessment: Assessment,
}

const MAX_ROUNDS: usize = 300;

impl Operator {
    pub(crate) fn new(file: Vec<Address>, rules: Rules) -> Self {
        Self {
            file,
            serial: 1,
            older: None,
            is_outdated: false,
            settings_version: 0,
            certificate: 0,
            ca: 0,
            has_root_user: false,
            applications: Vec::new(),
            release: 2,
            keep: None,
            firewall: None,
            data_dir: 0,
            reads_output: false,
            report: Report::default(),
            known: None,
            lock: None,
            replace: None,
            removals: Removals::Agreed,
            machines: MachineKind::Live,
            request: Request::default(),
            rules,
        }
    }

    pub(crate) fn change_file(&mut self, change: impl FnOnce(&mut Vec<Address>)) {
        self.older = None;
        self.older = Some(Box::new(Self { is_outdated: true, ..self.clone() }));
        self.serial += 1;
        change(&mut self.file);
    }

    pub(crate) fn urls(&self) -> u32 {
        self.file.iter().fold(0, |urls, address| urls | 1 << address)
    }

    /// The CAs of the members' CA file, one bit each.
    pub(crate) fn cas(&self) -> u8 {
        let kept = self.applications.iter().flat_map(|known| &known.kept_ca);
        kept.fold(1 << self.ca, |all, ca| all | 1 << ca.parse::<u8>().unwrap())
    }

    pub(crate) fn digest(&self) -> Digest {
        let content =
            (self.urls(), self.settings_version, self.certificate, self.release, self.keep);
        let content = (content, self.cas(), &self.firewall, self.has_root_user);
        Digest::of(format!("{content:?}").as_bytes())
    }

    pub(crate) fn up(&mut self, world: &mut World, crash: Crash) -> RunOutcome {
        let replace = self.replace.clone();
        self.request = Request::from(match std::mem::take(&mut self.request.operation) {
            Operation::Apply | Operation::Replace(_) => {
                replace.map_or(Operation::Apply, Operation::Replace)
            }
            other => other,
        });
        world.now_unix += 1;
        (world.crash, world.disturbed) = (crash, false);
        world.settle();
        let served = serving_voters(world);
        time_out(world, 8);
        self.report = Report::default();
        let ended = self.run(world).unwrap_or_else(|ended| ended);
        (world.timeout, world.stop) = (None, None);
        if self.reads_output {
            self.report.advice = self.advice(world, ended);
        }
        world.settle();
        if ended != RunOutcome::Crashed {
            check_still_serving(world, &served);
        }
        self.lock =
            self.known.as_ref().map(|known| ModelLock { members: members_of(&known.members) });
        ended
    }

    pub(crate) fn cluster(&self, world: &World) -> Cluster {
        let policy = |keep| BackupPolicy { keep, keeps_week: false, ..BackupPolicy::default() };
        let mut cluster = Cluster {
            data_dir: names::data_dir(self.data_dir),
            backup: Backups::from_file(self.keep.map(policy)),
            firewall: self.firewall.clone(),
            ..names::cluster(&self.file)
        };
        if world.features.client_address.contains(&self.settings_version) {
            for (member, address) in cluster.members.iter_mut().zip(&self.file) {
                let own =
                    world.machine(*address).map_or(*address, |node| world.machines[node].address);
                member.client_address = format!("10.8.{own}.1").parse().ok();
            }
        }
        cluster
    }

    fn advice(&self, world: &mut World, ended: RunOutcome) -> String {
        let (cluster, digest) = (&self.cluster(world), &self.digest());
        let finished = self.report.finished.clone();
        let advice = Advice { cluster: cluster.name.as_str(), request: &self.request, finished };
        let (RunOutcome::Blocked(reason) | RunOutcome::Refused(reason)) = ended else {
            return advice.command();
        };
        let View { surveys, assessment } = self.assess(world, cluster);
        let inputs = self.inputs(world, cluster, digest);
        advice
            .adapt(reconcile::reason(inputs, &assessment, &surveys, reason, None))
            .finding()
            .remedy
    }

    /// Calls the product in the same order as `engine/coordinator/reconcile.rs`.
    fn run(&mut self, world: &mut World) -> Result<RunOutcome, RunOutcome> {
        let cluster = &self.cluster(world);
        let (mut view, plan) = self.review(world, cluster);
        if let Some(reason) = plan.refusal() {
            return Err(RunOutcome::Refused(reason));
        }
        if plan.has(ChangeKind::Restore) {
            restore::check_start(world, self);
        }
        firewall::read_plan(world, cluster, &view, &plan);
        self.report.has_asked_for_name = plan.has(ChangeKind::EndUsedCluster);
        if view.assessment.attempt.is_some() {
            // A client may write while the user reads the plan.
            if world.random.one_in(6) {
                start_over::write(world);
            }
            view = self.assess(world, cluster);
        } else if plan.has(ChangeKind::SetUp) {
            return self.set_up(world, cluster, &view, &plan.changes[0]);
        }
        if self.reads_output {
            let nodes =
                |change: &Change| change.nodes.iter().map(|node| self.file[*node]).collect();
            let described = reconcile::describe(cluster, &view.surveys, &plan);
            self.report.costs = reconcile::costs(cluster, &view.assessment, &plan).to_vec();
            self.report.plan = plan.changes.iter().map(nodes).zip(described).collect();
        }
        let approval = Approval::new(cluster, &view.surveys, &plan);
        let mut reconciler = Reconciler::new(&plan);
        let mut patient = true;
        for _ in 0..MAX_ROUNDS {
            self.store_lock(&view);
            if world.stop == Some(0) && reconciler.can_stop(false) {
                return Err(RunOutcome::Stopped);
            }
            let decision = reconciler.decide(view.assessment.situation());
            self.report.finished = reconciler.finished().iter().map(|change| change.kind).collect();
            match decision {
                Decision::Run(round) if round.change.kind == ChangeKind::SetUp => {
                    return self.set_up(world, cluster, &view, &round.change);
                }
                Decision::Run(round) => {
                    let assignments = assignments(cluster, &view.assessment, &view.surveys, &round);
                    let assignments = &assignments.ok_or(RunOutcome::Blocked(Reason::NoQuorum))?;
                    self.check_approved(world, &approval, assignments);
                    let (view, round, can_stop) = (&view, &round, reconciler.can_stop(true));
                    let done = RoundRunner { operator: self, view, round, assignments, can_stop }
                        .run(world);
                    if let Err(RunOutcome::Failed(_)) = done {
                        self.store_lock(&self.assess(world, cluster));
                    }
                    if !matches!(done, Err(RunOutcome::Failed(_))) || !reconciler.abandon() {
                        done?;
                    }
                    patient = true;
                    time_out(world, 40);
                }
                Decision::Stop(reason) if reconciler.is_expected(reason) => {
                    return Err(RunOutcome::Blocked(reason));
                }
                Decision::Stop(_) if patient => (patient, world.timeout) = (false, None),
                Decision::Stop(reason) => {
                    world.record(|| format!("  unforeseen: {}", describe(&view.assessment.plan())));
                    let is_beyond = reason == Reason::NotReviewed;
                    // Only a defragmentation can show how much space it frees.
                    if is_beyond || plan.blocker.is_none() && reason != Reason::NoSpace {
                        check_unplanned(world);
                    }
                    return Err(if is_beyond {
                        RunOutcome::NotApproved
                    } else {
                        RunOutcome::Blocked(reason)
                    });
                }
                Decision::Done if self.agree_to_removals(&view) => {
                    return Err(RunOutcome::NotApproved);
                }
                Decision::Done => {
                    self.check_converged(world);
                    return Ok(RunOutcome::NoChanges);
                }
            }
            view = self.assess(world, cluster);
        }
        world.fail("19: a circle");
        Err(RunOutcome::Crashed)
    }

    /// A new cluster runs the setup on all nodes, and gets its lock from the verification.
    fn set_up(
        &mut self,
        world: &mut World,
        cluster: &Cluster,
        view: &View,
        change: &Change,
    ) -> Result<RunOutcome, RunOutcome> {
        let actions = ChangeKind::SetUp.rounds()[0];
        let round = &Round { change: change.clone(), actions, nodes: change.nodes.clone() };
        let stage = |name: &MemberName| (name.clone(), Assignment::new(change, actions.to_vec()));
        let assignments = &view.surveys.keys().map(stage).collect();
        RoundRunner { operator: self, view, round, assignments, can_stop: false }.run(world)?;
        self.store_lock(&self.assess(world, cluster));
        let is_verified = self.known.is_some() && serving_voters(world).len() == self.file.len();
        if is_verified { Ok(RunOutcome::NoChanges) } else { Err(RunOutcome::Failed(Action::Start)) }
    }

    pub(crate) fn assess(&self, world: &mut World, cluster: &Cluster) -> View {
        world.settle();
        let mut surveys = self.survey(world, cluster);
        let assessment = Assessment::new(self.inputs(world, cluster, &self.digest()), &mut surveys);
        View { surveys, assessment }
    }

    fn inputs<'a>(&'a self, world: &World, cluster: &'a Cluster, digest: &'a Digest) -> Inputs<'a> {
        let Self { request, known, rules, .. } = self;
        let (known, now_unix) = (known.as_ref(), world.now_unix);
        Inputs {
            cluster,
            applications: &self.applications,
            request,
            known,
            keeps_lock: true,
            digest,
            rules: *rules,
            now_unix,
        }
    }

    fn store_lock(&mut self, view: &View) {
        self.known = view.assessment.new_lock().cloned().or(self.known.take());
    }

    /// Plans, and adds the options that quorate suggests.
    fn review(&mut self, world: &mut World, cluster: &Cluster) -> (View, Plan) {
        loop {
            let mut view = self.assess(world, cluster);
            if self.agree_to_removals(&view) {
                continue;
            }
            let mut plan = view.assessment.plan();
            if self.machines.is_lab()
                && self.known.is_none()
                && view.assessment.is_in_first_start(
                    &names::first_identity(&self.file),
                    &plan,
                    true,
                )
            {
                world.record(|| format!("  the setup continues, instead of {}", describe(&plan)));
                plan = view.assessment.continue_setup(&mut view.surveys);
            }

            world.record_state();
            world.record(|| format!("  plan for {:?}: {}", self.file, describe(&plan)));
            if plan.blocker == Some(Reason::Cycle) {
                world.fail("19: a circle");
            }
            if !plan.blocker.is_some_and(|reason| self.agree(world, cluster, reason)) {
                world.quiet = world.is_predictable();
                return (view, plan);
            }
        }
    }

    /// Names the members that are not in the file. False if there are no more.
    fn agree_to_removals(&mut self, view: &View) -> bool {
        if self.removals == Removals::Withheld {
            return false;
        }
        let others = view.assessment.existing.iter().flat_map(|existing| existing.extra_members());
        let ids = others.map(|member| member.id.to_string());
        let new: Vec<_> = ids.filter(|id| !self.request.consents.remove.contains(id)).collect();
        self.request.consents.remove.extend_from_slice(&new);
        !new.is_empty()
    }

    /// False if there is nothing more to agree to.
    fn agree(&mut self, world: &mut World, cluster: &Cluster, reason: Reason) -> bool {
        let request = &mut self.request;
        match reason {
            Reason::ConfirmCluster(id) if world.is_ours(id) => {
                request.consents.adopt.replace(id).is_none()
            }
            Reason::EarlierAttempt if request.consents.move_aside.is_empty() => {
                let names = cluster.members.iter().map(|member| member.name.clone());
                request.consents.move_aside.extend(names);
                true
            }
            Reason::Damaged(node) => {
                request.consents.move_aside.insert(cluster.members[node].name.clone())
            }
            Reason::ForeignData { node, cluster: id }
                if request.operation.snapshot().is_some() && world.is_ours(id) =>
            {
                request.consents.move_aside.insert(cluster.members[node].name.clone())
            }
            // The user looks at the data first.
            Reason::UnknownRevision(node) if world.is_superseded(self.file[node]) => {
                request.consents.move_aside.insert(cluster.members[node].name.clone())
            }
            Reason::UnknownRevision(node) if request.operation == Operation::Recover => {
                let running = world
                    .machine(self.file[node])
                    .filter(|node| world.machines[*node].is_running());
                let Some(node) = running else { return false };
                world.machines[node].unit = Unit::Stopped;
                true
            }
            Reason::OlderFile if !self.is_outdated && !self.reads_output => {
                !std::mem::replace(&mut request.consents.accept_older_file, true)
            }
            _ => false,
        }
    }

    /// Edits the version in the file as a refusal advises.
    pub(crate) fn follow_advice(&mut self, ended: RunOutcome) {
        let (RunOutcome::Blocked(reason) | RunOutcome::Refused(reason)) = ended else { return };
        match reason {
            Reason::IncompatibleVersion(cluster) => {
                self.release = self.release.clamp(release_of(cluster), release_of(cluster) + 1);
            }
            Reason::NeedsVersion { cluster: version, .. }
            | Reason::SnapshotVersion { snapshot: version, .. } => {
                self.release = release_of(version);
            }
            Reason::QuorumHasData => self.request.operation = Operation::Apply,
            Reason::CaChangePending => {
                (self.request.operation, self.replace) = (Operation::Apply, None);
            }
            _ => {}
        }
    }
}

fn describe(plan: &Plan) -> String {
    let changes = plan.changes.iter().map(|change| format!("{:?}{:?} ", change.kind, change.nodes));
    format!("{}left {:?}", changes.collect::<String>(), plan.blocker)
}
