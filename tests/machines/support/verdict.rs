//! `status`, `check` and the screen agree on a cluster's state, and give no conflicting remedy.

use std::{
    collections::BTreeSet,
    fs,
    path::Path,
    time::{Duration, Instant},
};

use super::{
    lab::{Lab, program},
    run::RunOutput,
};
use crate::shared::session::Session;

/// How one state appears in each of the three.
struct State {
    /// `health` in `status --json`.
    id: &'static str,
    check: &'static [&'static str],
    badges: &'static [&'static str],
}

static STATES: [State; 4] = [
    State { id: "healthy", check: &["is up"], badges: &["HEALTHY"] },
    State { id: "degraded", check: &["is degraded"], badges: &["DEGRADED"] },
    State {
        id: "no-writes",
        check: &["is down", "has no quorum", "accepts no writes", "is not set up"],
        badges: &["NO QUORUM", "NO WRITES", "STOPPED"],
    },
    State { id: "unknown", check: &["could not be checked"], badges: &["UNKNOWN"] },
];

/// The commands that change members, or the certificates that they get.
const REPAIRS: [&str; 7] =
    ["up", "replace", "recover", "restore", "reset", "defrag", "certs renew"];

/// Compares the three during a fault. Does nothing in the gate, which has no time for it.
#[track_caller]
pub(crate) fn assert_agreement(lab: &Lab, file: &str) {
    if !lab.fixture().in_gate
        && let Err(error) = compare(lab, Path::new(file))
    {
        panic!("{error}");
    }
}

pub(crate) struct Agreement {
    /// As `health` in `status --json`.
    pub(crate) state: &'static str,
    /// What the three have shown.
    pub(crate) output: String,
}

/// The three cannot look at the same moment, so a disagreement is retried if `status` shows that
/// the state has changed meanwhile.
pub(crate) fn compare(lab: &Lab, file: &Path) -> Result<Agreement, String> {
    let deadline = Instant::now() + Duration::from_mins(3);
    loop {
        // The test's own run logs stay as they are.
        let home = tempfile::tempdir().expect("a folder");
        let observer = Observer { lab, file, home: home.path() };
        let (name, state) = observer.state()?;
        let result = observer.compare(&name, state);
        if result.is_ok() || observer.state()?.1.id == state.id || Instant::now() > deadline {
            return result;
        }
    }
}

struct Observer<'a> {
    lab: &'a Lab,
    file: &'a Path,
    home: &'a Path,
}

impl Observer<'_> {
    fn run(&self, args: &[&str]) -> RunOutput {
        let mut command = self.lab.isolated_command();
        command.arg(program()).args(args).arg(self.file).env("QUORATE_STATE", self.home);
        let started_at = Instant::now();
        RunOutput::new(&command.output().expect("quorate starts"), started_at.elapsed())
    }

    /// The cluster's name and state, according to `status`.
    fn state(&self) -> Result<(String, &'static State), String> {
        let run = self.run(&["status", "--json", "--quiet"]);
        let json: serde_json::Value =
            serde_json::from_str(&run.stdout).map_err(|_| run.output())?;
        let state = STATES.iter().find(|state| json["health"] == state.id).expect("a state");
        Ok((json["cluster"].as_str().expect("a name").to_owned(), state))
    }

    fn compare(&self, name: &str, state: &State) -> Result<Agreement, String> {
        let status = self.run(&["status"]).output();
        let check = self.run(&["check", "--plain"]).stdout;
        let screen = self.screen(name, state);
        let output = format!("status:\n{status}\ncheck:\n{check}\nscreen:\n{screen}");

        let verdict = check.lines().last().unwrap_or_default();
        let problem =
            if !state.check.iter().any(|words| verdict.contains(&format!(" {name} {words}"))) {
                "`check` has another verdict"
            } else if !has_badge(&screen, state) {
                "the screen has another badge"
            } else if conflicts(&status, &check) {
                "`status` advises another repair than `check`"
            } else if conflicts(&screen, &check) {
                "the screen advises another repair than `check`"
            } else if output.contains(" routines:") || status.contains(" alert ") {
                "an error of OpenSSL is shown"
            } else {
                return Ok(Agreement { state: state.id, output });
            };
        Err(format!("{output}\nThe state is {}, but {problem}.", state.id))
    }

    /// The cluster's page, once it has the badge of `state`, or has had the time for several polls.
    fn screen(&self, name: &str, state: &State) -> String {
        let known = self.home.join("clusters");
        fs::create_dir_all(&known).expect("a folder");
        fs::write(known.join(name), self.file.display().to_string()).expect("a file");

        let environment = [("QUORATE_STATE", self.home), ("cd", self.home)];
        let mut session = Session::start_with_env(&program(), &[], (120, 40), &environment);
        session.answer("Enter open", "\r");
        session
            .wait_until("a verdict", 9, |screen| STATES.iter().any(|any| has_badge(screen, any)));

        let deadline = Instant::now() + Duration::from_secs(40);
        let is_ready = |text: &str| has_badge(text, state) && !text.contains("Asking the members");
        while !is_ready(&session.text()) && Instant::now() < deadline {
            session.read(Duration::from_millis(50));
        }
        session.text()
    }
}

fn has_badge(screen: &str, state: &State) -> bool {
    let header = screen.lines().next().unwrap_or_default();
    state.badges.iter().any(|badge| header.contains(badge))
}

/// Whether `output` advises a repair that `check`, which looks deepest, does not.
fn conflicts(output: &str, check: &str) -> bool {
    let repairs = |text: &str| -> BTreeSet<_> {
        REPAIRS.into_iter().filter(|verb| text.contains(&format!("quorate {verb} "))).collect()
    };
    !repairs(output).is_subset(&repairs(check))
}
