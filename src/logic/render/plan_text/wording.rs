//! Puts a plan into words, for the user to review.

use super::{
    Changes, PlanText, files, group_nodes,
    review::{VERSION, VERSION_FIELD},
};
use crate::{
    cluster::{Identity, Member, application::Application, kubeadm, url_login},
    logic::{
        plan::{Change, ChangeKind},
        script::{Script, Step, Task},
        steps::OperationKind,
        survey::observation::KnownMember,
    },
};

/// How much a printed plan shows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Form {
    /// Only what helps to decide.
    Brief,
    /// With fingerprints and IDs. It is saved, and compared line by line with a later plan.
    Ticket,
    /// With fingerprints, IDs and scripts.
    Verbose,
}

impl PlanText<'_> {
    /// Renders the plan for a change ticket, with file diffs and the command that runs it.
    pub fn ticket(&self) -> String {
        let ticket = format!(
            "{text}\n\
             Changes to files, line by line (+ added, - removed)\n\n\
             {files}\n\
             To run this plan:\n\n    \
             quorate up {argument} --plan {number}\n\n\
             It runs only if the machines, the cluster file and the certificates have not changed\n\
             since this review. Otherwise it tells you what has, and changes nothing.\n\n\
             {VERSION_FIELD}{VERSION}\n",
            text = self.render(&self.table(), Form::Ticket),
            files = files::render(&self.files),
            argument = self.argument,
            number = self.number(),
        );
        url_login::hide(&ticket).into_owned()
    }

    /// Renders the plan. It ends with the member `table` if the cluster is new, or if `is_verbose`.
    pub fn text(&self, table: &str, is_verbose: bool) -> String {
        let form = if is_verbose { Form::Verbose } else { Form::Brief };
        url_login::hide(&self.render(table, form)).into_owned()
    }

    fn render(&self, table: &str, form: Form) -> String {
        let steps = match &self.changes {
            Some(changes) => self.changes(changes, form),
            None => self.setup_steps(form) + &self.defaults(),
        };
        let rules = if self.is_up_to_date() {
            String::new()
        } else {
            format!("{}. Moved aside: {}.\n{}\n", self.deleted(), self.moved_aside(), self.undo())
        };

        // The notes are not part of the plan, so they must not appear among its differences.
        let notes: String = match form {
            Form::Ticket => String::new(),
            Form::Brief | Form::Verbose => {
                self.release_notes.iter().map(|note| format!("{note}\n")).collect()
            }
        };

        format!(
            "Plan {number} for {name}: {members} members, quorum {quorum}, {can_fail} can fail\n\n\
             For {basis}:\n\
             {machines}\
             {steps}\n\
             {rules}\
             {notes}\
             {kubernetes}\n\
             {result}\n",
            number = self.number(),
            name = self.cluster.name,
            members = self.cluster.members.len(),
            quorum = self.cluster.quorum(),
            can_fail = self.cluster.tolerates(),
            basis = self.basis,
            machines = self.machines(),
            kubernetes = self.kubeadm_note(),
            result = self.result(table, form),
        )
    }

    fn is_up_to_date(&self) -> bool {
        self.changes.as_ref().is_some_and(|changes| changes.described.is_empty())
    }

    fn moves_to_tls(&self) -> bool {
        self.changes.as_ref().is_some_and(|changes| changes.plan.has(ChangeKind::MoveToTls))
    }

    fn setup_steps(&self, form: Form) -> String {
        let steps = self.steps.iter().zip(1..).map(|((step, tasks), number)| {
            let title = step.title();
            let about = step_summary(*step);
            format!("\n{number} {title:<13} {about}\n{}", self.tasks(tasks, form == Form::Verbose))
        });
        steps.collect()
    }

    fn defaults(&self) -> String {
        if self.defaults.is_empty() {
            return String::new();
        }
        let lines = self.defaults.iter().map(|(flag, value)| format!("    {flag} = {value}\n"));
        format!("\nDefaults, which [etcd.settings] can override:\n{}", lines.collect::<String>())
    }

    fn deleted(&self) -> String {
        let in_changes = self.changes.iter().flat_map(|changes| &changes.deletions);
        let mut deleted: Vec<_> = in_changes.map(|&what| what.to_owned()).collect();
        if self.changes.is_none() && !self.package_removal_nodes.is_empty() {
            deleted.push(format!("etcd's package, on {}", self.package_removal_nodes.join(", ")));
        }
        if self.changes.as_ref().is_some_and(|changes| changes.plan.has(ChangeKind::Compact)) {
            deleted.push("old revisions".to_owned());
        }
        if !self.cache_cleanup_nodes.is_empty() {
            let nodes = self.cache_cleanup_nodes.join(", ");
            deleted.push(format!("packages in apt's cache, on {nodes}"));
        }

        match deleted.as_slice() {
            [] => "Nothing is deleted".to_owned(),
            all => format!("Deleted: only {}", all.join("; ")),
        }
    }

    fn moved_aside(&self) -> String {
        if self.moved_aside.is_empty() {
            "nothing".to_owned()
        } else {
            format!("{}; the date is added to the name", self.moved_aside.join(", "))
        }
    }

    /// How the plan is undone if it fails.
    fn undo(&self) -> String {
        if self.changes.is_none() {
            format!(
                "Tasks that are already done are skipped. To start over: quorate reset {}",
                self.argument
            )
        } else if self.operation == OperationKind::Restore {
            "A restore is not rolled back.".to_owned()
        } else if self.moves_to_tls() {
            "If a member fails to start, the old units and data come back.".to_owned()
        } else {
            "A member that does not serve after its restart is rolled back.".to_owned()
        }
    }

    /// Describes the cluster after the run.
    fn result(&self, table: &str, form: Form) -> String {
        if self.operation == OperationKind::Restore || self.moves_to_tls() {
            return "The cluster and all its members get new IDs.".to_owned();
        }

        if form == Form::Brief && self.changes.is_some() {
            let mut names: Vec<_> = self.members_after().into_iter().map(member_label).collect();
            names.sort();
            let label = if self.is_up_to_date() { "Members" } else { "Members afterwards" };
            return format!("{label}: {}.", names.join(", "));
        }

        let tense = if self.is_up_to_date() { "as it is" } else { "you will get" };
        let id = match &self.existing {
            Some(existing) => existing.id,
            None => Identity::predict(self.cluster).cluster,
        };
        format!("The cluster {tense}, {id}:\n\n{}", table.trim_end())
    }

    fn changes(&self, changes: &Changes<'_>, form: Form) -> String {
        if changes.described.is_empty() {
            let verdict = match changes.plan.blocker {
                None => "No changes: the machines are as the cluster file says",
                Some(_) => "Nothing can be changed now, but the cluster needs attention",
            };
            return format!("\n{verdict}.\n");
        }

        let lines = changes.described.iter().zip(&changes.tasks).zip(1..).map(
            |((change, tasks), number)| {
                let line = if form == Form::Brief { change.to_string() } else { change.exact() };
                let tasks =
                    if form == Form::Verbose { self.tasks(tasks, true) } else { String::new() };
                format!("    {number}. {line}\n{tasks}")
            },
        );

        let restarts: usize = changes.plan.changes.iter().map(Change::restarts).sum();
        let costs = self.costs().map(|cost| format!("{} {}\n", cost.headline, cost.remedy));

        format!(
            "\n{}:\n{}\nRestarts of running members: {restarts}.\n{}",
            self.operation.plan_heading(),
            lines.collect::<String>(),
            costs.collect::<String>(),
        )
    }

    /// For a Kubernetes cluster, states that kubeadm accepts this etcd version. If it is too old
    /// and the cluster is not set up yet, suggests a newer one.
    fn kubeadm_note(&self) -> String {
        if !self.used_for.is_some_and(Application::uses_kubeadm) {
            return String::new();
        }
        match self.version {
            Some(version) if kubeadm::accepts(version) => {
                format!("kubeadm {}.\n", kubeadm::verdict(version))
            }
            Some(_) if self.existing.is_none() => format!(
                "kubeadm needs a newer etcd: set version = \"{}\" in [etcd].\n",
                kubeadm::RECOMMENDED
            ),
            _ => String::new(),
        }
    }

    /// Lists the machines. Identical ones share a line.
    fn machines(&self) -> String {
        let machines = self.machines.iter().map(|(m, description)| (&m.name, description));
        let groups = group_nodes(machines, |a, b| a == b);
        groups
            .iter()
            .map(|(description, nodes)| format!("    {}: {description}\n", nodes.join(", ")))
            .collect()
    }

    /// Lists a step's tasks, one per line.
    fn tasks(&self, tasks: &[(&Member, Task)], show_scripts: bool) -> String {
        let named = tasks.iter().map(|(m, task)| (&m.name, task));
        group_nodes(named, |a, b| a.id == b.id && a.title == b.title)
            .iter()
            .map(|(task, nodes)| {
                let id = task.id.to_string();
                let line = format!("    {id:<27} {}{}\n", task.title, self.node_suffix(nodes));
                let same = tasks.iter().filter(|(_, t)| t.id == task.id && t.title == task.title);
                line + &if show_scripts { self.scripts(same) } else { String::new() }
            })
            .collect()
    }

    /// Returns a suffix such as ` (icc-etcd-3 only)`, or nothing if `nodes` covers all members.
    fn node_suffix(&self, nodes: &[&str]) -> String {
        if nodes.len() == self.cluster.members.len() {
            String::new()
        } else {
            format!(" ({} only)", nodes.join(", "))
        }
    }

    /// Renders a task's probe and change, once for each group of nodes with identical scripts.
    fn scripts<'t>(&self, tasks: impl Iterator<Item = &'t (&'t Member, Task)>) -> String {
        let lines = |mark: &str, script: &Script| -> String {
            script.text.lines().map(|line| format!("        {mark} {line}\n")).collect()
        };
        let named = tasks.map(|(m, task)| (&m.name, task));
        group_nodes(named, |a, b| a.probe == b.probe && a.change == b.change)
            .iter()
            .map(|(task, nodes)| {
                let nodes = self.node_suffix(nodes);
                let head = if nodes.is_empty() { nodes } else { format!("       {nodes}\n") };
                head + &lines("?", &task.probe) + &lines("$", &task.change)
            })
            .collect()
    }
}

/// A member that has never started has no name.
fn member_label(member: KnownMember) -> String {
    if member.name.is_empty() { member.peer_urls.join(" ") } else { member.name }
}

fn step_summary(step: Step) -> &'static str {
    match step {
        Step::Preflight => "read-only; changes start only when all nodes are ready",
        Step::Verify => "checks every member; writes through one, reads through another",
        Step::Reset => "ends the earlier etcd, if you agree to start over",
        Step::Start => "all members together",
        _ => "on all nodes in parallel",
    }
}
