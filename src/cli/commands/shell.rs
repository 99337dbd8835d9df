//! `quorate shell`: opens a shell on a node. In plain mode, first prints the next step's lesson.

use std::{
    io::{self, IsTerminal, Write as _},
    os::unix::process::CommandExt,
    sync::Arc,
};

use clap::Args;
use color_eyre::eyre::{Result, WrapErr};

use crate::{
    app::{
        Exit,
        cluster_file::LoadedCluster,
        connector::ssh_connector,
        machines::ensure_readable,
        shell::{next_step, ssh_command},
    },
    cli::{
        args::{GlobalArgs, Target},
        keys::{self, Need},
        stream,
    },
    cluster::{Member, MemberName},
    logic::{
        diagnose::common_mistakes,
        script::Step,
        steps::verify,
        training::{
            checklist::checklist_item,
            feedback::Feedback,
            lesson::{Block, lesson_for},
        },
    },
    runtime::engine::observe::{ObservedStep, ObservedTask},
    ui::{
        plain::{ask, lines::Paint},
        screen::kit::text,
    },
};

/// In terminal columns.
const LESSON_WIDTH: usize = 76;

#[derive(Debug, Args)]
pub(crate) struct ShellArgs {
    /// The member's name
    pub node: MemberName,
    #[command(flatten)]
    pub target: Target,
}

/// Replaces this process with `ssh`, and returns only on error.
pub(crate) fn shell(global: &GlobalArgs, args: &ShellArgs) -> Result<Exit> {
    let loaded = args.target.find()?;
    let member = loaded.member(&args.node)?;
    ensure_readable(&loaded)?;

    let plain_terminal = io::stdin().is_terminal() && !global.wants_tui() && !global.quiet;
    if global.plain || plain_terminal {
        let paint = Paint(global.output_options().color);
        let text = next_lesson(global, &args.target, loaded.clone(), member, paint).unwrap_or_else(
            |error| {
                // Open the shell anyway. ssh reports connection problems itself.
                format!("{} Cannot tell which step is next: {error}\n\n", paint.warning("!"))
            },
        );
        stream::stderr().write_all(text.as_bytes())?;
    }

    Err(ssh_command(&loaded, member)?.exec()).wrap_err("failed to start ssh")
}

/// Probes the node, and returns the lesson for its first unfinished step.
fn next_lesson(
    global: &GlobalArgs,
    target: &Target,
    mut loaded: LoadedCluster,
    member: &Member,
    paint: Paint,
) -> Result<String> {
    let connector = ssh_connector(&loaded, Arc::new(ask::TerminalPrompter), false);
    keys::obtain(global, target, &mut loaded, &connector, Need::All)?;

    let Some(observed) = next_step(&loaded, member, &connector)? else {
        let name = &member.name;
        let example = verify::manual_task().command.unwrap_or_default();
        return Ok(format!(
            "{} All steps are done on {name}. Try it:\n    {example}\n\n",
            paint.green("✓")
        ));
    };
    Ok(format_lesson(&loaded, member, &observed, paint))
}

fn format_lesson(
    loaded: &LoadedCluster,
    member: &Member,
    observed: &ObservedStep,
    paint: Paint,
) -> String {
    let mut lines = introduction(loaded, member, observed.step, paint);

    // For a task that has no one-line command.
    let whole_file = format!("(the whole file: quorate plan {} --as sh)", loaded.argument());
    let mut commands = Vec::new();
    for ObservedTask { task, is_done, differences } in &observed.tasks {
        let Some(item) = checklist_item(&task.id) else { continue };
        let output = Feedback(differences).lines().next().unwrap_or_default();
        let (sign, detail) =
            if *is_done { (paint.green("✓"), item.check) } else { (paint.red("✗"), output) };
        lines.push(format!("  {sign} {:24} {detail}", item.goal));
        if !is_done {
            let command = Feedback(differences).command().or(task.command.as_deref());
            commands.push(command.unwrap_or(&whole_file).to_owned());
        }
    }
    lines.extend(mistakes(loaded, member, observed, paint));

    let commands = format!("Type this, or do it your own way:   {}", commands.join("; "));
    lines.extend(text::wrap(&commands, LESSON_WIDTH, "  ", "    "));
    lines.push("  To check again, type exit and run the same command.".to_owned());
    lines.join("\n") + "\n\n"
}

/// The step's title, and the beginning of its purpose.
fn introduction(loaded: &LoadedCluster, member: &Member, step: Step, paint: Paint) -> Vec<String> {
    let lesson = lesson_for(step, loaded.cluster.etcd.version.is_some());
    let position = Step::BOOTSTRAP
        .iter()
        .position(|candidate| *candidate == step)
        .map_or(0, |index| index + 1);
    let title = format!(
        "Step {position} of {}: {}, on {}",
        Step::BOOTSTRAP.len(),
        lesson.title,
        member.name
    );

    let rationale = lesson.purpose.iter().find_map(|block| match block {
        Block::Text(rationale) => Some(rationale.replace('\n', " ").replace('*', "")),
        Block::Code(_) => None,
    });
    let rationale = first_sentences(&rationale.unwrap_or_default());

    let mut lines = vec![paint.bold(&title)];
    lines.extend(text::wrap(&rationale, LESSON_WIDTH, "  ", "  "));
    lines
}

/// One line for each common mistake that the probes have found.
fn mistakes(
    loaded: &LoadedCluster,
    member: &Member,
    observed: &ObservedStep,
    paint: Paint,
) -> Vec<String> {
    let output: Vec<_> = observed.tasks.iter().flat_map(|task| task.differences.clone()).collect();
    let mut lines = Vec::new();
    for mistake in common_mistakes::find(&loaded.cluster, member, &output, &observed.mistake_output)
    {
        let mistake = mistake.for_cluster(&loaded.argument()).finding();
        lines.push(format!("  {} {} {}", paint.warning("!"), mistake.headline, mistake.remedy));
    }
    lines
}

/// Keeps the sentences that fit in two lines, so that the lesson and the login banner fit on
/// screen.
fn first_sentences(rationale: &str) -> String {
    let mut short = String::new();
    for sentence in rationale.split_inclusive(". ") {
        if !short.is_empty() && short.len() + sentence.len() > 2 * LESSON_WIDTH - 10 {
            break;
        }
        short += sentence;
    }
    short
}
