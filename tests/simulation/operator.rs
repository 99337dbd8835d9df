//! A user with a cluster file, who runs `quorate up`. The product makes every decision of that run.

use std::collections::BTreeMap;

use quorate::{
    cluster::{Cluster, Digest, MemberName},
    plan::{Action, ChangeKind, Decision, Plan, Reason, Reconciler, Round, Rules},
    reconcile::{Assessment, Inputs, KnownCluster, assignments},
    steps::{Assignment, Operation, Request, SurveyedNode},
};

use super::{
    actions::RoundRunner,
    checks::{check_still_serving, check_unplanned, serving_voters},
    events::time_out,
    members::Members,
    names::{self, member_name, members_of, release_of},
    restore,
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
    /// The place of the wanted release in [`names::RELEASES`].
    pub(crate) release: usize,
    /// `cluster.lock`.
    pub(crate) known: Option<KnownCluster>,
    /// `cluster.lock` in the model's terms.
    pub(crate) lock: Option<ModelLock>,
    /// The member for `quorate replace`.
    pub(crate) replace: Option<u32>,
    pub(crate) request: Request,
    pub(crate) rules: Rules,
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
            release: 2,
            known: None,
            lock: None,
            replace: None,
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

    pub(crate) fn digest(&self) -> Digest {
        let content = (self.urls(), self.settings_version, self.certificate, self.release);
        Digest::of(format!("{content:?}").as_bytes())
    }

    pub(crate) fn up(&mut self, world: &mut World, crash: Crash) -> RunOutcome {
        let replace = self.replace.map(|id| member_name(id).parse().unwrap());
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
        let ended = self.run(world).unwrap_or_else(|ended| ended);
        world.timeout = None;
        world.settle();
        if ended != RunOutcome::Crashed {
            check_still_serving(world, &served);
        }
        self.lock =
            self.known.as_ref().map(|known| ModelLock { members: members_of(&known.members) });
        ended
    }

    /// Calls the product in the same order as `engine/coordinator/reconcile.rs`.
    fn run(&mut self, world: &mut World) -> Result<RunOutcome, RunOutcome> {
        let cluster = &names::cluster(&self.file);
        let (mut view, plan) = self.review(world, cluster);
        if let Some(reason) = plan.refusal() {
            return Err(RunOutcome::Refused(reason));
        }
        if plan.has(ChangeKind::Restore) {
            restore::check_start(world, self);
        }
        if plan.has(ChangeKind::SetUp) {
            return self.set_up(world, cluster, &view, &plan);
        }
        let mut reconciler = Reconciler::new(&plan);
        let mut patient = true;
        for _ in 0..MAX_ROUNDS {
            self.store_lock(&mut view);
            match reconciler.decide(view.assessment.situation()) {
                Decision::Run(round) => {
                    let assignments = assignments(cluster, &view.assessment, &view.surveys, &round);
                    let assignments = &assignments.ok_or(RunOutcome::Blocked(Reason::NoQuorum))?;
                    let done =
                        RoundRunner { operator: self, view: &view, round: &round, assignments }
                            .run(world);
                    if let Err(RunOutcome::Failed(_)) = done {
                        self.store_lock(&mut self.assess(world, cluster));
                    }
                    done?;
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
                    if is_beyond || plan.blocker.is_none() {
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
        plan: &Plan,
    ) -> Result<RunOutcome, RunOutcome> {
        let (change, actions) = (&plan.changes[0], ChangeKind::SetUp.rounds()[0]);
        let round = &Round { change: change.clone(), actions, nodes: change.nodes.clone() };
        let stage = |name: &MemberName| (name.clone(), Assignment::new(change, actions.to_vec()));
        let assignments = &view.surveys.keys().map(stage).collect();
        RoundRunner { operator: self, view, round, assignments }.run(world)?;
        self.store_lock(&mut self.assess(world, cluster));
        let is_verified = self.known.is_some() && serving_voters(world).len() == self.file.len();
        if is_verified { Ok(RunOutcome::NoChanges) } else { Err(RunOutcome::Failed(Action::Start)) }
    }

    fn assess(&self, world: &mut World, cluster: &Cluster) -> View {
        world.settle();
        let mut surveys = self.survey(world, cluster);
        let (known, digest) = (self.known.as_ref(), &self.digest());
        let (request, rules, now_unix) = (&self.request, self.rules, world.now_unix);
        let inputs = Inputs { cluster, request, known, digest, rules, now_unix };
        View { assessment: Assessment::new(inputs, &mut surveys), surveys }
    }

    fn store_lock(&mut self, view: &mut View) {
        self.known = view.assessment.known.take().or(self.known.take());
    }

    /// Plans, and adds the options that quorate suggests.
    fn review(&mut self, world: &mut World, cluster: &Cluster) -> (View, Plan) {
        loop {
            let view = self.assess(world, cluster);
            if self.agree_to_removals(&view) {
                continue;
            }
            let plan = view.assessment.plan();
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
            Reason::OlderFile if !self.is_outdated => {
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
            _ => {}
        }
    }
}

fn describe(plan: &Plan) -> String {
    let changes = plan.changes.iter().map(|change| format!("{:?}{:?} ", change.kind, change.nodes));
    format!("{}left {:?}", changes.collect::<String>(), plan.blocker)
}
