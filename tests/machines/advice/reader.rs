//! Carries out a script: someone who reads what quorate or the manual says, and types it.

use std::{
    collections::BTreeMap,
    fs,
    panic::{self, AssertUnwindSafe},
    path::Path,
    thread,
    time::{Duration, Instant},
};

use super::{
    catalog::{self, Wording},
    script::{Action, Place, Script, Shell, Statement},
    text::{commands, replace_word},
    workplace::Workplace,
};
use crate::{
    shared::{commands::root, session::Session},
    support::{
        application::install_packages_on,
        client::Client,
        foreign::Foreign,
        lab::{Lab, program},
        run::{RunOutput, is_load_warning, remedy_in},
        verdict,
    },
};

const UNTIL_TIMEOUT: Duration = Duration::from_mins(1);

struct Reader<'a> {
    screen: Option<Session>,
    workplace: Workplace<'a>,
    /// The values of the placeholders in advised commands.
    placeholders: BTreeMap<String, String>,
    last_shell: Option<Shell>,
    last_output: String,
    /// The commands of the current advice, and whether each has been run.
    commands: Vec<(String, bool)>,
    /// The commands of each advice that `and` has joined to the current one.
    joined: Vec<Vec<String>>,
    writer: Option<Client>,
    /// The problems that have been reported, and are not resolved yet.
    problems: Vec<Problem>,
    /// Every command and its output, for the message of a failure.
    transcript: Vec<String>,
}

struct Problem {
    reported_by: Shell,
    sign: Sign,
}

/// How an output shows a problem.
enum Sign {
    Finding(Wording),
    Remedy(Wording),
    Text(String),
}

impl Sign {
    /// The line with the advice.
    fn find_in<'a>(&self, output: &'a str) -> Option<&'a str> {
        match self {
            Self::Finding(wording) => wording.find_in(output),
            Self::Remedy(wording) => output.lines().find(|line| wording.is_remedy(line)),
            Self::Text(text) => output.lines().find(|line| line.contains(text)),
        }
    }
}

pub(crate) fn run(lab: &Lab, script: &Script) {
    run_with(&program(), lab, script);
}

/// `program` is the quorate that the script's commands start.
pub(crate) fn run_with(program: &Path, lab: &Lab, script: &Script) {
    let mut reader = Reader {
        workplace: Workplace::new(lab, script.path.parent().expect("a topic"), program),
        placeholders: [("CLUSTER".to_owned(), "icc-etcd/".to_owned())].into(),
        screen: None,
        last_shell: None,
        last_output: String::new(),
        commands: Vec::new(),
        joined: Vec::new(),
        writer: None,
        problems: Vec::new(),
        transcript: Vec::new(),
    };

    let compares_verdicts =
        std::env::var_os("QUORATE_VERDICTS").is_some() || script.compares_verdicts();

    for statement in script.statements() {
        let result = panic::catch_unwind(AssertUnwindSafe(|| reader.perform(&statement)));
        let mut result = result.unwrap_or_else(|_| Err("see the panic above".to_owned()));
        if result.is_ok() && compares_verdicts && is_failing_check(&statement) {
            result = verdict::compare(lab, &reader.workplace.cluster_file()).map(drop);
        }

        if let Err(error) = result {
            let Statement { line, text, .. } = statement;
            let transcript = reader.transcript.join("\n");
            panic!("{transcript}\n{}:{line}: {text}\n{error}", script.path.display());
        }
    }

    if std::env::var_os("QUORATE_TRANSCRIPT").is_some() {
        println!("{}\n{}", script.name, reader.transcript.join("\n"));
    }
}

fn is_failing_check(statement: &Statement) -> bool {
    statement.text.ends_with("$ quorate check icc-etcd/") && statement.exit_codes == [1]
}

impl Reader<'_> {
    fn perform(&mut self, statement: &Statement) -> Result<(), String> {
        let Statement { action, exit_codes, joins_advice, .. } = statement;
        let lab = self.workplace.lab;
        match action {
            Action::Run(shell) => self.run(shell, exit_codes).map(drop)?,
            Action::Until(shell) => self.repeat(shell, exit_codes)?,
            Action::Let { name, shell } => {
                let value = self.run(shell, exit_codes)?.trim().to_owned();
                self.workplace.variables.insert(name.clone(), value.clone());
                self.placeholders.insert(name.clone(), value);
            }
            Action::Prints(text) if self.count(text) == 0 => return Err("not printed".to_owned()),
            Action::Count { times, text } if self.count(text) != *times => {
                return Err(format!("printed {} times", self.count(text)));
            }
            Action::Prints(_) | Action::Count { .. } => {}
            Action::Finding { key, is_borrowed } => {
                let sign = if *is_borrowed { Sign::Remedy } else { Sign::Finding };
                let wordings = catalog::wordings().into_iter();
                let signs = wordings.filter(|wording| wording.key == *key).map(sign);
                self.note_problem(signs, *joins_advice)?;
            }
            Action::Advice(text) => {
                self.note_problem([Sign::Text(self.expand(text))], *joins_advice)?;
            }
            Action::Passage(passage) => {
                self.take_advice(&passage.text, passage.commands(), *joins_advice);
            }
            Action::Follow { place, start } => self.follow(place, start, exit_codes)?,
            Action::Resolved(shell) => self.check_resolved(shell.as_ref(), exit_codes)?,
            Action::Agree(state) => self.check_agreement(state)?,
            Action::Off(node) => lab.power_off(node),
            Action::Screen(action) => {
                let session = action.perform(self.screen.take(), &self.workplace);
                self.transcript.push(format!("{action:?}\n{}", session.text().trim_end()));
                self.screen = Some(session);
            }
            Action::Boot => lab.up(),
            Action::StartWriter => self.writer = Some(self.workplace.folder.client()),
            Action::CheckWriter => {
                self.workplace.folder.assert_healthy(self.writer.take().ok_or("no writer")?);
            }
            Action::Install { node, packages } => {
                install_packages_on(lab, node, &packages.split(' ').collect::<Vec<_>>());
            }
            Action::Foreign { layout, version, variables } => {
                let layout = root().join(format!("tests/machines/import/layouts/{layout}.sh"));
                Foreign::start(
                    lab,
                    version,
                    variables,
                    &fs::read_to_string(layout).expect("a layout"),
                );
            }
        }
        Ok(())
    }

    /// Checks that `status`, `check` and the screen all show this state.
    fn check_agreement(&mut self, state: &str) -> Result<(), String> {
        let agreement = verdict::compare(self.workplace.lab, &self.workplace.cluster_file())?;
        self.transcript.push(agreement.output.clone());
        self.last_output = agreement.output;
        if agreement.state == state {
            Ok(())
        } else {
            Err(format!("all agree on {}", agreement.state))
        }
    }

    /// Returns the standard output.
    fn run(&mut self, shell: &Shell, exit_codes: &[i32]) -> Result<String, String> {
        let runs = self.workplace.run(shell);
        self.last_shell = Some(shell.clone());
        self.last_output = runs.iter().map(RunOutput::output).collect();
        let seconds = runs.iter().map(|run| run.elapsed.as_secs()).max().unwrap_or_default();
        self.transcript.push(format!(
            "[{seconds} s] $ {}\n{}",
            shell.script,
            self.last_output.trim()
        ));

        match runs.iter().find(|run| !exit_codes.contains(&run.code)) {
            Some(run) => Err(format!("exit code {}, not {exit_codes:?}", run.code)),
            None => Ok(runs.into_iter().map(|run| run.stdout).collect()),
        }
    }

    fn repeat(&mut self, shell: &Shell, exit_codes: &[i32]) -> Result<(), String> {
        let deadline = Instant::now() + UNTIL_TIMEOUT;
        loop {
            match self.run(shell, exit_codes) {
                Err(_) if Instant::now() < deadline => self.transcript.pop(),
                result => return result.map(drop),
            };
            thread::sleep(Duration::from_millis(300));
        }
    }

    fn expand(&self, text: &str) -> String {
        let variables = self.workplace.variables.iter();
        variables.fold(text.to_owned(), |text, (name, value)| {
            replace_word(&text, &format!("${name}"), value)
        })
    }

    fn count(&self, text: &str) -> usize {
        // On a busy computer, any run can warn of slow machines.
        let mut is_about_load = false;
        let lines = self.last_output.lines().filter(|line| {
            if !line.starts_with(' ') {
                is_about_load = line.starts_with("! ") && is_load_warning(line);
            }
            !is_about_load || is_load_warning(text)
        });
        let text = self.expand(text);
        lines.map(|line| line.matches(&text).count()).sum()
    }

    /// Takes the advice for the first of these signs that the last output has.
    fn note_problem(
        &mut self,
        signs: impl IntoIterator<Item = Sign>,
        joins: bool,
    ) -> Result<(), String> {
        let with_line = |sign: Sign| Some((sign.find_in(&self.last_output)?.to_owned(), sign));
        let (line, sign) = signs.into_iter().find_map(with_line).ok_or("not reported")?;
        let advice = remedy_in(&line).unwrap_or(line.trim());
        self.take_advice(advice, commands(&format!("to fix: {advice}")), joins);
        self.problems
            .push(Problem { reported_by: self.last_shell.clone().ok_or("no command")?, sign });
        Ok(())
    }

    fn take_advice(&mut self, text: &str, commands: Vec<String>, joins: bool) {
        if joins {
            return self.joined.push(commands);
        }
        self.joined.clear();
        self.workplace.variables.insert("ADVICE".to_owned(), text.to_owned());
        self.commands = commands.into_iter().map(|command| (command, false)).collect();
    }

    /// A command that has been run is repeated if no other begins with `start`.
    fn follow(&mut self, place: &Place, start: &str, exit_codes: &[i32]) -> Result<(), String> {
        let missing = format!("the advice has only {:?}", self.commands);
        let candidates = self.commands.iter_mut().filter(|(command, _)| command.starts_with(start));
        let (command, has_run) = candidates.min_by_key(|(_, has_run)| *has_run).ok_or(missing)?;
        *has_run = true;

        let fill = |command: &String| {
            let placeholders = self.placeholders.iter();
            placeholders
                .fold(command.clone(), |text, (name, value)| replace_word(&text, name, value))
        };
        let command = fill(command);

        // The manual names the cluster by its folder, and quorate by its name.
        let by_name = |command: &str| command.replace("icc-etcd/", "icc-etcd");
        let is_same = |other: &String| by_name(&fill(other)) == by_name(&command);
        if let Some(others) = self.joined.iter().find(|others| !others.iter().any(is_same)) {
            return Err(format!("one advice has {command:?}, and another only {others:?}"));
        }

        // A user's shell continues after a failure.
        let shell = Shell { place: place.clone(), script: format!("set +e; {command}") };
        self.run(&shell, exit_codes).map(drop)
    }

    /// Checks the problem that was reported last.
    fn check_resolved(&mut self, shell: Option<&Shell>, exit_codes: &[i32]) -> Result<(), String> {
        let Problem { reported_by, sign } = self.problems.pop().ok_or("no problem is open")?;
        self.joined.clear();
        self.run(shell.unwrap_or(&reported_by), exit_codes)?;
        sign.find_in(&self.last_output).map_or(Ok(()), |_| Err("still reported".to_owned()))
    }
}
