//! The wizard without machines: every login succeeds, except at .33, which times out.
//! Prints the result. For manual checks and the pty tests.

use std::{
    io::{self, Write},
    net::SocketAddr,
    sync::{Arc, Mutex, PoisonError},
    time::{Duration, UNIX_EPOCH},
};

use quorate::{
    app::user_files::completion::Completion,
    cluster::Member,
    logic::findings::{Key, found, values},
    runtime::{
        engine::{ConnectFailure, Connection, Connector},
        practice,
        ssh::{
            ByteStream, Call, Cancel, Host, HostError, ScriptOutput, Stream,
            connect::{AuthMethod, RootAccess},
        },
    },
    ui::{
        screen::{
            Context, Job, JobError, JobProgress, JobResult, Model, PageId,
            wizard::{Outcome, WizardJob, WizardResult},
        },
        terminal,
    },
};

/// The survey output of a fresh machine.
const SURVEY: &str = include_str!("../src/logic/survey/samples/survey-fresh.txt");

/// [`SURVEY`], with this computer's time, and a host name such as `db32`.
fn current_survey(member: &Member) -> String {
    let now = UNIX_EPOCH.elapsed().unwrap_or_default();
    let clock = format!("clock {:.9}", now.as_secs_f64());
    let address = member.address.to_string();
    let hostname = format!("hostname db{}", address.rsplit(['.', ':']).next().unwrap_or_default());

    let lines = SURVEY.lines().map(|line| match line.split_once(' ') {
        Some(("clock", _)) => &clock,
        Some(("hostname", _)) => &hostname,
        _ => line,
    });
    lines.flat_map(|line| [line, "\n"]).collect()
}

struct FakeConnector;

impl Connector for FakeConnector {
    fn connect(&self, member: &Member, _: &Cancel) -> Result<Connection, Box<ConnectFailure>> {
        if member.address.to_string().ends_with(".33") {
            let reason = "no answer within 10 s".to_owned();
            let finding = found(Key::NO_WAY_IN, Some(&member.name), values!(reason = reason));
            return Err(Box::new(ConnectFailure { reason, retryable: true, finding }));
        }

        let host = Box::new(FakeHost { survey: current_survey(member) });
        let (user, root) = ("ops".to_owned(), RootAccess::Sudo);
        Ok(Connection { host, user, auth_method: AuthMethod::NotRequired, root })
    }
}

/// The wizard's only script is the survey.
struct FakeHost {
    survey: String,
}

impl Host for FakeHost {
    fn run(
        &mut self,
        _: &[Call<'_>],
        _: &mut dyn FnMut(usize, Stream, &str),
    ) -> Result<Vec<ScriptOutput>, HostError> {
        let (stdout, stderr) = (self.survey.clone(), String::new());
        Ok(vec![ScriptOutput { status: 0, stdout, stderr, duration: Duration::ZERO }])
    }

    fn dial(&mut self, to: SocketAddr, _: Duration) -> Result<Box<dyn ByteStream + '_>, HostError> {
        Err(HostError::Unreachable { to, reason: "not a machine".to_owned() })
    }
}

/// No folder has a certificate in it, and the cluster file is kept in memory.
#[derive(Default)]
struct FakeServices(Mutex<String>);

impl terminal::Services for FakeServices {
    fn provides(&self, _: terminal::Service) -> bool {
        false
    }

    fn run(
        &self,
        job: Job,
        cancel: &Cancel,
        progress: &mut dyn FnMut(JobProgress),
    ) -> Option<JobResult> {
        let job = match job {
            Job::Wizard(job) => job,
            Job::CompletePath { prefix } => {
                return Some(JobResult::PathCompleted {
                    prefix,
                    completion: Completion::default(),
                });
            }
            _ => return None,
        };
        Some(JobResult::Wizard(match job {
            WizardJob::Scan { .. } => {
                WizardResult::HostChecked(practice::check(&practice::Options::default()))
            }
            WizardJob::TryLogin(request) => {
                return terminal::try_login(&FakeConnector, &request, cancel, progress);
            }
            WizardJob::ReadFolder(request) => {
                let result = Err(JobError::new(format!("No folder {}.", request.folder)));
                WizardResult::FolderRead { request, result }
            }
            WizardJob::WriteCsrs { folder, .. } => WizardResult::CsrsWritten(Ok(folder.into())),
            WizardJob::Save { answers, .. } => {
                *self.0.lock().unwrap_or_else(PoisonError::into_inner) = answers.cluster.to_toml();
                WizardResult::Saved(Ok(answers.folder.into()))
            }
            _ => return None,
        }))
    }
}

fn main() -> io::Result<()> {
    let (_prompter, questions) = terminal::prompter();
    let appearance = terminal::detect_appearance(|name| std::env::var(name).ok());
    let mut model =
        Model::from(Context { page: PageId::Welcome, appearance, ..Context::default() });
    let services = Arc::new(FakeServices::default());
    let backend = terminal::WizardBackend {
        questions,
        prompts_enabled: Arc::default(),
        services: Arc::clone(&services) as Arc<_>,
    };
    let outcome = terminal::wizard(&mut terminal::Session::default(), &mut model, backend)?;
    let text = services.0.lock().unwrap_or_else(PoisonError::into_inner);
    let output = match outcome {
        Ok(Outcome::NewCluster(_)) => text.clone(),
        other => format!("{other:?}\n"),
    };
    io::stdout().write_all(output.as_bytes())
}
