//! The wizard without machines: every login succeeds, except at .33, which times out.
//! Prints the result. For manual checks and the pty tests.

use std::{
    io::{self, Write},
    path::PathBuf,
    sync::{Arc, Mutex, PoisonError},
};

use quorate::{
    cluster::{Cluster, Member, MemberName, file},
    engine::{ConnectFailure, Connection, Connector},
    event::Finding,
    practice,
    screen::{
        Context, Model, Msg, PageId,
        answers::{
            certificates::{FolderContents, FolderRequest},
            etcd::{Answers, SaveError},
        },
        input::form::Completion,
        pages::welcome::MenuItem,
    },
    ssh::{Cancel, connect::AuthMethod, scripted::ScriptedHost},
    tui,
};

/// The survey output of a fresh machine.
const SURVEY: &str = include_str!("../src/survey/samples/survey-fresh.txt");

struct FakeConnector;

impl Connector for FakeConnector {
    fn connect(&self, member: &Member, _: &Cancel) -> Result<Connection, Box<ConnectFailure>> {
        if member.address.to_string().ends_with(".33") {
            let message = format!("{} is not reached.", member.name);
            let finding = Finding::stop("not-reached", Some(&member.name), message, "", "");
            let reason = "no answer within 10 s".to_owned();
            return Err(Box::new(ConnectFailure { reason, retryable: true, finding }));
        }
        let host = Box::new(ScriptedHost::default().expect("survey", 0, SURVEY));
        let (user, root) = ("ops".to_owned(), "sudo".to_owned());
        Ok(Connection { host, user, auth_method: AuthMethod::NotRequired, root_method: root })
    }
}

/// No folder has a certificate in it, and the cluster file is kept in memory.
#[derive(Default)]
struct InMemoryFiles(Mutex<String>);

impl tui::Files for InMemoryFiles {
    fn sort(&self, request: &FolderRequest) -> Option<Result<FolderContents, String>> {
        Some(Err(format!("No folder {}.", request.folder)))
    }

    fn complete(&self, _: &str) -> Completion {
        Completion::default()
    }

    fn request(
        &self,
        _: &Cluster,
        folder: &str,
        _: &[MemberName],
        _: &[String],
    ) -> Result<PathBuf, String> {
        Ok(folder.into())
    }

    fn save(&self, answers: &Answers, _: bool) -> Result<PathBuf, SaveError> {
        *self.0.lock().unwrap_or_else(PoisonError::into_inner) = file::write(&answers.cluster);
        Ok(answers.folder.clone().into())
    }
}

fn main() -> io::Result<()> {
    let (_prompter, questions) = tui::prompter();
    let appearance = tui::detect_appearance(|name| std::env::var(name).ok());
    let model = Model::from(Context { page: PageId::Welcome, appearance, ..Context::default() });
    let files = Arc::new(InMemoryFiles::default());
    let services = tui::WizardServices {
        connector: Arc::new(FakeConnector),
        questions,
        prompts_enabled: Arc::default(),
        scan: Box::new(|emit| {
            emit(Msg::HostChecked(practice::check(&practice::Options::default())));
        }),
        files: Arc::clone(&files) as Arc<_>,
        import: None,
    };
    let (exit, mut model) = tui::wizard(&mut tui::Session::default(), model, services)?;
    let text = files.0.lock().unwrap_or_else(PoisonError::into_inner);
    let output = match model.menu_choice.take() {
        Some(MenuItem::NewCluster(_)) => text.clone(),
        other => format!("{exit:?} {other:?}\n"),
    };
    io::stdout().write_all(output.as_bytes())
}
