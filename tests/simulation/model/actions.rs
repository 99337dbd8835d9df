//! Models the effect of each action's scripts on a machine, including their guards.

use std::collections::BTreeMap;

use quorate::{
    cluster::MemberName,
    logic::{
        plan::{Action, CaStage, ChangeKind, Round, Rule},
        steps::Assignment,
    },
};

use super::{
    checks::{
        check_add, check_join, check_move_aside, check_quorum, check_remove, check_restart,
        check_start, check_upgrade, healthy,
    },
    defragment,
    events::{boot, fail_member},
    features, firewall, foreign,
    names::{PLACEHOLDERS, cluster_id, host, members_of, release_of},
    operator::{Operator, RunOutcome, View},
    restore, start_over, tls_move,
    world::{Address, Files, MachineIndex, Owner, Settings, Unit, World},
};

/// A round, as the product has divided it among the nodes.
pub(crate) struct RoundRunner<'a> {
    pub(crate) operator: &'a Operator,
    pub(crate) view: &'a View,
    pub(crate) round: &'a Round,
    pub(crate) assignments: &'a BTreeMap<MemberName, Assignment>,
    /// Whether the product honors a stop between two actions of this round.
    pub(crate) can_stop: bool,
}

impl RoundRunner<'_> {
    pub(crate) fn run(&self, world: &mut World) -> Result<(), RunOutcome> {
        let part = |address: &Address| {
            Some((world.machine(*address)?, self.assignments.get(&host(*address).member.name)?))
        };
        let mut parts: Vec<_> = self.operator.file.iter().filter_map(part).collect();
        let Round { change, actions, nodes } = self.round;
        world.record(|| {
            let (kind, last) = (change.kind, actions[actions.len() - 1]);
            format!("  {kind:?}{nodes:?} up to {last:?}, {:?}", change.ca_stage)
        });
        // The planner must be right by itself. The guard in the script is for what happens later.
        if actions.iter().copied().any(interrupts) {
            for (node, _) in &parts {
                check_restart(world, *node);
            }
        }
        let mut result = Ok(());
        for action in *actions {
            if interrupts(*action) {
                fail_member(world, 20);
            }
            // The step Start begins only once all nodes have finished the one before it.
            if *action == Action::StartNewMember && result.is_err() {
                return result;
            }
            for (node, assignment) in parts.clone() {
                if assignment.actions.contains(action)
                    && !self.run_checked(world, *action, node, assignment)?
                {
                    parts.retain(|(other, _)| *other != node);
                    result = Err(RunOutcome::Failed(*action));
                }
            }
        }
        for (node, assignment) in parts {
            if assignment.actions.contains(&Action::StartNewMember)
                && !tls_move::serves(world, node)
            {
                result = Err(RunOutcome::Failed(Action::StartNewMember));
            } else if assignment.actions.contains(&Action::Start)
                && !self.wait_until_ready(world, node)
            {
                result = Err(RunOutcome::Failed(Action::Start));
            } else {
                self.record_file(world, node, assignment);
            }
        }
        fail_member(world, 30);
        result
    }

    fn record_file(&self, world: &mut World, node: MachineIndex, assignment: &Assignment) {
        let Some(file) = &assignment.file else { return };
        let machine = &mut world.machines[node];
        (machine.applied, machine.file) = (Some(world.file_versions.len()), self.operator.serial);
        world.file_versions.push((file.clone(), assignment.replaced.clone()));
    }

    /// Runs an action while a client writes. False if it fails.
    fn run_checked(
        &self,
        world: &mut World,
        action: Action,
        node: MachineIndex,
        assignment: &Assignment,
    ) -> Result<bool, RunOutcome> {
        if self.can_stop && world.stop == Some(0) {
            return Err(RunOutcome::Stopped);
        }
        world.stop = world.stop.map(|actions| actions.saturating_sub(1));
        if action == Action::ScheduleBackups {
            world.machines[node].keep = self.operator.keep;
        }
        if matches!(
            action,
            Action::SetPermissions
                | Action::CreateDataDir
                | Action::ConfigureEtcdctl
                | Action::Download
                | Action::InstallTools
                | Action::ScheduleBackups
                | Action::RemoveLeftovers
        ) {
            return Ok(true);
        }
        // The operator has agreed to the outage.
        let may_stop_all = assignment.kind.moves_to_tls();
        let before = (affects_etcd(action) || may_stop_all)
            .then(|| (world.lost, world.leader().is_some() && !may_stop_all));
        let done = self.apply(world, action, node, assignment);
        features::follow(world, self.operator, action, node, assignment);
        if let Some((lost, served)) = before {
            self.operator.check_writes(world, lost);
            if served {
                check_quorum(world);
            }
            if world.random.one_in(3) {
                world.write();
            }
        }
        if world.failure.is_some() || world.crash == Some(0) {
            return Err(RunOutcome::Crashed);
        }
        world.crash = world.crash.map(|actions| actions - 1);
        Ok(done)
    }

    fn apply(
        &self,
        world: &mut World,
        action: Action,
        node: MachineIndex,
        assignment: &Assignment,
    ) -> bool {
        let (operator, expired) = (self.operator, world.is_expired(node));
        let machine = &mut world.machines[node];
        match action {
            // The running etcd has its files elsewhere.
            Action::WriteCaFiles | Action::WriteCertificates if assignment.kind.takes_over() => {}
            _ if assignment.kind.moves_to_tls() && action != Action::Rehearse => {
                self.record_file(world, node, assignment);
                return tls_move::apply(world, operator, action, node);
            }
            Action::WriteCertificates if assignment.kind == ChangeKind::RenewInPlace => {
                foreign::renew(world, operator, node);
            }
            Action::RollBack => {
                if let Some(files) = machine.replaced.take_if(|_| machine.unit == Unit::Failed) {
                    machine.swap_files(files);
                }
            }
            Action::WriteCaFiles | Action::WriteCertificates
                if assignment.ca_stage == CaStage::Keep => {}
            Action::WriteCaFiles => machine.trusted_cas = self.authorities(assignment),
            Action::WriteCertificates => {
                if assignment.ca_stage != CaStage::AcceptBoth || expired || machine.disk.is_none() {
                    (machine.certificate, machine.signed_by) = (operator.certificate, operator.ca);
                }
            }
            Action::Install => {
                machine.release =
                    assignment.version.map(release_of).or(world.package).unwrap_or(machine.release);
                (machine.installed, machine.owner) = (true, Owner::Quorate);
            }
            Action::StopAttempt => start_over::stop(world, node),
            Action::MoveAttemptAside => start_over::move_aside(world, operator, node),
            Action::MoveAside => move_aside(world, node),
            Action::Rehearse => {
                let is_due = assignment.kind.stages_files()
                    || machine.settings_version != operator.settings_version;
                return !(is_due
                    && world.rehearsal_detects_errors
                    && World::is_invalid(operator.settings_version));
            }
            Action::WriteBootstrapSettings
            | Action::WriteJoinSettings
            | Action::WriteMemberSettings => {
                self.write_settings(world, node);
            }
            Action::AddFirewallRules | Action::RemoveFirewallRules => {
                firewall::apply(world, operator, self.view, action, node);
            }
            Action::MarkJoined => self.mark_joined(world, node),
            Action::Start => return self.start(world, node, assignment),
            Action::SaveSnapshot => return machine.is_active() && !machine.hangs,
            Action::StageRestore => {
                machine.staged = assignment.restore.as_ref().map(|new| new.cluster);
            }
            Action::ReplaceData => return restore::replace_data(world, operator, node, assignment),
            Action::FinishRestore => restore::finish(world, node, assignment),
            Action::Defragment => {
                return others_answer(world, node) && defragment::run(world, node, &operator.file);
            }
            Action::StartAlone if assignment.recovers_damaged_data => {
                restore::recover_damaged_data(world, node, assignment);
                return world.machines[node].is_running();
            }
            Action::StartAlone => {
                world.start(node);
                if world.machines[node].is_running() && world.machines[node].leader.is_none() {
                    restore::continue_alone(world, node, assignment);
                }
                return world.machines[node].is_running();
            }
            Action::Switch => return self.switch(world, node, assignment),
            Action::Enable => (machine.enabled, machine.replaced) = (true, None),
            Action::AddSecondAddress => {
                let old = if machine.is_running() {
                    machine.running_address
                } else {
                    machine.listen_address
                };
                if world.machine(old).is_some() {
                    return false;
                }
                world.machines[node].second_address = Some(old);
            }
            _ => return self.request(world, action) == Some(true),
        }
        true
    }

    fn request(&self, world: &mut World, action: Action) -> Option<bool> {
        let change = &self.round.change;
        let address = change.nodes.first().map(|node| self.operator.file[*node]);
        let id = change.about.and_then(|id| u32::try_from(id.0).ok());
        Some(match action {
            Action::Disarm => world.exceeded_quota.take().is_some(),
            Action::Compact => {
                world.compacted |= world.leader().is_some();
                world.compacted
            }
            Action::Remove => {
                check_remove(world, id?, self.operator);
                world.remove(id?).is_ok()
            }
            Action::AddLearner | Action::AddVoter => {
                check_add(world, action == Action::AddVoter);
                world.add(address?, action == Action::AddLearner).is_ok()
            }
            Action::Promote => {
                check_add(world, true);
                world.promote(world.log(world.machine(address?)?)?.member).is_ok()
            }
            Action::UpdateAddress => update(world, id?, address?),
            Action::UpdateToPlaceholder => {
                let id = id?;
                PLACEHOLDERS.into_iter().any(|free| update(world, id, free))
            }
            _ => unreachable!("the model lacks {action:?}"),
        })
    }

    /// As bits. The survey gives each CA as its number.
    fn authorities(&self, assignment: &Assignment) -> u8 {
        assignment.old_cas.bytes().fold(self.operator.cas(), |all, ca| all | 1 << (ca - b'0'))
    }

    fn write_settings(&self, world: &mut World, node: MachineIndex) {
        let existing = self.view.assessment.existing.as_ref();
        let ours =
            existing.map_or(self.view.assessment.observed.bootstrap_id, |existing| existing.id);
        let is_other = world.log(node).is_some_and(|log| cluster_id(log.cluster) != ours);
        if is_other && self.round.change.kind == ChangeKind::SetUp {
            move_aside(world, node);
        }
        let machine = &mut world.machines[node];
        (machine.listen_address, machine.settings_version) =
            (machine.address, self.operator.settings_version);
        if machine.disk.is_some() {
            return self.mark_joined(world, node);
        }
        (machine.converged, machine.data_dir) = (false, self.operator.data_dir);
        machine.settings = match existing.and_then(|existing| existing.members.as_ref()) {
            Some(members) => Settings::Join(members_of(members).urls()),
            None => Settings::New(self.operator.urls()),
        };
    }

    fn mark_joined(&self, world: &mut World, node: MachineIndex) {
        if self.operator.rules.has(Rule::JoinedNamesOnlyItself) {
            world.machines[node].settings = Settings::Joined;
        }
    }

    fn start(&self, world: &mut World, node: MachineIndex, assignment: &Assignment) -> bool {
        let machine = world.machines[node];
        if !machine.runs_as(self.operator.settings_version, machine.listen_address) {
            let is_guarded =
                !matches!(assignment.kind, ChangeKind::StartQuorum | ChangeKind::BringBackAddress);
            if is_guarded && machine.is_active() && !others_answer(world, node) {
                return false;
            }
            check_join(world, node);
            check_start(world, node);
            world.restart(node);
        }
        world.machines[node].enabled = true;
        world.machines[node].is_running()
    }

    fn wait_until_ready(&self, world: &mut World, node: MachineIndex) -> bool {
        let machine = &mut world.machines[node];
        if !machine.is_active() {
            return false;
        }
        (machine.converged, machine.replaced) = (true, None);
        self.mark_joined(world, node);
        true
    }

    /// `restart_member.sh`, which runs to its end even if quorate is killed.
    fn switch(&self, world: &mut World, node: MachineIndex, assignment: &Assignment) -> bool {
        if !others_answer(world, node) {
            return false;
        }
        check_restart(world, node);
        let machine = &mut world.machines[node];
        let can_roll_back = !machine.is_running() || machine.is_listening();
        let old = machine.swap_files(Files {
            settings_version: self.operator.settings_version,
            listen_address: machine.address,
            trusted_cas: match assignment.ca_stage {
                CaStage::Keep => machine.trusted_cas,
                _ => self.authorities(assignment),
            },
            release: assignment
                .version
                .map(release_of)
                .or(world.package)
                .unwrap_or(machine.release),
        });
        (machine.replaced, machine.unit) = (Some(old), Unit::Stopped);
        let before = *machine;
        if assignment.kind == ChangeKind::TakeOver {
            foreign::adopt(machine, self.operator);
        }
        self.mark_joined(world, node);
        world.settle();
        check_upgrade(world, node);
        if !world.faults_disabled && world.random.one_in(60) {
            world.disturb(|| format!("machine {node} reboots during its switch"));
            boot(world, node);
            return false;
        }
        if !world.faults_disabled && world.random.one_in(30) {
            world.record(|| "  etcd rejects the change with its real data".to_owned());
            world.machines[node].unit = Unit::Failed;
        } else {
            world.restart(node);
        }
        let serves = world.machines[node].is_running() && world.machines[node].leader.is_some();
        if !serves && can_roll_back {
            world.machines[node].swap_files(old);
            if assignment.kind == ChangeKind::TakeOver {
                foreign::disown(&mut world.machines[node], &before);
            }
            world.restart(node);
        }
        if serves && assignment.kind == ChangeKind::MoveData {
            world.machines[node].data_dir = self.operator.data_dir;
        }
        world.machines[node].replaced.take_if(|_| serves || can_roll_back);
        serves
    }
}

/// Whether a serving member stops answering for a moment.
fn interrupts(action: Action) -> bool {
    matches!(action, Action::Switch | Action::Defragment)
}

fn affects_etcd(action: Action) -> bool {
    use Action::{AddSecondAddress, MoveAside, Start, StartAlone, Switch, WriteCertificates};
    action.is_request()
        || matches!(
            action,
            AddSecondAddress | WriteCertificates | MoveAside | Start | StartAlone | Switch
        )
}

fn move_aside(world: &mut World, node: MachineIndex) {
    if world.log(node).is_some() {
        check_move_aside(world, node);
        (world.machines[node].disk, world.machines[node].unit) = (None, Unit::Stopped);
    }
}

/// The guard before a restart: a quorum of other voters answers, or with one or two members, all others.
fn others_answer(world: &World, node: MachineIndex) -> bool {
    let Some((healthy, log)) = healthy(world) else { return false };
    let member_id = world.log(node).map(|log| log.member);
    let silent =
        log.members.voters().filter(|m| Some(m.id) != member_id && !healthy.contains(&m.id));
    silent.count() <= log.members.voters().count().saturating_sub(log.members.quorum() + 1)
}

/// Unless etcd listens at the new address, the script requires a quorum without the member.
fn update(world: &mut World, id: u32, address: Address) -> bool {
    let Some((healthy, log)) = healthy(world) else { return false };
    if log.members.get(id).is_some_and(|member| member.address == address) {
        return true;
    }
    let is_safe = log.members.voters().count() <= 2
        || world.listener(address).is_some()
        || healthy.iter().filter(|other| **other != id).count() >= log.members.quorum();
    is_safe && world.update(id, address).is_ok()
}
