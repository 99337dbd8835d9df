//! Predicts what `quorate plan` shows: the tasks of each node, and the cluster after them.
//!
//! The member table is drawn by [`crate::logic::run_view::table`].

mod files;
pub mod review;
mod typed;
mod wording;

use std::{
    collections::{BTreeMap, BTreeSet},
    fmt,
    sync::Arc,
};

pub use self::typed::TypedChange;
use crate::{
    cluster::{
        Cluster, Digest, EtcdVersion, Identity, Member, MemberName, Release,
        application::Application,
    },
    logic::{
        findings::{Finding, Findings},
        plan::{Change, ChangeKind, Plan, Round},
        reconcile::{self, Assessment, start_over::EarlierAttempt},
        record::{
            FileChange,
            change::{Cost, Difference, PlannedChange, Subject},
            release_note::ReleaseNote,
        },
        run_view::table::{member_table, predicted},
        script::{Step, Task, TaskPlan, task_name},
        steps::{
            ExistingCluster, NodeContext, NodeFiles, OperationKind, SurveyedNode,
            configure::client_address,
            install::{apt_cache, tarball},
            preflight, setup_tasks,
        },
        survey::{Facts, observation::KnownMember},
    },
};

/// The source of a plan's facts. Its display form completes a sentence that starts with "For".
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Basis {
    /// No node was surveyed. Each is assumed to be a fresh installation of this release.
    Assumed(Release),
    /// Every node was surveyed.
    Surveyed,
}

impl fmt::Display for Basis {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Assumed(release) => {
                write!(
                    f,
                    "new machines with {} (assumed; quorate did not connect to any)",
                    release.title()
                )
            }
            Self::Surveyed => f.write_str("the machines as they are now"),
        }
    }
}

/// A printable plan, with the tasks of each step on each node.
#[derive(Clone, Debug)]
pub struct PlanText<'a> {
    cluster: &'a Cluster,
    /// Names the cluster in a command, quoted for a shell.
    argument: String,
    basis: Basis,
    steps: Vec<(Step, Vec<(&'a Member, Task)>)>,
    moved_aside: Vec<String>,
    /// The nodes where apt's package cache is cleaned.
    cache_cleanup_nodes: Vec<&'a str>,
    /// The future members on which a release replaces the distribution's package.
    package_removal_nodes: Vec<&'a str>,
    /// Each machine's operating system and etcd version.
    machines: Vec<(&'a Member, String)>,
    files: Vec<FileChange>,
    /// The settings that a setup adds to those in the cluster file.
    defaults: BTreeMap<String, String>,
    /// The etcd version that the nodes will run. `None` if apt does not offer one yet.
    version: Option<EtcdVersion>,
    release_notes: Vec<ReleaseNote>,
    existing: Option<Arc<ExistingCluster>>,
    /// By member name, where a `client_address` is set or was removed.
    client_urls: BTreeMap<&'a str, String>,
    operation: OperationKind,
    used_for: Option<Application>,
    /// What the planner has decided. `None` if it has not seen the nodes.
    plan: Option<Plan>,
    /// `None` for a new cluster.
    changes: Option<Changes<'a>>,
}

/// The changes to an existing cluster, shown instead of the setup steps.
#[derive(Clone, Debug)]
struct Changes<'a> {
    plan: Plan,
    described: Vec<PlannedChange>,
    /// The tasks of each change, predicted from the current facts.
    tasks: Vec<Vec<(&'a Member, Task)>>,
    costs: Findings,
    deletions: BTreeSet<&'static str>,
}

/// A node's context, and its member with the longer lifetime of the cluster.
type PlannedNode<'a, 'n> = (&'a Member, NodeContext<'n>);

impl<'a> PlanText<'a> {
    /// Builds the plan for the members that have both files and facts.
    pub fn new(
        cluster: &'a Cluster,
        node_files: &BTreeMap<MemberName, NodeFiles>,
        surveys: &BTreeMap<MemberName, SurveyedNode>,
        basis: Basis,
    ) -> Self {
        let nodes: Vec<PlannedNode<'a, '_>> = cluster
            .members
            .iter()
            .filter_map(|member| {
                Some((member, node_context(cluster, member, node_files, surveys)?))
            })
            .collect();
        let contexts = || nodes.iter().map(|(_, node)| node);

        let cache_cleanup_nodes = nodes
            .iter()
            .filter(|(_, node)| apt_cache::cleaning_helps(node.facts))
            .map(|(member, _)| member.name.as_str())
            .collect();
        let package_removal_nodes = nodes
            .iter()
            .filter(|(_, node)| tarball::replaces_package(node))
            .map(|(member, _)| member.name.as_str())
            .collect();
        let machines =
            nodes.iter().map(|(member, node)| (*member, describe_machine(node.facts))).collect();
        let client_urls = nodes
            .iter()
            .filter_map(|(member, node)| Some((member.name.as_str(), changed_client_url(node)?)))
            .collect();
        let version = contexts().find_map(|node| {
            node.files.etcd.version.or(node.facts.installed).or(node.facts.offered)
        });
        let request = contexts().next().map(|node| &node.inputs.request);

        Self {
            cluster,
            argument: cluster.name.to_string(),
            basis,
            steps: Step::BOOTSTRAP.map(|step| (step, step_tasks(step, &nodes))).into(),
            moved_aside: contexts().flat_map(paths_moved_aside).collect(),
            cache_cleanup_nodes,
            package_removal_nodes,
            machines,
            files: contexts().flat_map(files::changes).collect(),
            defaults: contexts()
                .take(1)
                .flat_map(|node| node.inputs.etcd.defaults_in_force())
                .collect(),
            version,
            release_notes: reconcile::release_notes(cluster, surveys, &[]),
            existing: contexts().find_map(|node| node.inputs.existing.clone()),
            client_urls,
            operation: request.map_or(OperationKind::Apply, |request| request.operation.kind()),
            used_for: None,
            plan: None,
            changes: None,
        }
    }

    /// Makes the commands in the text name the cluster by `argument`, instead of by its name.
    #[must_use]
    pub fn for_cluster(self, argument: &str) -> Self {
        Self { argument: argument.to_owned(), ..self }
    }

    /// Adds the notes for the application that the cluster is for.
    #[must_use]
    pub fn used_for(self, used_for: Option<Application>) -> Self {
        Self { used_for, ..self }
    }

    /// Shows the planner's changes instead of the steps, unless the cluster is new.
    #[must_use]
    pub fn with_changes(
        mut self,
        node_files: &BTreeMap<MemberName, NodeFiles>,
        surveys: &BTreeMap<MemberName, SurveyedNode>,
        assessment: &Assessment,
        plan: Plan,
    ) -> Self {
        self.release_notes = reconcile::release_notes(self.cluster, surveys, &plan.changes);
        self.plan = Some(plan.clone());
        if let Some(attempt) = &assessment.attempt {
            return self.after_attempt(attempt);
        }

        let cluster = self.cluster;
        let replaces_cluster = plan.has(ChangeKind::Restore) || assessment.is_in_tls_move();
        if (self.existing.is_none() && !replaces_cluster) || plan.has(ChangeKind::SetUp) {
            return self;
        }

        let mut forecast = surveys.clone();
        let tasks = plan.changes.iter().map(|change| {
            let tasks = change_tasks(cluster, node_files, &forecast, assessment, change);
            forecast_release(cluster, change, &mut forecast);
            tasks
        });
        let described = reconcile::describe(cluster, surveys, &plan);
        let differences = described.iter().flat_map(|change| &change.differences);
        let changes = Changes {
            deletions: differences.filter_map(deletion).collect(),
            tasks: tasks.collect(),
            costs: reconcile::costs(cluster, assessment, &plan),
            described,
            plan,
        };
        Self { changes: Some(changes), ..self }
    }

    /// Adds the step that ends an earlier attempt, right after preflight.
    fn after_attempt(mut self, attempt: &EarlierAttempt) -> Self {
        let cluster = self.cluster;
        let mut stops = Vec::new();
        let mut moves = Vec::new();
        for part in &attempt.parts {
            let Some(member) = cluster.member(&part.name) else { continue };
            stops.push((member, part.teardown.stop()));
            moves.push((member, part.teardown.move_aside(cluster)));
            let paths = part.teardown.renamed().into_iter();
            self.moved_aside.extend(paths.map(|path| format!("{path} on {}", member.name)));
        }

        self.steps.insert(1, (Step::Reset, [stops, moves].concat()));
        self
    }

    /// The changes to an existing cluster, one line each.
    pub fn change_lines(&self) -> Vec<String> {
        self.changes
            .iter()
            .flat_map(|changes| &changes.described)
            .map(PlannedChange::exact)
            .collect()
    }

    /// The changes as data. Unlike [`Self::change_lines`], they include a setup.
    pub fn typed_changes(&self) -> Vec<TypedChange> {
        let all_nodes = (0..self.cluster.members.len()).collect();
        let assumed = [Change::for_nodes(ChangeKind::SetUp, all_nodes)];
        let changes = self.plan.as_ref().map_or(&assumed[..], |plan| &plan.changes);
        let described = |index| self.changes.as_ref()?.described.get::<usize>(index);
        let typed = |(index, change)| TypedChange::new(self.cluster, change, described(index));
        changes.iter().enumerate().map(typed).collect()
    }

    /// `None` if that is unknown: no node was surveyed, or the planner cannot begin.
    pub fn has_changes(&self) -> Option<bool> {
        let Plan { changes, blocker } = self.plan.as_ref()?;
        (!changes.is_empty() || blocker.is_none()).then_some(!changes.is_empty())
    }

    /// The consequences that the user accepts by running the plan.
    pub fn costs(&self) -> impl Iterator<Item = Finding> {
        let costs = self.changes.iter().flat_map(|changes| changes.costs.iter());
        costs.map(|cost| cost.clone().for_cluster(&self.argument).finding())
    }

    /// The notes on the etcd release, one line each.
    pub fn note_lines(&self) -> Vec<String> {
        self.release_notes.iter().map(ToString::to_string).collect()
    }

    /// The diff of each file on each node.
    pub fn files(&self) -> &[FileChange] {
        &self.files
    }

    /// The member table expected after the run.
    pub fn table(&self) -> String {
        let knows_learners = self.version.is_none_or(EtcdVersion::knows_learners);
        member_table(&self.members_after(), knows_learners)
    }

    fn members_after(&self) -> Vec<KnownMember> {
        let mut members = self.existing_members_after().unwrap_or_else(|| self.new_members());
        for member in &mut members {
            if let Some(url) = self.client_urls.get(member.name.as_str()) {
                member.client_urls = vec![url.clone()];
            }
        }
        members
    }

    fn existing_members_after(&self) -> Option<Vec<KnownMember>> {
        self.existing.as_ref()?.members_after(self.cluster, &self.changes.as_ref()?.plan)
    }

    fn new_members(&self) -> Vec<KnownMember> {
        let identity = Identity::predict(self.cluster);
        let members = self.cluster.members.iter();
        let members: Vec<_> = members
            .filter_map(|m| Some((m.name.clone(), m.address, *identity.members.get(&m.name)?)))
            .collect();
        predicted(&members)
    }

    /// The steps, each with the tasks of every node, as they are logged.
    pub fn steps(&self) -> Vec<(Step, Vec<(&MemberName, TaskPlan)>)> {
        let task_plans = |tasks: &[(&'a Member, Task)]| {
            tasks.iter().map(|(m, task)| (&m.name, task.plan())).collect()
        };
        self.steps.iter().map(|(step, tasks)| (*step, task_plans(tasks))).collect()
    }

    /// Each node's tasks: those of the changes, or else those of a setup.
    pub fn tasks_by_node(&self) -> BTreeMap<MemberName, Vec<Task>> {
        let tasks: Vec<_> = match &self.changes {
            Some(changes) => changes.tasks.iter().flatten().collect(),
            None => self.steps.iter().flat_map(|(_, tasks)| tasks).collect(),
        };
        let mut by_node = BTreeMap::<_, Vec<_>>::new();
        for (member, task) in tasks {
            by_node.entry(member.name.clone()).or_default().push(task.clone());
        }
        by_node
    }

    /// A short fingerprint of the plan's scripts, changes and machines, such as `7f3a-19c2`.
    pub fn number(&self) -> String {
        let mut parts = Vec::new();
        // The record only repeats the other tasks.
        let tasks = self.steps.iter().flat_map(|(_, tasks)| tasks);
        for (member, task) in tasks.filter(|(_, task)| task.id.name != task_name::APPLIED) {
            let undo = task.undo.as_ref().map_or_default(|undo| undo.text.clone());
            parts.extend([member.name.to_string(), task.id.to_string()]);
            parts.extend([task.probe.text.clone(), task.change.text.clone(), undo]);
        }
        for (member, description) in &self.machines {
            parts.extend([member.name.to_string(), description.clone()]);
        }
        parts.extend(self.moved_aside.iter().cloned());

        if let Some(changes) = &self.changes {
            parts.extend(reconcile::whoever_leads(&changes.plan, &changes.described));
        }

        // Length prefixes make the concatenation unambiguous.
        let input: String = parts.iter().map(|text| format!("{} {text}\n", text.len())).collect();
        let digest = Digest::of(input.as_bytes());
        let (first, second) = digest.short().split_at(4);
        format!("{first}-{second}")
    }
}

/// Returns `None` if the member has no files or no facts.
fn node_context<'a>(
    cluster: &'a Cluster,
    member: &'a Member,
    node_files: &'a BTreeMap<MemberName, NodeFiles>,
    surveys: &'a BTreeMap<MemberName, SurveyedNode>,
) -> Option<NodeContext<'a>> {
    let files = node_files.get(&member.name)?;
    let surveyed = surveys.get(&member.name)?;
    Some(NodeContext::new(cluster, member, files, surveyed))
}

/// The tasks of all nodes in one step of a setup.
fn step_tasks<'a>(step: Step, nodes: &[PlannedNode<'a, '_>]) -> Vec<(&'a Member, Task)> {
    let mut all = Vec::new();
    for (member, node) in nodes {
        let facts = &facts_before(node, step);
        let tasks = setup_tasks(step, &NodeContext { facts, ..*node });
        all.extend(tasks.into_iter().map(|task| (*member, task)));
    }
    all
}

/// The tasks of all nodes in all rounds of a change, predicted from the current facts.
fn change_tasks<'a>(
    cluster: &'a Cluster,
    node_files: &BTreeMap<MemberName, NodeFiles>,
    surveys: &BTreeMap<MemberName, SurveyedNode>,
    assessment: &Assessment,
    change: &Change,
) -> Vec<(&'a Member, Task)> {
    let mut all = Vec::new();
    for actions in change.kind.rounds() {
        let round = Round { change: change.clone(), actions, nodes: change.nodes.clone() };
        let assignments = reconcile::assignments(cluster, assessment, surveys, &round);

        for (name, assignment) in assignments.into_iter().flatten() {
            let Some(member) = cluster.member(&name) else { continue };
            let Some(node) = node_context(cluster, member, node_files, surveys) else { continue };
            for step in Step::BOOTSTRAP.into_iter().chain([Step::Members]) {
                let tasks = reconcile::assigned_tasks(step, &assignment, &node);
                all.extend(tasks.into_iter().map(|task| (member, task)));
            }
        }
    }
    all
}

/// Once a node has switched to a release, its next change removes the package instead of keeping it.
fn forecast_release(
    cluster: &Cluster,
    change: &Change,
    surveys: &mut BTreeMap<MemberName, SurveyedNode>,
) {
    let Some(version) = change.version.filter(|_| change.kind.switches()) else { return };
    for member in change.nodes.iter().filter_map(|index| cluster.members.get(*index)) {
        if let Some(node) = surveys.get_mut(&member.name) {
            node.facts.upstream = Some(version);
        }
    }
}

fn paths_moved_aside(node: &NodeContext<'_>) -> Vec<String> {
    let paths = preflight::conflicting_paths(node).into_iter();
    paths.map(|path| format!("{path} on {}", node.member.name)).collect()
}

/// The member's client URL, if a `client_address` is set or was removed.
fn changed_client_url(node: &NodeContext<'_>) -> Option<String> {
    match node.member.client_address {
        Some(address) => Some(address.client_url()),
        None if client_address::on_node(node.facts).is_some() => {
            Some(node.member.address.client_url())
        }
        None => None,
    }
}

const FORMER_KEYS: &str = "the private keys that quorate has installed on a machine that leaves";

/// What removing a difference deletes, rather than moves aside.
fn deletion(difference: &Difference) -> Option<&'static str> {
    match (&difference.subject, &difference.cost) {
        (_, Some(Cost::DeletesBackups(_))) => Some("the oldest backups, at the next scheduled one"),
        (Subject::Package, _) => Some("etcd's package"),
        (Subject::FormerMember, _) => Some(FORMER_KEYS),
        (Subject::Task { task }, _) if task_name::is_departure(&task.name) => Some(FORMER_KEYS),
        (Subject::Task { task }, _) if task.name == task_name::LEFTOVERS => {
            Some("what an interrupted run has left")
        }
        _ => None,
    }
}

/// Describes a machine only by facts that a run does not change, so a resumed plan still matches.
fn describe_machine(facts: &Facts) -> String {
    let etcd = match facts.installed.or(facts.offered) {
        Some(version) => format!("etcd {version}"),
        None if facts.obstacles.lacks_apt => "no apt".to_owned(),
        None => "no etcd in apt's lists yet".to_owned(),
    };
    format!("{}, {etcd}", facts.system())
}

/// Predicts a node's facts after all steps before `step`.
fn facts_before(node: &NodeContext<'_>, step: Step) -> Facts {
    let mut facts = node.facts.clone();
    let mut before = Step::BOOTSTRAP.into_iter().take_while(|s| *s < step);
    if before.any(|s| s == Step::Install) {
        if facts.data.is_none() && node.inputs.etcd.version.is_some() {
            facts.upstream = node.inputs.etcd.version;
            facts.installed = facts.upstream;
        }
        facts.installed = facts.installed.or(facts.offered);
        facts.lists_have_etcd = true;
        facts.dpkg_broken = false;
    }
    facts
}

/// Groups nodes by equal values, in order of first appearance.
fn group_nodes<'t, T>(
    items: impl Iterator<Item = (&'t MemberName, &'t T)>,
    same: impl Fn(&T, &T) -> bool,
) -> Vec<(&'t T, Vec<&'t str>)> {
    let mut groups: Vec<(&T, Vec<&str>)> = Vec::new();
    for (node, value) in items {
        match groups.iter_mut().find(|(first, _)| same(first, value)) {
            Some((_, nodes)) => nodes.push(node.as_str()),
            None => groups.push((value, vec![node.as_str()])),
        }
    }
    groups
}

#[cfg(test)]
mod tests {
    use std::path::PathBuf;

    use super::*;
    use crate::cluster::file::tests::lab;

    fn plan(cluster: &Cluster, customize: impl Fn(&Member, &mut Facts)) -> PlanText<'_> {
        let facts = |m: &Member| {
            let mut facts = Facts::assumed(Release::Bookworm);
            customize(m, &mut facts);
            (m.name.clone(), facts.into())
        };
        let material = |m: &Member| {
            (
                m.name.clone(),
                NodeFiles::placeholder(PathBuf::from("/lab/kubernetes-key.pem"), Arc::default()),
            )
        };
        let node_files = cluster.members.iter().map(material).collect();
        let basis = Basis::Assumed(Release::Bookworm);
        PlanText::new(cluster, &node_files, &cluster.members.iter().map(facts).collect(), basis)
    }

    #[test]
    fn a_plan_of_fresh_machines_reads_well() {
        let cluster = lab();
        let plan = plan(&cluster, |_, _| ());
        // The plan number changes with every script, so it is tested separately.
        let text = plan.text("(the table)", false).replace(&plan.number(), "7f3a-19c2");
        insta::assert_snapshot!(text);
    }

    #[test]
    fn only_a_plan_for_kubernetes_mentions_kubeadm() {
        let cluster = lab();
        for used_for in [None, Some(Application::Patroni), Some(Application::Kubernetes)] {
            let text = plan(&cluster, |_, _| ()).used_for(used_for).text("", false);
            assert_eq!(
                text.contains("kubeadm"),
                used_for == Some(Application::Kubernetes),
                "{text}"
            );
        }
    }

    #[test]
    fn the_number_changes_only_with_the_scripts() {
        let cluster = lab();
        let number = plan(&cluster, |_, _| ()).number();
        assert_eq!(number.len(), 9);
        assert_eq!(plan(&cluster, |_, f| f.ahead_ms = 900).number(), number);
        let mut other = lab();
        other.token = "another".parse().unwrap();
        assert_ne!(plan(&other, |_, _| ()).number(), number);
        assert_ne!(plan(&cluster, |_, f| f.offers_etcd = true).number(), number);
    }

    #[test]
    fn only_a_planner_that_can_begin_knows_whether_there_are_changes() {
        let cluster = lab();
        let restart = || vec![Change::for_nodes(ChangeKind::Restart, vec![0])];
        let blocker = Some(crate::logic::plan::Reason::NoQuorum);
        for (decided, expected) in [
            (None, None),
            (Some(Plan::default()), Some(false)),
            (Some(Plan { changes: Vec::new(), blocker }), None),
            (Some(Plan { changes: restart(), blocker: None }), Some(true)),
            (Some(Plan { changes: restart(), blocker }), Some(true)),
        ] {
            let text = PlanText { plan: decided, ..plan(&cluster, |_, _| ()) };
            assert_eq!(text.has_changes(), expected, "{:?}", text.plan);
        }
    }

    #[test]
    fn node_specific_tasks_name_their_node() {
        let cluster = lab();
        let break_third = |m: &Member, f: &mut Facts| {
            if m.name.as_str() == "icc-etcd-3" {
                f.dpkg_broken = true;
                f.data = Some(crate::logic::survey::facts::Data::Unknown);
                f.files.insert("/etc/etcd/ca.pem".to_owned(), "other".to_owned());
            }
        };
        let text = plan(&cluster, break_third).text("", false);
        assert!(text.contains("Finish the interrupted installation (icc-etcd-3 only)\n"), "{text}");
        assert!(text.contains("Create /etc/etcd\n"), "{text}");
        let aside = "Moved aside: /var/lib/etcd on icc-etcd-3, /etc/etcd/ca.pem on icc-etcd-3;";
        assert!(text.contains(aside), "{text}");
    }

    #[test]
    fn scripts_are_shown_in_full() {
        let cluster = lab();
        let plan = plan(&cluster, |_, _| ());
        let text = plan.text("", true);
        for (_, task) in plan.steps.iter().flat_map(|(_, tasks)| tasks) {
            for line in task.probe.text.lines().chain(task.change.text.lines()) {
                assert!(text.contains(line), "{line:?} is not in {text}");
            }
        }
        assert!(text.contains("<kubernetes-key.pem: 0 bytes, sha256 "));
    }
}
