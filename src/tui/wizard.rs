//! Runs the wizard: collects answers, tests nodes while the user types, and ends with a choice.

use std::{
    io,
    net::{IpAddr, ToSocketAddrs},
    panic::{AssertUnwindSafe, catch_unwind},
    path::PathBuf,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
        mpsc::{Receiver, SyncSender},
    },
    thread,
    time::Instant,
};

use super::{
    Question, Session,
    prompter::{self, PendingPrompts},
    spawn_job,
};
use crate::{
    cluster::{Address, Cluster, Member, MemberName},
    engine::{ConnectFailure, Connection, Connector, observe},
    screen::{
        Effect, Exit, Model, Msg,
        answers::{
            certificates::{FolderContents, FolderRequest},
            etcd::{Answers, SaveError},
            nodes::{LoginResult, LoginStage, SshRoute},
        },
        importing::{ImportJob, ImportReport},
        input::form::Completion,
        view,
    },
    ssh::{Cancel, ssh_config::Settings},
};

/// The wizard's access to files. Calls can be slow, so each one runs on its own thread.
pub trait Files: Send + Sync {
    /// Reads and classifies a folder of certificates. Returns `None` if a newer request has
    /// superseded this one. The error is a sentence for display.
    fn sort(&self, request: &FolderRequest) -> Option<Result<FolderContents, String>>;

    /// Completes a typed path.
    fn complete(&self, prefix: &str) -> Completion;

    /// Writes keys and signing requests for these members, or for all if there are none; returns
    /// the folder.
    ///
    /// # Errors
    /// If nothing could be written. The message is a sentence.
    fn request(
        &self,
        cluster: &Cluster,
        folder: &str,
        members: &[MemberName],
        problems: &[String],
    ) -> Result<PathBuf, String>;

    /// Writes the cluster file; `move_aside` allows renaming an existing one.
    ///
    /// # Errors
    /// If a file is in the way, or writing fails.
    fn save(&self, answers: &Answers, move_aside: bool) -> Result<PathBuf, SaveError>;
}

/// Checks the prerequisites for practice machines and finds known clusters, emitting each result.
/// The scan can be slow, so it runs on its own thread.
pub type LocalScan = dyn FnOnce(&mut dyn FnMut(Msg)) + Send;

pub type ImportRunner = dyn Fn(ImportJob) -> ImportReport + Send + Sync;

/// The wizard's access to the network and the file system.
pub struct WizardServices {
    pub connector: Arc<dyn Connector>,
    /// The receiver returned by [`super::prompter()`].
    pub questions: Receiver<Question>,
    /// Whether the screen accepts questions; if not, they stay unanswered.
    pub prompts_enabled: Arc<AtomicBool>,
    pub scan: Box<LocalScan>,
    pub files: Arc<dyn Files>,
    /// Needed for [`crate::screen::Capabilities::import`].
    pub import: Option<Arc<ImportRunner>>,
}

/// Shows the wizard, beginning with the model's page; returns the model with the answers and the
/// choice.
///
/// # Errors
/// If the terminal cannot be set up or written to.
pub fn wizard(
    session: &mut Session,
    mut model: Model,
    services: WizardServices,
) -> io::Result<(Exit, Model)> {
    let WizardServices { connector, questions, prompts_enabled, scan, files, import } = services;
    model.etcd.propose_token(Some(jiff::Zoned::now().year()));
    let pending = PendingPrompts::default();
    let forwarded = pending.clone();
    let mut cancel = Cancel::default();
    let start_threads = move |messages: &SyncSender<Msg>| {
        prompter::forward(questions, forwarded, messages.clone())?;
        let messages = messages.clone();
        thread::Builder::new().name("look".to_owned()).spawn(move || {
            // The send fails once the screen is closed.
            scan(&mut |msg| drop(messages.send(msg)));
        })?;
        Ok(())
    };
    let exit = session.show(&mut model, view, start_threads, |effect, messages| match effect {
        Effect::Reply { id, reply } => pending.answer(id, reply),
        Effect::AcceptPrompts(enabled) => {
            prompts_enabled.store(enabled, Ordering::SeqCst);
            if !enabled {
                pending.drop_all();
            }
        }
        Effect::CancelLogins => {
            cancel.cancel();
            cancel = Cancel::default();
        }
        Effect::TryLogin { name, alias, address, cluster } => {
            let (connector, cancel, sender) =
                (Arc::clone(&connector), cancel.clone(), messages.clone());
            let request = LoginRequest { name, alias, address, draft: cluster };
            spawn_job(&format!("try-{}", request.name), messages, move || {
                try_login(connector.as_ref(), &request, &cancel, &|msg| drop(sender.send(msg)))
            });
        }
        Effect::Import(job) => {
            let import = import.clone();
            spawn_job("import", messages, move || Some(Msg::Import(import?(job))));
        }
        other => run_file_effect(&files, other, messages),
    });
    // Login attempts are not joined; they notice the cancellation at their next step.
    cancel.cancel();
    prompts_enabled.store(false, Ordering::SeqCst);
    pending.drop_all();
    Ok((exit?, model))
}

/// Performs the effects that involve files, which can be slow.
fn run_file_effect(files: &Arc<dyn Files>, effect: Effect, messages: &SyncSender<Msg>) {
    let files = Arc::clone(files);
    match effect {
        Effect::Save { answers, move_aside } => {
            spawn_job("save", messages, move || Some(Msg::Saved(files.save(&answers, move_aside))));
        }
        Effect::ReadFolder(request) => spawn_job("sort", messages, move || {
            let result = files.sort(&request)?.map(Box::new);
            Some(Msg::FolderRead { request, result })
        }),
        Effect::CompletePath { prefix } => spawn_job("complete", messages, move || {
            let completion = files.complete(&prefix);
            Some(Msg::PathCompleted { prefix, completion })
        }),
        Effect::WriteCsrs { cluster, folder, members, problems } => {
            spawn_job("request", messages, move || {
                Some(Msg::CsrsWritten(files.request(&cluster, &folder, &members, &problems)))
            });
        }
        _ => {}
    }
}

struct LoginRequest {
    name: MemberName,
    /// The host alias to look up in the SSH config.
    alias: String,
    address: Option<Address>,
    /// The cluster as entered so far.
    draft: Box<Cluster>,
}

/// Tries to log in to a node. Returns `None` if it has no address yet, or on cancellation.
fn try_login(
    connector: &dyn Connector,
    request: &LoginRequest,
    cancel: &Cancel,
    emit: &dyn Fn(Msg),
) -> Option<Msg> {
    // A panic fails only this login, not the whole wizard.
    let login =
        catch_unwind(AssertUnwindSafe(|| log_in_and_survey(connector, request, cancel, emit)));
    let (address, login) = login.unwrap_or_else(|_| {
        let reason = "internal error; please report it".to_owned();
        request
            .address
            .map(|address| (address, LoginResult::Failed { stage: LoginStage::Connect, reason }))
    })?;
    Some(Msg::LoginFinished { address, login })
}

/// Finds the address, logs in, surveys the node and logs out; changes nothing.
fn log_in_and_survey(
    connector: &dyn Connector,
    request: &LoginRequest,
    cancel: &Cancel,
    emit: &dyn Fn(Msg),
) -> Option<(Address, LoginResult)> {
    let route = resolve_route(&request.alias);
    let address = request.address.or(route.address);
    let ssh_host = route.host.clone();
    emit(Msg::RouteResolved { name: request.name.clone(), route });
    let address = address?;
    let member = Member {
        name: request.name.clone(),
        address,
        login: request.draft.login.clone(),
        ssh_host,
    };
    let started_at = Instant::now();
    let login = match connector.connect(&member, cancel) {
        Ok(mut connection) => {
            let took_ms = u64::try_from(started_at.elapsed().as_millis()).ok();
            let survey =
                observe::survey(connection.host.as_mut(), &request.draft, &member, &Arc::default());
            let facts = survey.ok().and_then(Result::ok).map(Box::new);
            let Connection { user, auth_method, root_method: root, .. } = connection;
            LoginResult::LoggedIn { user, auth_method, root, took_ms, facts }
        }
        Err(failure) => {
            LoginResult::Failed { stage: failed_login_stage(&failure), reason: failure.reason }
        }
    };
    (!cancel.is_cancelled()).then_some((address, login))
}

fn failed_login_stage(failure: &ConnectFailure) -> LoginStage {
    match failure.finding.id.as_str() {
        "host-key-unknown" => LoginStage::NewKey,
        "host-key-changed" | "host-key-revoked" | "known-hosts" => LoginStage::ChangedKey,
        "login-refused" => LoginStage::Login,
        "no-root" => LoginStage::Root,
        _ => LoginStage::Connect,
    }
}

/// Looks the name up in ssh's configuration, then with this computer's resolver.
fn resolve_route(alias: &str) -> SshRoute {
    let config = Settings::for_alias(alias).ok().flatten();
    let host = config.as_ref().map(|_| alias.to_owned());
    let via = config.as_ref().map(|settings| settings.jump.clone()).unwrap_or_default();
    let target = config.map_or_else(|| alias.to_owned(), |settings| settings.host);
    // Names are only for logging in; peers need an address.
    let resolved = target.parse::<IpAddr>().ok().or_else(|| {
        let all = (target.as_str(), 22).to_socket_addrs().ok()?;
        // Loopback addresses are useless to other nodes.
        all.map(|address| address.ip()).find(|ip| !ip.is_loopback())
    });
    let address = resolved.and_then(|ip| ip.to_string().parse().ok());
    SshRoute { host, address, via, target: Some(target) }
}
