//! The folder and the machines on which a script's shell commands run.

use std::{
    collections::BTreeMap,
    env, fs,
    path::{Path, PathBuf},
    process::Output,
    thread,
    time::Instant,
};

use quorate::logic::script::quote;

use super::script::{self, Place, Shell};
use crate::{
    shared::commands::root,
    support::{
        fixture::Stage,
        lab::{self, Lab},
        releases::{self, releases},
        run::RunOutput,
        scenario::Scenario,
    },
};

/// Longer than any run takes on a busy computer.
const TIMEOUT_SECS: &str = "420";

pub(crate) struct Workplace<'a> {
    pub(crate) lab: &'a Lab,
    pub(crate) folder: Scenario<'a>,
    local_functions: String,
    node_functions: String,
    pub(crate) variables: BTreeMap<String, String>,
}

impl<'a> Workplace<'a> {
    /// `topic` is the folder of the script.
    pub(crate) fn new(lab: &'a Lab, topic: &Path, program: &Path) -> Self {
        let mut folder = match lab.fixture().stage {
            Stage::Cluster { .. } => Scenario::prepared(lab),
            _ => Scenario::file_only(lab, 3),
        }
        .copy_with_certificates();
        folder.edit("name = \"practice\"", "name = \"icc-etcd\"");
        // The baseline does not know this schedule, and makes no backups without a table.
        if program != lab::program() {
            folder.edit("[backup]\nschedule = \"none\"\n", "");
        }
        folder.save();
        let lock = folder.path("cluster.lock");
        if let Ok(text) = fs::read_to_string(&lock) {
            fs::write(lock, text.replace("\"practice\"", "\"icc-etcd\"")).expect("a file");
        }

        let functions = |name: &str, shared| {
            let files =
                [vec![script::folder().join(name)], shared, vec![topic.join(name)]].concat();
            files.iter().filter_map(|file| fs::read_to_string(file).ok()).collect()
        };
        let text = |path: &Path| path.display().to_string();
        let named = [
            ("HERE", lab.own_address().to_string()),
            ("NET", format!("198.18.{}", lab.network())),
            ("PROGRAM", text(program)),
            ("LAB", text(lab.dir())),
            ("ROOT", text(root())),
            ("RELEASES", text(&releases::folder())),
        ];
        let addresses = (1..=7).map(|n| (format!("N{n}"), lab.address(&format!("icc-etcd-{n}"))));
        let named = named.into_iter().map(|(name, value)| (name.to_owned(), value));

        Self {
            lab,
            folder,
            local_functions: functions(
                "functions.sh",
                script::files(&script::folder().join("shared"), "sh"),
            ),
            node_functions: functions("node.sh", Vec::new()),
            variables: named.chain(addresses).collect(),
        }
    }

    /// The folder in which commands run, which is also their home directory.
    pub(crate) fn home(&self) -> &Path {
        self.folder.parent()
    }

    pub(crate) fn cluster_file(&self) -> PathBuf {
        self.folder.parent().join("icc-etcd/cluster.toml")
    }

    /// Returns one result for each machine.
    pub(crate) fn run(&self, Shell { place, script }: &Shell) -> Vec<RunOutput> {
        let nodes = match place {
            Place::Here => return vec![self.run_here(None, script)],
            Place::NetworkOf(node) => return vec![self.run_here(Some(node), script)],
            Place::Nodes(nodes) => nodes.iter().map(String::as_str).collect(),
            Place::AllNodes => self.lab.nodes(),
        };

        let script = self.whole_script(&self.node_functions, script);
        let script = format!("timeout {TIMEOUT_SECS} sh -ec {} </dev/null\n", quote(&script));
        thread::scope(|scope| {
            let run = |node| timed(|| self.lab.try_run_on(node, &script));
            let threads: Vec<_> =
                nodes.into_iter().map(|node| scope.spawn(move || run(node))).collect();
            threads.into_iter().map(|thread| thread.join().expect("the script")).collect()
        })
    }

    fn run_here(&self, network_of: Option<&String>, script: &str) -> RunOutput {
        build_releases_for(script);
        let mut shell = self.lab.isolated_command();
        if let Some(nsenter) = network_of.map(|node| self.lab.enter_network_of(node)) {
            shell.arg(nsenter.get_program()).args(nsenter.get_args());
        }
        shell.args(["timeout", TIMEOUT_SECS, "sh", "-ec"]);
        shell.arg(self.whole_script(&self.local_functions, script));

        let path = env::var("PATH").expect("a path");
        shell.env("PATH", format!("{}:{path}", script::folder().join("bin").display()));
        shell.env("HOME", self.folder.parent());
        timed(|| shell.current_dir(self.folder.parent()).output().expect("sh starts"))
    }

    fn whole_script(&self, functions: &str, script: &str) -> String {
        let is_name = |name: &str| {
            name.chars().all(|c| c.is_ascii_uppercase() || c.is_ascii_digit() || c == '_')
        };
        let variables = self.variables.iter().filter(|(name, _)| is_name(name));
        let exports: Vec<_> =
            variables.map(|(name, value)| format!("{name}={}", quote(value))).collect();
        format!("export {}\n{functions}\n{script}\n", exports.join(" "))
    }
}

/// Building a release takes minutes, so only scripts that use one wait for it.
fn build_releases_for(script: &str) {
    if ["RELEASES", "use_release", "etcdctl_from"].iter().any(|name| script.contains(name)) {
        releases();
    }
    for argument in script.split("use_release ").skip(1) {
        let version = argument.split(|c: char| !c.is_ascii_digit() && c != '.').next();
        // A computed version is one of the two that are built above.
        if let Some(version) = version.filter(|version| !version.is_empty()) {
            releases::build(&[version]);
        }
    }
}

fn timed(run: impl FnOnce() -> Output) -> RunOutput {
    let started_at = Instant::now();
    RunOutput::new(&run(), started_at.elapsed())
}
