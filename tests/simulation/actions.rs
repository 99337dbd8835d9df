//! Models the effect of each action's scripts on a machine, including their guards.

use std::collections::BTreeMap;

use quorate::{
    cluster::MemberName,
    plan::{Action, Authority, Kind, Round, Rule},
    steps::reconcile::Stage,
};

use super::{
    checks::{
        check_add, check_aside, check_join, check_quorum, check_remove, check_restart, check_start,
        check_upgrade, healthy,
    },
    events::{boot, fail_member},
    names::{PLACEHOLDERS, cluster_id, host, members_of, release_of},
    operator::{Ended, Operator, View},
    world::{Address, At, Files, Settings, Unit, World},
};

/// A round, as the product has divided it among the nodes.
pub(crate) struct Work<'a> {
    pub(crate) operator: &'a Operator,
    pub(crate) view: &'a View,
    pub(crate) round: &'a Round,
    pub(crate) stages: &'a BTreeMap<MemberName, Stage>,
}

impl Work<'_> {
    pub(crate) fn run(&self, world: &mut World) -> Result<(), Ended> {
        let part = |address: &Address| {
            Some((world.machine(*address)?, self.stages.get(&host(*address).member.name)?))
        };
        let mut parts: Vec<_> = self.operator.file.iter().filter_map(part).collect();
        let Round { change, actions, nodes } = self.round;
        world.tell(|| {
            let (kind, last) = (change.kind, actions[actions.len() - 1]);
            format!("  {kind:?}{nodes:?} up to {last:?}, {:?}", change.authority)
        });
        // The planner must be right by itself. The guard in the script is for what happens later.
        if actions.contains(&Action::Switch) {
            for (node, _) in &parts {
                check_restart(world, *node);
            }
        }
        let mut result = Ok(());
        for action in *actions {
            if *action == Action::Switch {
                fail_member(world, 20);
            }
            for (node, stage) in parts.clone() {
                if stage.actions.contains(action) && !self.checked(world, *action, node, stage)? {
                    parts.retain(|(other, _)| *other != node);
                    result = Err(Ended::Failed(*action));
                }
            }
        }
        for (node, stage) in parts {
            if stage.actions.contains(&Action::Start) && !self.wait_until_ready(world, node) {
                result = Err(Ended::Failed(Action::Start));
            } else if let Some(file) = &stage.file {
                let machine = &mut world.machines[node];
                (machine.applied, machine.file) = (Some(world.notes.len()), self.operator.serial);
                world.notes.push(file.clone());
            }
        }
        fail_member(world, 30);
        result
    }

    /// Runs an action while a client writes. False if it fails.
    fn checked(
        &self,
        world: &mut World,
        action: Action,
        node: At,
        stage: &Stage,
    ) -> Result<bool, Ended> {
        if matches!(action, Action::Permissions | Action::Etcdctl | Action::Download) {
            return Ok(true);
        }
        let before = affects_etcd(action).then(|| (world.lost, world.leader().is_some()));
        let done = self.apply(world, action, node, stage);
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
            return Err(Ended::Crashed);
        }
        world.crash = world.crash.map(|actions| actions - 1);
        Ok(done)
    }

    fn apply(&self, world: &mut World, action: Action, node: At, stage: &Stage) -> bool {
        let (operator, expired) = (self.operator, world.is_expired(node));
        let machine = &mut world.machines[node];
        match action {
            Action::RollBack => {
                if let Some(files) = machine.replaced.take_if(|_| machine.unit == Unit::Failed) {
                    machine.put(files);
                }
            }
            Action::Authorities => machine.accepts = self.authorities(stage),
            Action::Certificates => {
                if stage.authority != Authority::AcceptBoth || expired || machine.disk.is_none() {
                    (machine.certificate, machine.signed_by) =
                        (operator.certificate, operator.authority);
                }
            }
            Action::Install => {
                machine.release = stage.version.map_or(machine.release, release_of);
                machine.installed = true;
            }
            Action::MoveAside => move_aside(world, node),
            Action::Rehearse => {
                let is_due = stage.kind.switches() || machine.setup != operator.setup;
                return !(is_due && world.rehearsal_notices && World::is_wrong(operator.setup));
            }
            Action::SettingsOfNewCluster | Action::SettingsToJoin | Action::SettingsOfMember => {
                self.write_settings(world, node);
            }
            Action::MarkJoined => self.mark_joined(world, node),
            Action::Start => return self.start(world, node, stage),
            Action::StartAlone => {
                world.start(node);
                if world.machines[node].runs() && world.machines[node].leader.is_none() {
                    world.start_alone(node);
                }
                return world.machines[node].runs();
            }
            Action::Switch => return self.switch(world, node, stage),
            Action::Enable => (machine.enabled, machine.replaced) = (true, None),
            Action::AddSecondAddress => {
                let old = if machine.runs() { machine.runs_at } else { machine.listens };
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
            Action::Disarm => world.full_with.take().is_some(),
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
    fn authorities(&self, stage: &Stage) -> u8 {
        stage.old_cas.bytes().fold(1 << self.operator.authority, |all, ca| all | 1 << (ca - b'0'))
    }

    fn write_settings(&self, world: &mut World, node: At) {
        let existing = self.view.assessment.existing.as_ref();
        let ours =
            existing.map_or(self.view.assessment.observed.calculated, |existing| existing.id);
        let is_other = world.log(node).is_some_and(|log| cluster_id(log.cluster) != ours);
        if is_other && self.round.change.kind == Kind::SetUp {
            move_aside(world, node);
        }
        let machine = &mut world.machines[node];
        (machine.listens, machine.setup) = (machine.address, self.operator.setup);
        if machine.disk.is_some() {
            return self.mark_joined(world, node);
        }
        machine.vouched = false;
        machine.settings = match existing.and_then(|existing| existing.members.as_ref()) {
            Some(members) => Settings::Join(members_of(members).urls()),
            None => Settings::New(self.operator.urls()),
        };
    }

    fn mark_joined(&self, world: &mut World, node: At) {
        if self.operator.rules.has(Rule::JoinedNamesOnlyItself) {
            world.machines[node].settings = Settings::Joined;
        }
    }

    fn start(&self, world: &mut World, node: At, stage: &Stage) -> bool {
        let machine = world.machines[node];
        if !machine.runs_as(self.operator.setup, machine.listens) {
            let is_guarded = !matches!(stage.kind, Kind::StartQuorum | Kind::BringBackAddress);
            if is_guarded && machine.is_active() && !others_answer(world, node) {
                return false;
            }
            check_join(world, node);
            check_start(world, node);
            world.restart(node);
        }
        world.machines[node].enabled = true;
        world.machines[node].runs()
    }

    fn wait_until_ready(&self, world: &mut World, node: At) -> bool {
        let machine = &mut world.machines[node];
        if !machine.is_active() {
            return false;
        }
        (machine.vouched, machine.replaced) = (true, None);
        self.mark_joined(world, node);
        true
    }

    /// `restart_member.sh`, which runs to its end even if quorate is killed.
    fn switch(&self, world: &mut World, node: At, stage: &Stage) -> bool {
        if !others_answer(world, node) {
            return false;
        }
        check_restart(world, node);
        let machine = &mut world.machines[node];
        let can_roll_back = !machine.runs() || machine.is_listening();
        let old = machine.put(Files {
            setup: self.operator.setup,
            listens: machine.address,
            accepts: self.authorities(stage),
            release: stage.version.map_or(machine.release, release_of),
        });
        (machine.replaced, machine.unit) = (Some(old), Unit::Stopped);
        self.mark_joined(world, node);
        world.settle();
        check_upgrade(world, node);
        if !world.calm && world.random.one_in(60) {
            world.disturb(|| format!("machine {node} reboots during its switch"));
            boot(world, node);
            return false;
        }
        if !world.calm && world.random.one_in(30) {
            world.tell(|| "  etcd rejects the change with its real data".to_owned());
            world.machines[node].unit = Unit::Failed;
        } else {
            world.restart(node);
        }
        let serves = world.machines[node].runs() && world.machines[node].leader.is_some();
        if !serves && can_roll_back {
            world.machines[node].put(old);
            world.restart(node);
        }
        world.machines[node].replaced.take_if(|_| serves || can_roll_back);
        serves
    }
}

fn affects_etcd(action: Action) -> bool {
    use Action::{AddSecondAddress, Certificates, MoveAside, Start, StartAlone, Switch};
    action.is_request()
        || matches!(
            action,
            AddSecondAddress | Certificates | MoveAside | Start | StartAlone | Switch
        )
}

fn move_aside(world: &mut World, node: At) {
    if world.log(node).is_some() {
        check_aside(world, node);
        (world.machines[node].disk, world.machines[node].unit) = (None, Unit::Stopped);
    }
}

/// The guard before a restart: a quorum of other voters answers, or with one or two members, all others.
fn others_answer(world: &World, node: At) -> bool {
    let Some((healthy, log)) = healthy(world) else { return false };
    let own = world.log(node).map(|log| log.member);
    let silent = log.members.voters().filter(|m| Some(m.id) != own && !healthy.contains(&m.id));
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
