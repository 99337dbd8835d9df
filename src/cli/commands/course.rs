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
        stream,
    },
    cluster::Release,
    logic::script::quote,
    runtime::{
        history::runs::Run,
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

impl Tally {
    fn add(&mut self, verdict: &Verdict) {
        match verdict {
            Verdict::Passed(_) => self.passed += 1,
            Verdict::Skipped(_) => self.skipped += 1,
            Verdict::Failed(_) => self.failed += 1,
        }
    }
}

pub(crate) fn course(global: &GlobalArgs, command: &CourseCommand) -> Result<Exit> {
    match command {
        CourseCommand::New { folder } => new(global, folder),
        CourseCommand::Test(args) => test(global, args),
    }
}

/// A report follows the course in its log. Prints a note if `--course` names another one.
pub(super) fn note_if_not_followed(global: &GlobalArgs, runs: &[Run]) -> Result<()> {
    let Some(chosen) = global.chosen_course()? else { return Ok(()) };
    let logged = runs.iter().rev().find_map(|run| run.state.course.as_ref());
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
    let course_folder = chosen.folder().unwrap_or(Path::new("built-in"));
    trial::check_scripts(chosen.course)
        .map_err(|error| usage_error(folder::describe(course_folder, &error)))?;
    let exercises = trial::select(chosen.course, &args.exercise)?;
    let scope =
        Scope { course: chosen.course, exercises, has_predictions: args.exercise.is_empty() };

    refuse_if_blocked(practice::check_platform(platform::CURRENT).as_slice())?;
    let options = machine_options(args, &chosen);
    if practice::needs_root() {
        return exec_as_root(global, args, &options);
    }
    test_on_machines(global, options, scope, course_folder)
}

fn machine_options(args: &TestArgs, chosen: &ChosenCourse) -> Options {
    let defaults = trial::default_options(args.without_root);
    Options {
        dir: args.dir.clone().unwrap_or_else(|| defaults.dir.clone()),
        subnet: args.subnet.or(defaults.subnet),
        release: args.release,
        machines: args.machines.as_ref().and_then(|number| number.parse().ok()),
        course: chosen.for_new_machines(),
        ..defaults
    }
}

/// Replaces this process with the same command as root, and returns only on error.
fn exec_as_root(global: &GlobalArgs, args: &TestArgs, options: &Options) -> Result<Exit> {
    ensure_startable(options)?;
    let mut command = explained_root_command(global, options)?;
    command.args(std::env::args_os().skip(1));
    if args.dir.is_none() {
        command.arg("--dir").arg(&options.dir);
    }
    Err(command.exec()).wrap_err_with(|| start_error(&command))
}

/// Builds the machines, runs the tests, and deletes the machines whatever the result.
fn test_on_machines(
    global: &GlobalArgs,
    options: Options,
    scope: Scope,
    course_folder: &Path,
) -> Result<Exit> {
    let stop = Arc::new(AtomicBool::new(false));
    for signal in [SIGINT, SIGTERM, SIGHUP] {
        signal_hook::flag::register(signal, Arc::clone(&stop))
            .wrap_err("failed to handle signals")?;
    }

    let note = format!("The files are in order. Building machines in {}.", options.dir.display());
    let lab = TestLab::claim(options)?;
    // The machines have to be deleted even if nothing can be printed.
    let _ = print_note(global, &note);

    let mut tally = Tally::default();
    let tested = lab.start(global.yes, &stop).and_then(|()| {
        trial::run(&lab, scope, &stop, &mut |outcome| {
            tally.add(&outcome.verdict);
            if print_outcome(global, course_folder, &outcome).is_err() {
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

fn print_outcome(global: &GlobalArgs, course_folder: &Path, outcome: &Outcome) -> io::Result<()> {
    if global.json {
        return writeln!(stream::stdout(), "{}", outcome_json(outcome));
    }

    let paint = Paint(global.output_options().color);
    let subject = outcome.subject;
    let line = match &outcome.verdict {
        Verdict::Passed(_) if global.quiet => return Ok(()),
        Verdict::Passed(proved) => format!("{} {subject}: {proved}", paint.green("✓")),
        Verdict::Skipped(reason) => format!("{} {subject}: skipped: {reason}", paint.warning("!")),
        Verdict::Failed(error) => {
            format!("{} {}", paint.red("✗"), folder::describe(course_folder, error))
        }
    };
    writeln!(stream::stdout(), "{line}")
}

fn outcome_json(outcome: &Outcome) -> serde_json::Value {
    let subject = outcome.subject;
    match &outcome.verdict {
        Verdict::Passed(proved) => {
            json!({ "subject": subject, "result": "passed", "message": proved })
        }
        Verdict::Skipped(reason) => {
            json!({ "subject": subject, "result": "skipped", "message": reason })
        }
        Verdict::Failed(error) => json!({
            "subject": subject,
            "result": "failed",
            "message": error.problem,
            "file": error.location.file,
            "line": error.location.line,
        }),
    }
}
