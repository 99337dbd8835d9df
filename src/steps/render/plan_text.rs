//! `quorate plan`: what would be done where, for a person to read and sign.
//!
//! Pure: tasks in, a text out. What comes out of it all, the table, is drawn by its own module.

mod files;
pub mod review;

use std::{collections::BTreeMap, fmt, sync::Arc};

use crate::{
    cluster::{Cluster, Digest, EtcdVersion, Identity, Member, MemberName, Release, kubeadm},
    event::{
        FileChange, Finding, Step, TaskPlan,
        table::{member_table, predicted},
    },
    plan::{Kind, Plan, Round},
    steps::{
        Facts, Material, NodeContext, Script, Task,
        install::apt_cache,
        preflight, reconcile,
        reconcile::{Assessment, Existing},
        tasks,
    },
};

/// What a plan is based on. Reads on from "For ".
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Basis {
    /// No machine was asked: each is taken for a fresh one of that release.
    Assumed(Release),
    /// Every machine was asked.
    Asked,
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
            Self::Asked => f.write_str("the machines as they are now"),
        }
    }
}

/// A plan: for each step, what is to be done on each node.
#[derive(Clone, Debug)]
pub struct PlanText<'a> {
    cluster: &'a Cluster,
    basis: Basis,
    steps: Vec<(Step, Vec<(&'a Member, Task)>)>,
    aside: Vec<String>,
    /// The nodes where apt's package cache is cleaned.
    cleaned: Vec<&'a str>,
    /// What each machine is, apart from what we make of it: a clause.
    machines: Vec<(&'a Member, String)>,
    files: Vec<FileChange>,
    /// The etcd that the nodes will run; `None` where apt has not said yet.
    version: Option<EtcdVersion>,
    existing: Option<Arc<Existing>>,
    /// `None` for a new cluster.
    changes: Option<Changes<'a>>,
}

/// What happens to an existing cluster, instead of the steps.
#[derive(Clone, Debug)]
struct Changes<'a> {
    plan: Plan,
    lines: Vec<String>,
    /// The tasks of each change, as far as the current facts tell.
    tasks: Vec<Vec<(&'a Member, Task)>>,
    costs: Vec<Finding>,
}

impl<'a> PlanText<'a> {
    /// The plan for the members that have material and facts.
    #[must_use]
    pub fn new(
        cluster: &'a Cluster,
        materials: &BTreeMap<MemberName, Material>,
        facts: &BTreeMap<MemberName, Facts>,
        basis: Basis,
    ) -> Self {
        let nodes: Vec<_> = cluster
            .members
            .iter()
            .filter_map(|member| {
                let (files, facts) = (materials.get(&member.name)?, facts.get(&member.name)?);
                Some((member, NodeContext { cluster, member, files, facts }))
            })
            .collect();
        let of = |step: Step| {
            let each = nodes.iter().flat_map(|&(member, node)| {
                let facts = &at_entry(node.facts, step);
                let tasks = tasks(step, &NodeContext { facts, ..node });
                tasks.into_iter().map(move |task| (member, task))
            });
            (step, each.collect())
        };
        let aside = nodes.iter().flat_map(|(member, node)| {
            let paths = preflight::in_the_way(node).into_iter();
            paths.map(|path| format!("{path} on {}", member.name))
        });
        let aside = aside.collect();
        let cleaned = nodes.iter().filter(|(_, node)| apt_cache::cleaning_helps(node.facts));
        let cleaned = cleaned.map(|(member, _)| member.name.as_str()).collect();
        let machines = nodes.iter().map(|(member, node)| (*member, machine(node.facts))).collect();
        let files: Vec<_> = nodes.iter().flat_map(|(_, node)| files::changes(node)).collect();
        let existing = nodes.iter().find_map(|(_, node)| node.facts.existing.clone());
        let version = nodes.iter().find_map(|(_, node)| {
            node.files.etcd.version.or(node.facts.installed).or(node.facts.offered)
        });
        let steps = Step::BOOTSTRAP.map(of).into();
        Self {
            cluster,
            basis,
            steps,
            aside,
            cleaned,
            machines,
            files,
            version,
            existing,
            changes: None,
        }
    }

    /// Shows the planner's changes instead of the steps, unless the cluster is new.
    #[must_use]
    pub fn with_changes(
        self,
        materials: &BTreeMap<MemberName, Material>,
        all: &BTreeMap<MemberName, Facts>,
        assessment: &Assessment,
        plan: Plan,
    ) -> Self {
        let cluster = self.cluster;
        if self.existing.is_none() || plan.has(Kind::SetUp) {
            return self;
        }
        let of_node = |(name, stage): (MemberName, reconcile::Stage)| {
            let (member, files, facts) =
                (cluster.member(&name)?, materials.get(&name)?, all.get(&name)?);
            let node = NodeContext { cluster, member, files, facts };
            let steps = Step::BOOTSTRAP.into_iter().chain([Step::Members]);
            let tasks: Vec<_> =
                steps.flat_map(|step| reconcile::tasks(step, &stage, &node)).collect();
            Some(tasks.into_iter().map(move |task| (member, task)))
        };
        let tasks = plan.changes.iter().map(|change| {
            let rounds = change.kind.rounds().iter();
            let rounds = rounds.map(|actions| Round {
                change: change.clone(),
                actions,
                nodes: change.nodes.clone(),
            });
            let stages =
                rounds.filter_map(|round| reconcile::stages(cluster, assessment, all, &round));
            stages.flatten().filter_map(of_node).flatten().collect()
        });
        let changes = Changes {
            lines: reconcile::describe(cluster, all, &plan),
            tasks: tasks.collect(),
            costs: reconcile::costs(cluster, assessment, &plan),
            plan,
        };
        Self { changes: Some(changes), ..self }
    }

    /// The changes to an existing cluster, one line each.
    #[must_use]
    pub fn change_lines(&self) -> &[String] {
        self.changes.as_ref().map_or(&[], |changes| &changes.lines)
    }

    /// What becomes of each file on each node.
    #[must_use]
    pub fn files(&self) -> &[FileChange] {
        &self.files
    }

    /// The member table as it will be.
    #[must_use]
    pub fn table(&self) -> String {
        let knows_learners = self.version.is_none_or(EtcdVersion::knows_learners);
        let existing = self.existing.as_ref().zip(self.changes.as_ref());
        if let Some(members) =
            existing.and_then(|(e, changes)| e.outcome(self.cluster, &changes.plan))
        {
            return member_table(&members, knows_learners);
        }
        let identity = Identity::predict(self.cluster);
        let members = self.cluster.members.iter();
        let members: Vec<_> = members
            .filter_map(|m| Some((m.name.clone(), m.address, *identity.members.get(&m.name)?)))
            .collect();
        member_table(&predicted(&members), knows_learners)
    }

    /// The plan as it is kept with a ticket: all that changes, file by file, and how to begin.
    #[must_use]
    pub fn ticket(&self) -> String {
        format!(
            "{text}\n\
             Changes to files, line by line (+ added, - removed)\n\n\
             {files}\n\
             To run this plan:\n\n    \
             quorate up {name} --plan {number}\n\n\
             It runs only if the machines, the cluster file and the certificates have not changed\n\
             since this review. Otherwise it tells you what has, and changes nothing.\n",
            text = self.text(&self.table(), false),
            files = files::text(&self.files),
            name = self.cluster.name,
            number = self.number(),
        )
    }

    /// The steps, each with the tasks of every node, as they are logged.
    #[must_use]
    pub fn steps(&self) -> Vec<(Step, Vec<(&MemberName, TaskPlan)>)> {
        let each = |tasks: &[(&'a Member, Task)]| {
            tasks.iter().map(|(m, task)| (&m.name, task.plan())).collect()
        };
        self.steps.iter().map(|(step, tasks)| (*step, each(tasks))).collect()
    }

    /// A short number that changes with any text of the plan and with what the machines are, and
    /// with nothing else: `7f3a-19c2`.
    #[must_use]
    pub fn number(&self) -> String {
        let machines = self.machines.iter().flat_map(|(m, is)| [m.name.to_string(), is.clone()]);
        let machines = machines.chain(self.aside.iter().cloned());
        // Their order depends on who leads.
        let mut changes = self.change_lines().to_vec();
        changes.sort();
        let machines = machines.chain(changes);
        // The lengths keep apart what would else read the same.
        let all: String = self
            .steps
            .iter()
            .flat_map(|(_, tasks)| tasks)
            .flat_map(|(m, task)| {
                let undo = task.undo.as_ref().map_or("", |script| &script.text);
                let texts = [&task.holds.text, &task.change.text, undo];
                let heads = [m.name.to_string(), task.id.to_string()];
                heads.into_iter().chain(texts.map(str::to_owned))
            })
            .chain(machines)
            .map(|text| format!("{} {text}\n", text.len()))
            .collect();
        let digest = Digest::of(all.as_bytes());
        let (first, second) = digest.short().split_at(4);
        format!("{first}-{second}")
    }

    /// The plan in words; `texts` adds what is run. `table` is what will come out.
    #[must_use]
    pub fn text(&self, table: &str, texts: bool) -> String {
        let c = self.cluster;
        let (members, quorum, can_fail) = (c.members.len(), c.quorum(), c.tolerates());
        let steps: String = self
            .steps
            .iter()
            .zip(1..)
            .map(|((step, tasks), number)| {
                let title = step.title();
                let about = about(*step);
                format!("\n{number} {title:<13} {about}\n{}", self.tasks(tasks, texts))
            })
            .collect();
        let steps = self.changes.as_ref().map_or(steps, |changes| self.changes(changes, texts));
        let current = self.changes.as_ref().is_some_and(|changes| changes.lines.is_empty());
        let aside = if self.aside.is_empty() {
            "nothing".to_owned()
        } else {
            format!("{}; the date is added to the name", self.aside.join(", "))
        };
        let deleted = match self.cleaned.as_slice() {
            [] => "Nothing is deleted".to_owned(),
            nodes => format!("Deleted: only packages in apt's cache, on {}", nodes.join(", ")),
        };
        let undo = match self.changes {
            Some(_) => "A member that does not serve after its restart is rolled back.".to_owned(),
            None => format!(
                "Tasks that are already done are skipped. To undo everything: quorate reset {}",
                c.name
            ),
        };
        let rules = format!("{deleted}. Moved aside: {aside}.\n{undo}\n");
        format!(
            "Plan {number} for {name}: {members} members, quorum {quorum}, {can_fail} can fail\n\n\
             For {basis}:\n\
             {machines}\
             {steps}\n\
             {rules}\
             {kubernetes}\n\
             The cluster {tense}, {id}:\n\n\
             {table}\n",
            basis = self.basis,
            machines = self.machines(),
            rules = if current { "" } else { rules.as_str() },
            tense = if current { "as it is" } else { "you will get" },
            kubernetes = self.kubernetes(),
            number = self.number(),
            name = c.name,
            id = self.existing.as_ref().map_or_else(|| Identity::predict(c).cluster, |e| e.id),
            table = table.trim_end(),
        )
    }

    fn changes(&self, changes: &Changes<'_>, texts: bool) -> String {
        if changes.lines.is_empty() {
            let verdict = match changes.plan.left {
                None => "No changes: the machines are as the cluster file says",
                Some(_) => "Nothing can be changed now, but the cluster needs attention",
            };
            return format!("\n{verdict}.\n");
        }
        let lines =
            changes.lines.iter().zip(&changes.tasks).zip(1..).map(|((line, tasks), number)| {
                let tasks = if texts { self.tasks(tasks, true) } else { String::new() };
                format!("    {number}. {line}\n{tasks}")
            });
        let restarts = changes.plan.changes.iter().filter(|change| change.kind.switches()).count();
        let costs = changes.costs.iter().map(|cost| format!("{} {}\n", cost.says, cost.remedy));
        format!(
            "\nThe cluster changes, one member at a time:\n{}\nRestarts of running members: {restarts}.\n{}",
            lines.collect::<String>(),
            costs.collect::<String>(),
        )
    }

    /// Whether kubeadm accepts this etcd, and what it says if not.
    fn kubernetes(&self) -> String {
        let Some(version) = self.version else { return String::new() };
        if kubeadm::accepts(version) {
            return format!("kubeadm {}.\n", kubeadm::verdict(version));
        }
        // A cluster that runs keeps its version.
        let instead = if self.existing.is_none() {
            format!("For Kubernetes, set version = \"{}\" in [etcd]: ", kubeadm::RECOMMENDED)
        } else {
            String::new()
        };
        format!("{instead}kubeadm would refuse etcd {version}:\n    {}\n", kubeadm::refusal())
    }

    /// What the machines are; those that are alike share a line.
    fn machines(&self) -> String {
        let machines = self.machines.iter().map(|(m, is)| (&m.name, is));
        let groups = alike(machines, |a, b| a == b);
        groups.iter().map(|(is, who)| format!("    {}: {is}\n", who.join(", "))).collect()
    }

    /// A step's tasks, a line each.
    fn tasks(&self, tasks: &[(&Member, Task)], texts: bool) -> String {
        let named = tasks.iter().map(|(m, task)| (&m.name, task));
        alike(named, |a, b| a.id == b.id && a.title == b.title)
            .iter()
            .map(|(task, who)| {
                let id = task.id.to_string();
                let line = format!("    {id:<27} {}{}\n", task.title, self.only(who));
                let same = tasks.iter().filter(|(_, t)| t.id == task.id);
                line + &if texts { self.texts(same) } else { String::new() }
            })
            .collect()
    }

    /// ` (icc-etcd-3 only)`, if not all members are meant.
    fn only(&self, who: &[&str]) -> String {
        if who.len() == self.cluster.members.len() {
            String::new()
        } else {
            format!(" ({} only)", who.join(", "))
        }
    }

    /// What is looked at and run for one task; nodes with the same texts share them.
    fn texts<'t>(&self, tasks: impl Iterator<Item = &'t (&'t Member, Task)>) -> String {
        let lines = |mark: &str, script: &Script| -> String {
            script.text.lines().map(|line| format!("        {mark} {line}\n")).collect()
        };
        let named = tasks.map(|(m, task)| (&m.name, task));
        alike(named, |a, b| a.holds == b.holds && a.change == b.change)
            .iter()
            .map(|(task, who)| {
                let who = self.only(who);
                let head = if who.is_empty() { who } else { format!("       {who}\n") };
                head + &lines("?", &task.holds) + &lines("$", &task.change)
            })
            .collect()
    }
}

/// What a machine is before we make anything of it: a run that goes on finds the same.
fn machine(facts: &Facts) -> String {
    let etcd = facts.installed.or(facts.offered).map_or_else(
        || {
            let known = if facts.has_lists {
                "no etcd in apt"
            } else {
                "apt's package lists not fetched yet"
            };
            known.to_owned()
        },
        |version| format!("etcd {version}"),
    );
    format!("{}, {etcd}", facts.system())
}

/// What earlier steps will have made of a node.
fn at_entry(facts: &Facts, step: Step) -> Facts {
    let before = Step::BOOTSTRAP.into_iter().take_while(|s| *s < step);
    before.fold(facts.clone(), Facts::after)
}

fn about(step: Step) -> &'static str {
    match step {
        Step::Preflight => "read-only; changes start only when all nodes are ready",
        Step::Verify => "checks every member; writes through one, reads through another",
        Step::Start => "all members together",
        _ => "on all nodes in parallel",
    }
}

/// What is alike, in the order in which it comes, with the nodes that have it.
fn alike<'t, T>(
    all: impl Iterator<Item = (&'t MemberName, &'t T)>,
    same: impl Fn(&T, &T) -> bool,
) -> Vec<(&'t T, Vec<&'t str>)> {
    let mut groups: Vec<(&T, Vec<&str>)> = Vec::new();
    for (node, one) in all {
        match groups.iter_mut().find(|(first, _)| same(first, one)) {
            Some((_, who)) => who.push(node.as_str()),
            None => groups.push((one, vec![node.as_str()])),
        }
    }
    groups
}

#[cfg(test)]
mod tests {
    use std::path::PathBuf;

    use super::*;
    use crate::cluster::file::tests::lab;

    fn plan(c: &Cluster, mend: impl Fn(&Member, &mut Facts)) -> PlanText<'_> {
        let facts = |m: &Member| {
            let mut facts = Facts::assumed(Release::Bookworm);
            mend(m, &mut facts);
            (m.name.clone(), facts)
        };
        let material = |m: &Member| {
            (
                m.name.clone(),
                Material::assumed(PathBuf::from("/lab/kubernetes-key.pem"), Arc::default()),
            )
        };
        let materials = c.members.iter().map(material).collect();
        let basis = Basis::Assumed(Release::Bookworm);
        PlanText::new(c, &materials, &c.members.iter().map(facts).collect(), basis)
    }

    #[test]
    fn a_plan_of_fresh_machines_reads_well() {
        let c = lab();
        let plan = plan(&c, |_, _| ());
        // The number is that of all texts: it has a test of its own.
        let text = plan.text("(the table)", false).replace(&plan.number(), "7f3a-19c2");
        insta::assert_snapshot!(text);
    }

    #[test]
    fn the_number_changes_with_the_texts_only() {
        let c = lab();
        let number = plan(&c, |_, _| ()).number();
        assert_eq!(number.len(), 9);
        assert_eq!(plan(&c, |_, f| f.ahead_ms = 900).number(), number);
        let mut other = lab();
        other.token = "another".parse().unwrap();
        assert_ne!(plan(&other, |_, _| ()).number(), number);
        assert_ne!(plan(&c, |_, f| f.offers_etcd = true).number(), number);
    }

    #[test]
    fn what_differs_on_one_node_says_so() {
        let c = lab();
        let odd = |m: &Member, f: &mut Facts| {
            if m.name.as_str() == "icc-etcd-3" {
                f.dpkg_broken = true;
                f.data = Some(crate::steps::survey::facts::Data::Unknown);
                f.files.insert("/etc/etcd/ca.pem".to_owned(), "other".to_owned());
            }
        };
        let text = plan(&c, odd).text("", false);
        assert!(text.contains("Finish the interrupted installation (icc-etcd-3 only)\n"), "{text}");
        assert!(text.contains("Create /etc/etcd\n"), "{text}");
        let aside = "Moved aside: /var/lib/etcd on icc-etcd-3, /etc/etcd/ca.pem on icc-etcd-3;";
        assert!(text.contains(aside), "{text}");
    }

    #[test]
    fn the_texts_are_shown_whole() {
        let c = lab();
        let plan = plan(&c, |_, _| ());
        let text = plan.text("", true);
        for (_, task) in plan.steps.iter().flat_map(|(_, tasks)| tasks) {
            for line in task.holds.text.lines().chain(task.change.text.lines()) {
                assert!(text.contains(line), "{line:?} is not in {text}");
            }
        }
        assert!(text.contains("<kubernetes-key.pem: 0 bytes, sha256 "));
    }
}
