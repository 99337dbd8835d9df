//! `quorate course`: writes a course to change, and tests one.

use std::{
    io::{self, Write},
    net::Ipv4Addr,
    os::unix::process::CommandExt,
    path::{Path, PathBuf},
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
};

use clap::{Args, Subcommand};
use color_eyre::eyre::{Result, WrapErr};
use serde_json::json;
use signal_hook::consts::{SIGHUP, SIGINT, SIGTERM};

use crate::{
    app::{
        Exit,
        course::{
            ChosenCourse, folder,
            trial::{self, Outcome, Scope, TestLab, Verdict},
        },
        machines::{ensure_startable, refuse_if_blocked},
        user_files::parse_path,
    },
    base::platform,
    cli::{
        args::GlobalArgs,
        error::usage_error,
        machines::{explained_root_command, start_error},
        output::print_note,
    },
    cluster::Release,
    logic::{record::Record, script::quote},
    runtime::{
        history::runs,
        practice::{self, Options},
    },
    ui::plain::lines::Paint,
};

#[derive(Debug, Subcommand)]
pub(crate) enum CourseCommand {
    /// Write the built-in course into a new folder, as a start for your own
    New {
        /// The folder to create
        folder: String,
    },
    /// Do each exercise on temporary practice machines, and test its checks and the predictions
    Test(TestArgs),
}

#[derive(Debug, Args)]
pub(crate) struct TestArgs {
    /// The course's folder
    folder: String,
    /// Test only this exercise; can be repeated
    #[arg(long, value_name = "NAME")]
    exercise: Vec<String>,
    /// The folder for the machines, which is deleted afterwards [default: beside that of practice]
    #[arg(long)]
    dir: Option<PathBuf>,
    /// Their /24 network [default: 198.18.31.0]
    #[arg(long)]
    subnet: Option<Ipv4Addr>,
    /// Their Debian release [default: bookworm]
    #[arg(long)]
    release: Option<Release>,
    /// Their number: 3, 5 or 7 [default: as many as the course names]
    #[arg(long, value_parser = ["3", "5", "7"])]
    machines: Option<String>,
    /// Run them in a user namespace, even if you can use sudo
    #[arg(long)]
    without_root: bool,
}

/// How many results there were of each kind.
#[derive(Default)]
struct Tally {
    passed: usize,
    skipped: usize,
    failed: usize,
}

pub(crate) fn course(global: &GlobalArgs, command: &CourseCommand) -> Result<Exit> {
    match command {
        CourseCommand::New { folder } => new(global, folder),
        CourseCommand::Test(args) => test(global, args),
    }
}

/// A report follows the course in its log. Says so if `--course` names another one.
pub(super) fn note_if_not_followed(global: &GlobalArgs, events: &[Record]) -> Result<()> {
    let Some(chosen) = global.chosen_course()? else { return Ok(()) };
    let logged = runs::split(events).into_iter().rev().find_map(|run| run.state.course);
    if logged.is_none_or(|logged| logged.digest != chosen.course.syllabus.digest) {
        let note = "quorate: the lab's last run did not follow this version of the course, and the \
                    report follows the run; to change that, run `quorate check` with --course";
        print_note(global, note)?;
    }
    Ok(())
}

fn new(global: &GlobalArgs, argument: &str) -> Result<Exit> {
    let path = parse_path(argument);
    folder::create(&path)?;
    let path = path.to_string_lossy();
    let path = quote(&path);
    let note = format!(
        "Wrote the course to {path}. Begin with its course.toml.\n  \
         Test it  quorate course test {path}\n  Do it    quorate --course {path}"
    );
    print_note(global, &note)?;
    Ok(Exit::Success)
}

fn test(global: &GlobalArgs, args: &TestArgs) -> Result<Exit> {
    let chosen = ChosenCourse::open(&args.folder)?;
    trial::check_scripts(chosen.course).map_err(|error| {
        usage_error(folder::describe(chosen.folder().unwrap_or(Path::new("built-in")), &error))
    })?;
    let exercises = trial::select(chosen.course, &args.exercise)?;
    let scope =
        Scope { course: chosen.course, exercises, has_predictions: args.exercise.is_empty() };
    refuse_if_blocked(practice::check_platform(platform::CURRENT).as_slice())?;
    let defaults = trial::default_options(args.without_root);
    let options = Options {
        dir: args.dir.clone().unwrap_or_else(|| defaults.dir.clone()),
        subnet: args.subnet.or(defaults.subnet),
        release: args.release,
        machines: args.machines.as_ref().and_then(|number| number.parse().ok()),
        course: chosen.for_new_machines(),
        ..defaults
    };
    if practice::needs_root() {
        ensure_startable(&options)?;
        let mut command = explained_root_command(global, &options)?;
        command.args(std::env::args_os().skip(1));
        if args.dir.is_none() {
            command.arg("--dir").arg(&options.dir);
        }
        return Err(command.exec()).wrap_err_with(|| start_error(&command));
    }
    let stop = Arc::new(AtomicBool::new(false));
    for signal in [SIGINT, SIGTERM, SIGHUP] {
        signal_hook::flag::register(signal, Arc::clone(&stop))
            .wrap_err("failed to handle signals")?;
    }
    let note = format!("The files are in order. Building machines in {}.", options.dir.display());
    let lab = TestLab::claim(options)?;
    // The machines have to be deleted even if nothing can be printed.
    let _ = print_note(global, &note);
    let (mut tally, folder) = (Tally::default(), chosen.folder().unwrap_or(Path::new("built-in")));
    let tested = lab.start(global.yes, &stop).and_then(|()| {
        trial::run(&lab, scope, &stop, &mut |outcome| {
            if print_outcome(global, folder, &outcome, &mut tally).is_err() {
                stop.store(true, Ordering::SeqCst);
            }
        })
    });
    lab.delete()?;
    if stop.load(Ordering::SeqCst) {
        let _ = print_note(global, "Stopped. The machines are deleted.");
        return Ok(Exit::Stopped);
    }
    tested?;
    let Tally { passed, skipped, failed } = tally;
    let summary =
        format!("{passed} passed, {failed} failed, {skipped} skipped. The machines are deleted.");
    print_note(global, &summary)?;
    Ok(if failed == 0 { Exit::Success } else { Exit::Incomplete })
}

fn print_outcome(
    global: &GlobalArgs,
    course: &Path,
    outcome: &Outcome,
    tally: &mut Tally,
) -> io::Result<()> {
    let (paint, subject) = (Paint(global.output_options().color), outcome.subject);
    let (counter, line, value) = match &outcome.verdict {
        Verdict::Passed(proved) => (
            &mut tally.passed,
            format!("{} {subject}: {proved}", paint.green("✓")),
            json!({ "subject": subject, "result": "passed", "message": proved }),
        ),
        Verdict::Skipped(reason) => (
            &mut tally.skipped,
            format!("{} {subject}: skipped: {reason}", paint.yellow("!")),
            json!({ "subject": subject, "result": "skipped", "message": reason }),
        ),
        Verdict::Failed(error) => (
            &mut tally.failed,
            format!("{} {}", paint.red("✗"), folder::describe(course, error)),
            json!({
                "subject": subject,
                "result": "failed",
                "message": error.problem,
                "file": error.location.file,
                "line": error.location.line,
            }),
        ),
    };
    *counter += 1;
    if global.json {
        writeln!(io::stdout(), "{value}")
    } else if global.quiet && matches!(outcome.verdict, Verdict::Passed(_)) {
        Ok(())
    } else {
        writeln!(io::stdout(), "{line}")
    }
}
