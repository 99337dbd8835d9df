//! Arguments that several commands share.

use std::{
    env,
    io::{self, IsTerminal},
    sync::Arc,
};

use clap::{Args, ValueEnum};

use crate::{
    app::{
        self,
        cluster_file::{self, LoadedCluster},
        course::ChosenCourse,
    },
    runtime::ssh::prompt::{NoPrompter, Prompter},
    ui::plain::{OutputOptions, Verbosity, ask::TerminalPrompter},
};

#[derive(Debug, Args)]
#[expect(clippy::struct_excessive_bools, reason = "independent command-line flags")]
pub(crate) struct GlobalArgs {
    /// Print lines instead of showing a screen
    #[arg(long, global = true, display_order = 100)]
    pub plain: bool,
    /// Print events and results as JSON
    #[arg(long, global = true, display_order = 100)]
    pub json: bool,
    /// Run the plan, install missing tools or delete practice machines, without asking
    #[arg(short, long, global = true, display_order = 100)]
    pub yes: bool,
    /// When to use color
    #[arg(long, global = true, display_order = 100, default_value = "auto", value_name = "WHEN")]
    pub color: ColorChoice,
    /// Print only the result
    #[arg(short, long, global = true, display_order = 100)]
    pub quiet: bool,
    /// Print each task and its output
    #[arg(short, long, global = true, display_order = 100, conflicts_with = "quiet")]
    pub verbose: bool,
    /// Follow the course in this folder, or "built-in"; the lab remembers it
    #[arg(long, global = true, display_order = 100, value_name = "FOLDER")]
    pub course: Option<String>,
}

impl GlobalArgs {
    pub(crate) fn chosen_course(&self) -> app::Result<Option<ChosenCourse>> {
        self.course.as_deref().map(ChosenCourse::open).transpose()
    }

    /// Resolves the output options from the flags and the environment.
    pub(crate) fn output_options(&self) -> OutputOptions {
        let is_set = |name| env::var_os(name).is_some_and(|value| !value.is_empty());
        let color = match self.color {
            ColorChoice::Always => true,
            ColorChoice::Never => false,
            ColorChoice::Auto => {
                let dumb = env::var_os("TERM").is_some_and(|term| term == "dumb");
                io::stdout().is_terminal() && !is_set("NO_COLOR") && !dumb
            }
        };
        let verbosity = match (self.quiet, self.verbose) {
            (true, _) => Verbosity::Quiet,
            (_, true) => Verbosity::Verbose,
            _ => Verbosity::Normal,
        };
        OutputOptions { verbosity, color, json: self.json }
    }

    /// Asks for passwords and host keys on the terminal, except with `--json`.
    pub(crate) fn prompter(&self) -> Arc<dyn Prompter> {
        if self.json { Arc::new(NoPrompter) } else { Arc::new(TerminalPrompter) }
    }

    /// Whether to open the TUI. A command with `--yes` must not wait for keys.
    pub(crate) fn wants_tui(&self) -> bool {
        self.allows_tui() && !self.yes
    }

    /// Whether there is a terminal, and nothing asks for plain output.
    pub(crate) fn allows_tui(&self) -> bool {
        let is_set = |name| env::var_os(name).is_some_and(|value| !value.is_empty());
        let dumb = env::var_os("TERM").is_none_or(|term| term == "dumb");
        let plain_requested = self.plain || self.json || self.quiet || self.verbose;
        !plain_requested
            && !dumb
            && !is_set("ACCESSIBLE")
            && io::stdin().is_terminal()
            && io::stdout().is_terminal()
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum ColorChoice {
    Auto,
    Always,
    Never,
}

#[derive(Clone, Debug, Default, Args)]
pub(crate) struct Target {
    /// The cluster's name, folder or file, or "practice" [default: ./cluster.toml, else practice]
    pub cluster: Option<String>,
    /// Copy missing or outdated private keys from the nodes without asking
    #[arg(long, display_order = 99)]
    pub copy_keys: bool,
}

impl Target {
    pub(crate) fn find(&self) -> app::Result<LoadedCluster> {
        cluster_file::find(self.cluster.as_deref())
    }
}
