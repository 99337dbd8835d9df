//! A shell on a node; where lines are wanted, with the lesson above its prompt.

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
        args::{How, Target},
        error::wrong,
        support::{
            find::{Found, find},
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

/// In place of a line to type.
const WHOLE_FILE: &str = "(the whole file: quorate plan --as sh)";
/// The width of it, in cells.
const WIDE: usize = 76;

#[derive(Debug, Args)]
pub(crate) struct ShellArgs {
    /// The member's name
    pub node: MemberName,
    #[command(flatten)]
    pub target: Target,
}

/// Becomes `ssh`: the terminal is all its own.
pub(crate) fn shell(how: &How, args: &ShellArgs) -> Result<Exit> {
    let found = find(&args.target)?;
    let member = found.member(&args.node)?;
    let person = io::stdin().is_terminal() && !how.wants_tui() && !how.quiet;
    if how.plain || person {
        let paint = Paint(how.manner().colour);
        let text = above(&found, member, paint).unwrap_or_else(|error| {
            // What is wrong is ssh's to tell, too, and the shell is what was asked for.
            format!("{} Cannot tell which step is next: {error}\n\n", paint.look("!"))
        });
        io::stderr().write_all(text.as_bytes())?;
    }
    let login = member.login.or(&found.cluster.login);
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

/// What stands above the prompt: the first step that does not hold there, as page 9 has it.
fn above(found: &Found, member: &Member, paint: Paint) -> Result<String> {
    let connect = over_ssh(found, Arc::new(ask::OnTerminal), false);
    let (name, vault) = (&member.name, vault(found)?);
    let material = vault.material(name).ok_or_else(|| {
        wrong(
            "the cluster file names no \
                                                             certificate for it",
        )
    })?;
    let seen = observe::first_open(&found.cluster, member, material, &connect)
        .map_err(|finding| wrong(format!("{} {}", finding.says, finding.cause)))?;
    let Some(seen) = seen else {
        let ask = lesson(Step::Verify).by_hand.into_iter().find_map(|block| match block {
            Block::Code(line) => Some(line.replace('\n', "\n    ")),
            Block::Text(_) => None,
        });
        let ask = ask.unwrap_or_default();
        return Ok(format!(
            "{} All steps are done on {name}. Try it:\n    {ask}\n\n",
            paint.good("✓")
        ));
    };
    Ok(told(found, member, &seen, paint))
}

fn told(found: &Found, member: &Member, seen: &ObservedStep, paint: Paint) -> String {
    let (step, lesson) = (seen.step, lesson(seen.step));
    let at = Step::BOOTSTRAP.iter().position(|s| *s == step).map_or(0, |at| at + 1);
    let title =
        format!("Step {at} of {}: {}, on {}", Step::BOOTSTRAP.len(), lesson.title, member.name);
    let mut out = format!("{}\n", paint.strong(&title));
    let why = lesson.why.iter().find_map(|block| match block {
        Block::Text(why) => Some(why.replace('\n', " ").replace('*', "")),
        Block::Code(_) => None,
    });
    for line in text::wrap(&in_short(&why.unwrap_or_default()), WIDE, "  ", "  ") {
        out = out + &line + "\n";
    }
    let mut type_in = Vec::new();
    for (task, holds, says) in &seen.tasks {
        let Some(tick) = checklist_item(&task.plan()) else { continue };
        let said = says.first().map_or("", String::as_str);
        let (sign, words) =
            if *holds { (paint.good("✓"), tick.looks) } else { (paint.bad("✗"), said) };
        // Writing to a String cannot fail.
        let _ = writeln!(out, "  {sign} {:24} {words}", tick.so);
        if !holds {
            type_in.push(tick.line.unwrap_or_else(|| WHOLE_FILE.to_owned()));
        }
    }
    let said: Vec<_> = seen.tasks.iter().flat_map(|(.., says)| says.clone()).collect();
    for wrong in common_mistakes::find(&found.cluster, member, &said, &seen.beside) {
        let _ = writeln!(out, "  {} {} {}", paint.look("!"), wrong.says, wrong.remedy);
    }
    let type_in = format!("Type this, or do it your own way:   {}", type_in.join("; "));
    let type_in = text::wrap(&type_in, WIDE, "  ", "    ").join("\n");
    format!("{out}{type_in}\n  To check again, type exit and run the same command.\n\n")
}

/// The first sentences, as many as two lines hold: what a login says comes below, and all of it
/// shall be in sight.
fn in_short(why: &str) -> String {
    let mut short = String::new();
    for sentence in why.split_inclusive(". ") {
        if !short.is_empty() && short.len() + sentence.len() > 2 * WIDE - 10 {
            break;
        }
        short += sentence;
    }
    short
}
