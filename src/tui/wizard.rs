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
        input::form::Completion,
        view,
    },
    ssh::{Cancel, ssh_config::Settings},
};

/// The wizard's access to files. Calls can be slow, so each one runs on its own thread.
pub trait Files: Send + Sync {
    /// Reads and classifies a folder of certificates. Returns `None` if a newer request has
    /// superseded this one. The error is a sentence for display.
    fn sort(&self, wanted: &FolderRequest) -> Option<Result<FolderContents, String>>;

    /// Completes a typed path.
    fn complete(&self, so_far: &str) -> Completion;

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
        troubles: &[String],
    ) -> Result<PathBuf, String>;

    /// Writes the cluster file; `move_aside` allows renaming an existing one.
    ///
    /// # Errors
    /// If a file is in the way, or writing fails.
    fn save(&self, made: &Answers, aside: bool) -> Result<PathBuf, SaveError>;
}

/// Checks the prerequisites for practice machines and finds known clusters, emitting each result.
/// The scan can be slow, so it runs on its own thread.
pub type LocalScan = dyn FnOnce(&mut dyn FnMut(Msg)) + Send;

/// The wizard's access to the network and the file system.
pub struct WizardServices {
    pub connector: Arc<dyn Connector>,
    /// The receiver returned by [`super::prompter()`].
    pub questions: Receiver<Question>,
    /// Whether the screen accepts questions; if not, they stay unanswered.
    pub prompts_enabled: Arc<AtomicBool>,
    pub scan: Box<LocalScan>,
    pub files: Arc<dyn Files>,
}

/// Shows the wizard, beginning with the model's page; returns the model with the answers and the
/// choice.
///
/// # Errors
/// If the terminal cannot be set up or written to.
pub fn wizard(
    session: &mut Session,
    mut model: Model,
    ways: WizardServices,
) -> io::Result<(Exit, Model)> {
    let WizardServices {
        connector: connect,
        questions,
        prompts_enabled: willing,
        scan: look,
        files,
    } = ways;
    model.etcd.propose_token(Some(jiff::Zoned::now().year()));
    let pending = PendingPrompts::default();
    let asked = pending.clone();
    let mut cancel = Cancel::default();
    let begin = move |messages: &SyncSender<Msg>| {
        prompter::forward(questions, asked, messages.clone())?;
        let messages = messages.clone();
        thread::Builder::new().name("look".to_owned()).spawn(move || {
            // The send fails once the screen is closed.
            look(&mut |msg| drop(messages.send(msg)));
        })?;
        Ok(())
    };
    let exit = session.show(&mut model, view, begin, |effect, messages| match effect {
        Effect::Reply { id, reply } => pending.answer(id, reply),
        Effect::AcceptPrompts(wanted) => {
            willing.store(wanted, Ordering::SeqCst);
            if !wanted {
                pending.drop_all();
            }
        }
        Effect::CancelLogins => {
            cancel.cancel();
            cancel = Cancel::default();
        }
        Effect::TryLogin { name, alias, address, cluster: sketch } => {
            let (connect, cancel, telling) =
                (Arc::clone(&connect), cancel.clone(), messages.clone());
            let row = Row { name, alias, address, draft: sketch };
            spawn_job(&format!("try-{}", row.name), messages, move || {
                try_row(connect.as_ref(), &row, &cancel, &|msg| drop(telling.send(msg)))
            });
        }
        other => run_file_effect(&files, other, messages),
    });
    // Login attempts are not joined; they notice the cancellation at their next step.
    cancel.cancel();
    willing.store(false, Ordering::SeqCst);
    pending.drop_all();
    Ok((exit?, model))
}

/// Performs the effects that involve files, which can be slow.
fn run_file_effect(files: &Arc<dyn Files>, effect: Effect, messages: &SyncSender<Msg>) {
    let files = Arc::clone(files);
    match effect {
        Effect::Save { answers: made, move_aside: aside } => {
            spawn_job("save", messages, move || Some(Msg::Saved(files.save(&made, aside))));
        }
        Effect::ReadFolder(wanted) => spawn_job("sort", messages, move || {
            let how = files.sort(&wanted)?.map(Box::new);
            Some(Msg::FolderRead { request: wanted, result: how })
        }),
        Effect::CompletePath { prefix: so_far } => spawn_job("complete", messages, move || {
            let how = files.complete(&so_far);
            Some(Msg::PathCompleted { prefix: so_far, completion: how })
        }),
        Effect::WriteCsrs { cluster, folder, members, problems: troubles } => {
            spawn_job("request", messages, move || {
                Some(Msg::CsrsWritten(files.request(&cluster, &folder, &members, &troubles)))
            });
        }
        _ => {}
    }
}

struct Row {
    name: MemberName,
    /// The host alias to look up in the SSH config.
    alias: String,
    address: Option<Address>,
    /// The cluster as entered so far.
    draft: Box<Cluster>,
}

/// Tries to log in to a node. Returns `None` if it has no address yet, or on cancellation.
fn try_row(connect: &dyn Connector, row: &Row, cancel: &Cancel, tell: &dyn Fn(Msg)) -> Option<Msg> {
    // A panic fails only this login, not the whole wizard.
    let tried = catch_unwind(AssertUnwindSafe(|| try_node(connect, row, cancel, tell)));
    let (address, tried) = tried.unwrap_or_else(|_| {
        let reason = "internal error; please report it".to_owned();
        row.address
            .map(|address| (address, LoginResult::Failed { stage: LoginStage::Connect, reason }))
    })?;
    Some(Msg::LoginFinished { address, login: tried })
}

/// Finds the address, logs in, surveys the node and logs out; changes nothing.
fn try_node(
    connect: &dyn Connector,
    row: &Row,
    cancel: &Cancel,
    tell: &dyn Fn(Msg),
) -> Option<(Address, LoginResult)> {
    let way = resolve_route(&row.alias);
    let address = row.address.or(way.address);
    let ssh_host = way.host.clone();
    tell(Msg::RouteResolved { name: row.name.clone(), route: way });
    let address = address?;
    let member =
        Member { name: row.name.clone(), address, login: row.draft.login.clone(), ssh_host };
    let began = Instant::now();
    let tried = match connect.connect(&member, cancel) {
        Ok(mut entry) => {
            let took_ms = u64::try_from(began.elapsed().as_millis()).ok();
            let seen = observe::survey(entry.host.as_mut(), &row.draft, &member, &Arc::default());
            let facts = seen.ok().and_then(Result::ok).map(Box::new);
            let Connection { user, auth_method: with, root_method: root, .. } = entry;
            LoginResult::LoggedIn { user, auth_method: with, root, took_ms, facts }
        }
        Err(no_entry) => {
            LoginResult::Failed { stage: failed_login_stage(&no_entry), reason: no_entry.reason }
        }
    };
    (!cancel.is_cancelled()).then_some((address, tried))
}

fn failed_login_stage(no_entry: &ConnectFailure) -> LoginStage {
    match no_entry.finding.id.as_str() {
        "host-key-unknown" => LoginStage::NewKey,
        "host-key-changed" | "host-key-revoked" | "known-hosts" => LoginStage::ChangedKey,
        "login-refused" => LoginStage::Login,
        "no-root" => LoginStage::Root,
        _ => LoginStage::Connect,
    }
}

/// Looks the name up in ssh's configuration, then with this computer's resolver.
fn resolve_route(alias: &str) -> SshRoute {
    let named = Settings::for_alias(alias).ok().flatten();
    let host = named.as_ref().map(|_| alias.to_owned());
    let via = named.as_ref().map(|settings| settings.jump.clone()).unwrap_or_default();
    let called = named.map_or_else(|| alias.to_owned(), |settings| settings.host);
    // Names are only for logging in; peers need an address.
    let found = called.parse::<IpAddr>().ok().or_else(|| {
        let all = (called.as_str(), 22).to_socket_addrs().ok()?;
        // Loopback addresses are useless to other nodes.
        all.map(|address| address.ip()).find(|ip| !ip.is_loopback())
    });
    let address = found.and_then(|ip| ip.to_string().parse().ok());
    SshRoute { host, address, via, target: Some(called) }
}
