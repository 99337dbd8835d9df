//! `quorate shell`: opens a shell on a node. In plain mode, first prints the next step's lesson.

use std::{
    fmt::Write as _,
    io::{self, IsTerminal, Write as _},
    os::unix::process::CommandExt,
    process::Command,
    sync::Arc,
};

use clap::Args;
use color_eyre::eyre::{Result, WrapErr};

use crate::{
    cli::{
        args::{GlobalArgs, Target},
        error::wrong,
        support::{
            find::{LoadedCluster, find},
            launch::vault,
            machines::over_ssh,
        },
    },
    cluster::{Member, MemberName},
    engine::{observe, observe::ObservedStep},
    event::Step,
    exit::Exit,
    plain::{ask, lines::Paint},
    screen::widgets::text,
    steps::{
        diagnose::common_mistakes,
        training::{
            checklist::checklist_item,
            lesson::{Block, lesson},
        },
    },
};

/// Shown for a task that has no one-line command.
const WHOLE_FILE: &str = "(the whole file: quorate plan --as sh)";
/// In terminal columns.
const WIDE: usize = 76;

#[derive(Debug, Args)]
pub(crate) struct ShellArgs {
    /// The member's name
    pub node: MemberName,
    #[command(flatten)]
    pub target: Target,
}

/// Replaces this process with `ssh`, and returns only on error.
pub(crate) fn shell(global: &GlobalArgs, args: &ShellArgs) -> Result<Exit> {
    let loaded = find(&args.target)?;
    let member = loaded.member(&args.node)?;
    let plain_terminal = io::stdin().is_terminal() && !global.wants_tui() && !global.quiet;
    if global.plain || plain_terminal {
        let paint = Paint(global.manner().colour);
        let text = above(&loaded, member, paint).unwrap_or_else(|error| {
            // Open the shell anyway. ssh reports connection problems itself.
            format!("{} Cannot tell which step is next: {error}\n\n", paint.look("!"))
        });
        io::stderr().write_all(text.as_bytes())?;
    }
    let login = member.login.or(&loaded.cluster.login);
    let mut ssh = Command::new("ssh");
    if let Some(file) = &login.known_hosts {
        ssh.arg("-o").arg(format!("UserKnownHostsFile={}", file.display()));
    }
    if let Some(file) = &login.identity {
        ssh.arg("-i").arg(file);
    }
    if let Some(port) = login.port {
        ssh.arg("-p").arg(port.to_string());
    }
    if let Some(user) = &login.user {
        ssh.arg("-l").arg(user);
    }
    Err(ssh.arg("--").arg(member.host()).exec()).wrap_err("failed to start ssh")
}

/// Probes the node, and returns the lesson for its first unfinished step.
fn above(loaded: &LoadedCluster, member: &Member, paint: Paint) -> Result<String> {
    let connector = over_ssh(loaded, Arc::new(ask::OnTerminal), false);
    let (name, vault) = (&member.name, vault(loaded)?);
    let files = vault.material(name).ok_or_else(|| {
        wrong(
            "the cluster file names no \
                                                             certificate for it",
        )
    })?;
    let observed = observe::first_open(&loaded.cluster, member, files, &connector)
        .map_err(|finding| wrong(format!("{} {}", finding.says, finding.cause)))?;
    let Some(observed) = observed else {
        let example = lesson(Step::Verify).by_hand.into_iter().find_map(|block| match block {
            Block::Code(line) => Some(line.replace('\n', "\n    ")),
            Block::Text(_) => None,
        });
        let example = example.unwrap_or_default();
        return Ok(format!(
            "{} All steps are done on {name}. Try it:\n    {example}\n\n",
            paint.good("✓")
        ));
    };
    Ok(told(loaded, member, &observed, paint))
}

fn told(loaded: &LoadedCluster, member: &Member, observed: &ObservedStep, paint: Paint) -> String {
    let (step, lesson) = (observed.step, lesson(observed.step));
    let position =
        Step::BOOTSTRAP.iter().position(|s| *s == step).map_or(0, |position| position + 1);
    let title = format!(
        "Step {position} of {}: {}, on {}",
        Step::BOOTSTRAP.len(),
        lesson.title,
        member.name
    );
    let mut out = format!("{}\n", paint.strong(&title));
    let rationale = lesson.why.iter().find_map(|block| match block {
        Block::Text(rationale) => Some(rationale.replace('\n', " ").replace('*', "")),
        Block::Code(_) => None,
    });
    for line in text::wrap(&in_short(&rationale.unwrap_or_default()), WIDE, "  ", "  ") {
        out = out + &line + "\n";
    }
    let mut commands = Vec::new();
    for (task, done, differences) in &observed.tasks {
        let Some(item) = checklist_item(&task.plan()) else { continue };
        let output = differences.first().map_or("", String::as_str);
        let (sign, detail) =
            if *done { (paint.good("✓"), item.looks) } else { (paint.bad("✗"), output) };
        // Writing to a String cannot fail.
        let _ = writeln!(out, "  {sign} {:24} {detail}", item.so);
        if !done {
            commands.push(item.line.unwrap_or_else(|| WHOLE_FILE.to_owned()));
        }
    }
    let output: Vec<_> =
        observed.tasks.iter().flat_map(|(.., differences)| differences.clone()).collect();
    for mistake in common_mistakes::find(&loaded.cluster, member, &output, &observed.beside) {
        let _ = writeln!(out, "  {} {} {}", paint.look("!"), mistake.says, mistake.remedy);
    }
    let commands = format!("Type this, or do it your own way:   {}", commands.join("; "));
    let commands = text::wrap(&commands, WIDE, "  ", "    ").join("\n");
    format!("{out}{commands}\n  To check again, type exit and run the same command.\n\n")
}

/// Keeps the sentences that fit in two lines, so that the lesson and the login banner fit on
/// screen.
fn in_short(rationale: &str) -> String {
    let mut short = String::new();
    for sentence in rationale.split_inclusive(". ") {
        if !short.is_empty() && short.len() + sentence.len() > 2 * WIDE - 10 {
            break;
        }
        short += sentence;
    }
    short
}
