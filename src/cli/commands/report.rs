//! `quorate report`: writes the report about a lab, or verifies reports.

use std::{
    fmt::Display,
    io::{self, IsTerminal, Write},
    path::{Path, PathBuf},
};

use clap::Args;
use color_eyre::eyre::Result;

use super::export::{Recording, anonymize_events, write_and_announce};
use crate::{
    app::{
        Exit,
        recordings::{check_output_path, demo_start, find_log, lab_runs},
        report_file,
        submissions::{self, Listing, Submission},
    },
    base::{sanitize, words::count},
    cli::{
        args::GlobalArgs,
        error::usage_error,
        output::{print_note, terminal_width},
        stream,
    },
    logic::student::Student,
    runtime::history::runs::{self, Run},
    ui::{
        export::report::{
            self, Detail, answers,
            marks::{self, Row},
            name,
            statement::StatedWork,
            verify,
        },
        plain::ask,
    },
};

#[derive(Debug, Args)]
#[expect(clippy::struct_excessive_bools, reason = "independent command-line flags")]
pub(crate) struct ReportArgs {
    /// The lab's last run: "last", "demo" or a day (2026-11-22); or a file, for only its runs
    #[arg(default_value = "last")]
    pub log: String,
    /// Add every command that ran
    #[arg(long)]
    pub commands: bool,
    /// Write to this file instead of standard output
    #[arg(short, long, value_name = "FILE")]
    pub out: Option<PathBuf>,
    /// Replace the names and addresses of machines, people and the cluster
    #[arg(long)]
    pub anonymous: bool,
    /// Replace an existing file; the answers in a report are kept
    #[arg(long)]
    pub force: bool,
    /// Check a report's IDs, name and checksums; with several files or a folder, print a table
    #[arg(long, num_args = 1.., value_name = "FILE|FOLDER", conflicts_with_all = ["log", "commands", "out", "anonymous", "force"])]
    pub verify: Vec<PathBuf>,
    /// Print the table of --verify as CSV, for a spreadsheet
    #[arg(long, requires = "verify")]
    pub csv: bool,
    /// Print the answers in the reports of --verify as Markdown, question by question
    #[arg(long, requires = "verify", conflicts_with = "csv")]
    pub answers: bool,
}

pub(crate) fn report(global: &GlobalArgs, args: &ReportArgs) -> Result<Exit> {
    if args.csv && global.json {
        return Err(usage_error("--csv and --json are two formats; choose one"));
    }
    if args.answers && global.json {
        return Err(usage_error("--answers and --json are two formats; choose one"));
    }
    if !args.verify.is_empty() {
        return verify_reports(global, args);
    }
    if let Some(out) = &args.out {
        check_output_path(out, args.force)?;
    }

    let runs = load_runs(global, args)?;
    let detail = if args.commands { Detail::Commands } else { Detail::Summary };
    let text = report::of_runs(&runs, detail);

    if let Some(out) = &args.out {
        let is_lab = runs.iter().any(|run| run.state.machines().is_lab());
        return save(global, args, out, text, is_lab);
    }
    stream::stdout().write_all(text.as_bytes())?;
    Ok(Exit::Success)
}

/// The runs of the whole lab, or only those in the file that the user has named.
fn load_runs(global: &GlobalArgs, args: &ReportArgs) -> Result<Vec<Run>> {
    let keep =
        if args.commands || args.anonymous { std::convert::identity } else { Run::condensed };
    let named = Recording::open(global.quiet, &args.log)?.events;
    let runs = match find_log(&args.log).ok().filter(|log| *log != Path::new(&args.log)) {
        Some(log) => lab_runs(&log, keep),
        None => runs::split(&named).into_iter().map(keep).collect(),
    };
    super::course::note_if_not_followed(global, &runs)?;
    if !args.anonymous {
        return Ok(runs);
    }

    let events: Vec<_> = runs.into_iter().flat_map(|run| run.events).collect();
    Ok(runs::split(&anonymize_events(&events, &mut [])?))
}

/// Writes the report. The answers in a report that it replaces stay.
fn save(
    global: &GlobalArgs,
    args: &ReportArgs,
    out: &Path,
    mut text: String,
    is_lab: bool,
) -> Result<Exit> {
    if let Some(earlier) = report_file::read_earlier(out)? {
        // Answers can contain names.
        if !args.anonymous {
            text = answers::carry_over(&text, &earlier);
        }
        if answers::has_other_text(&earlier, &text) {
            let kept = report_file::keep(out)?;
            let note = "has text that the new report lacks, so it is kept as";
            writeln!(stream::stderr(), "{} {note} {}", out.display(), kept.display())?;
        }
    }

    let lacks_name = is_lab && !args.anonymous && name::is_missing(&text);
    // A log that is named by its path may be someone else's.
    let is_own = args.log != "demo" && !Path::new(&args.log).is_file();
    if lacks_name
        && is_own
        && let Some(student) = ask_for_name(global)
    {
        text = name::fill_in(&text, &student);
    }

    let exit = write_and_announce(global, out, text.as_bytes(), args.force)?;
    if lacks_name && name::is_missing(&text) {
        print_note(global, "It has no name. Type yours into the row \"submitted by\".")?;
    }
    if is_lab {
        print_open_work(global, &text)?;
    }
    Ok(exit)
}

/// `None` if the user leaves it empty, or is not at a terminal.
fn ask_for_name(global: &GlobalArgs) -> Option<Student> {
    if global.yes || global.quiet || global.json || !io::stdin().is_terminal() {
        return None;
    }

    let mut question = "Your name, for the report: ".to_owned();
    loop {
        let typed = ask::line(&question).filter(|typed| !typed.trim().is_empty())?;
        match typed.parse::<Student>() {
            Ok(student) => return Some(student),
            Err(error) => question = format!("Try again; {error}: "),
        }
    }
}

/// Prints what the student has to do before handing in `report`.
fn print_open_work(global: &GlobalArgs, report: &str) -> io::Result<()> {
    let StatedWork { course, totals, missing, .. } = StatedWork::of(report);
    let are_optional = course.is_some() && totals.is_some_and(|totals| !totals.questions_required);

    match missing.as_deref() {
        Some([]) => print_note(global, "You have done all the required work on the machines.")?,
        Some(missing) => {
            print_note(
                global,
                &sanitize::text(&format!("Still missing: {}.", missing.join("; "))),
            )?;
        }
        None => {}
    }

    match answers::unanswered(report, None).map_or(0, |left| left.len()) {
        0 => Ok(()),
        left if are_optional => {
            print_note(global, &format!("It has {}.", count(left, "optional question")))
        }
        left => print_note(global, &format!("It has {} to answer.", count(left, "question"))),
    }
}

fn verify_reports(global: &GlobalArgs, args: &ReportArgs) -> Result<Exit> {
    let demo = &demo_start()?;
    let single = match args.verify.as_slice() {
        [file] if !file.is_dir() => Some(file),
        _ => None,
    };
    let course = global.chosen_course()?.map(|chosen| &chosen.course.syllabus);
    let mark = |name: &str, text: &str| Row::verify(name, text, demo, course);

    let mut checks = None;
    let rows = if let Some(file) = single {
        let name = file.display().to_string();
        let refuse = |error: &dyn Display| {
            usage_error(sanitize::text(&format!("failed to verify {name}: {error}")))
        };
        let text = submissions::read(file).map_err(|error| refuse(&error))?;
        checks = Some(verify::verify(&text, demo).map_err(|error| refuse(&error))?);
        vec![mark(&name, &text)]
    } else {
        verify_many(&args.verify, mark)?
    };
    let rows = marks::compare(rows);

    let checks = checks.map(|checks| checks.to_string());
    stream::stdout().write_all(&format_marks(global, args, &rows, checks.as_deref())?)?;
    Ok(if rows.iter().any(Row::is_suspect) { Exit::Incomplete } else { Exit::Success })
}

/// Marks each report in `paths`, which are files or folders. `mark` takes a name and the content.
fn verify_many(paths: &[PathBuf], mark: impl Fn(&str, &str) -> Row) -> Result<Vec<Row>> {
    let listing = Listing::of(paths);
    // Even with --quiet, since it may be a student's only file.
    for (path, reason) in &listing.skipped {
        let path = sanitize::line(path.as_os_str().as_encoded_bytes());
        writeln!(stream::stderr(), "Skipped {path}: {reason}")?;
    }

    let rows = listing.read()?.map(|Submission { path, text }| {
        let name = path.display().to_string();
        match text {
            Ok(text) => mark(&name, &text),
            Err(error) => Row::unreadable(&name, &error.to_string()),
        }
    });
    Ok(rows.collect())
}

/// `checks` lists what was verified, if the user has named a single report.
fn format_marks(
    global: &GlobalArgs,
    args: &ReportArgs,
    rows: &[Row],
    checks: Option<&str>,
) -> Result<Vec<u8>> {
    if args.csv {
        return Ok(marks::csv(rows)?);
    }

    let text = if global.json {
        let lines = rows.iter().map(|row| Ok(serde_json::to_string(row)? + "\n"));
        lines.collect::<Result<String>>()?
    } else if args.answers {
        marks::answer_sheet(rows)
    } else if let Some(checks) = checks {
        marks::rows_of_table(rows, terminal_width()) + &sanitize::text(checks)
    } else {
        marks::table(rows, terminal_width())
    };
    Ok(text.into_bytes())
}
