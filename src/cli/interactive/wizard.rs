//! The wizard: from no answers at all to a running cluster, and back with all answers kept.

mod complete;
mod files;

use std::{
    env,
    io::{self, Write},
    path::Path,
    sync::{Arc, atomic::AtomicBool},
};

use color_eyre::eyre::{Result, WrapErr};

use self::files::OnDisk;
use super::{After, Entrance, building};
use crate::{
    cli::{
        args::Target,
        commands::replay,
        interactive,
        support::{
            find::{FILE, Found, find},
            known_clusters,
            launch::planned,
            machines::all_off,
        },
    },
    cluster::{ClusterName, Login},
    engine::connector::ssh::SshConnector,
    event::Intent,
    exit::Exit,
    history::draft,
    pki::gitignore,
    practice,
    practice::Options,
    screen,
    screen::{
        Context, Model, Msg, OpenedFrom, PageId, answers::draft::Draft, pages::welcome::Chosen,
    },
    ssh::ssh_config,
    tui,
    tui::PrompterSlot,
};

/// Opens the wizard; `practise` preselects the practice machines.
pub(crate) fn open(options: &Options, practise: bool) -> Result<Exit> {
    let mut model = first(options, practise);
    let mut terminal = tui::Session::default();
    // The wizard and the run share one login, so that each question is asked only once.
    let relay = Arc::new(PrompterSlot::default());
    let connect = SshConnector::new(Login::default(), Arc::clone(&relay) as Arc<_>, false);
    let entrance = Entrance { connect: Arc::new(connect), relay };
    loop {
        // Never interrupt typing with a question: the Access page says when it accepts them.
        let (prompter, questions) = tui::prompter();
        let asked = Arc::new(AtomicBool::new(false));
        entrance
            .relay
            .to(Some(Arc::new(tui::GatedPrompter::new(prompter.clone(), Arc::clone(&asked)))));
        let (look, pretended) = (options.clone(), model.pages.welcome.checks.is_empty());
        let ways = tui::WizardServices {
            connect: Arc::clone(&entrance.connect) as Arc<_>,
            questions,
            asked,
            look: Box::new(move |tell| look_around(&look, pretended, tell)),
            files: Arc::new(OnDisk::new(prompter)),
        };
        let (exit, back) =
            tui::wizard(&mut terminal, model, ways).wrap_err("failed to use the terminal")?;
        model = back;
        entrance.relay.to(None);
        let chosen = model.chosen.take().filter(|_| exit == screen::Exit::Chosen);
        let after = match chosen {
            None => return left(&mut terminal, &model, exit),
            Some(Chosen::Practise) => practised(&mut terminal, options, &model)?,
            Some(Chosen::Known(name, goes_on)) => {
                let intent = if goes_on { Intent::Up } else { Intent::Check };
                known(&mut terminal, &name, intent, &mut model)?
            }
            Some(Chosen::Made(path)) => made(&mut terminal, &path, &entrance)?,
            Some(Chosen::Watch) => {
                replay::watch(&mut terminal)?;
                After::Back { is_up: false }
            }
            Some(Chosen::Own | Chosen::GoOn) => After::Back { is_up: false },
        };
        match after {
            After::Exit(exit) => return Ok(exit),
            After::Back { is_up } => model = again(model, is_up),
        }
    }
}

fn first(options: &Options, practise: bool) -> Model {
    let mut model = Model::from(Context {
        page: PageId::Welcome,
        can: screen::Capabilities { watch: true, ..screen::Capabilities::default() },
        look: tui::look(|name| env::var(name).ok()),
        home: Some(ssh_config::home()),
        ..Context::default()
    });
    let kept = draft::kept().and_then(|text| serde_json::from_str::<Draft>(&text).ok());
    model.pages.welcome.unfinished = kept;
    // The command line asked for practice, so keep it selected.
    model.pages.welcome.touched = practise;
    if !practise {
        // Their status takes a moment. List the names now, so that building machines is not offered
        // first.
        known_clusters::names(options, &mut |known| model.pages.welcome.known(&model.cx, known));
        model.pages.welcome.select_most_needed(&model.cx);
    }
    model
}

/// Reopens the wizard where the user left it, or at its first page if the cluster is up.
fn again(mut model: Model, is_up: bool) -> Model {
    if is_up {
        model.page = PageId::Welcome;
        (model.nodes, model.access, model.certificates, model.etcd) = Default::default();
    }
    (model.run, model.run_gone, model.pages.building) = Default::default();
    model.dialogs.clear();
    model.overlay = None;
    model
}

/// The user left: saves the answers for the next time.
fn left(terminal: &mut tui::Session, model: &Model, exit: screen::Exit) -> Result<Exit> {
    let draft = Draft::of(model).or_else(|| model.pages.welcome.unfinished.clone());
    if let Some(draft) = draft {
        let text = serde_json::to_string_pretty(&draft)?;
        draft::keep(&text).wrap_err("failed to save your answers")?;
        let says =
            format!("Your answers for {} are saved. Run `quorate` to continue.", draft.name());
        if exit != screen::Exit::Terminated && Draft::of(model).is_some() {
            terminal.release()?;
            writeln!(io::stderr(), "{says}")?;
        }
    }
    Ok(if exit == screen::Exit::Terminated { Exit::Stopped } else { Exit::Success })
}

/// Checks the known clusters first, since they may need attention, and then this computer.
fn look_around(options: &Options, fresh: bool, tell: &mut dyn FnMut(Msg)) {
    known_clusters::tell(options, &mut |known| tell(Msg::Known(known)));
    if fresh {
        tell(Msg::Checked(practice::check(options)));
    }
}

fn practised(terminal: &mut tui::Session, options: &Options, model: &Model) -> Result<After> {
    match building::build(terminal, options, model)? {
        building::Built::Up => {}
        building::Built::Back => return Ok(After::Back { is_up: false }),
        building::Built::Left => return Ok(After::Exit(Exit::Stopped)),
    }
    let cluster = Some(options.dir.join(FILE).to_string_lossy().into_owned());
    let found = find(&Target { cluster })?;
    let plan = planned(&found, Intent::Up)?;
    interactive::follow(terminal, &found, &plan, false, Some((OpenedFrom::Welcome, None)))
}

fn known(
    terminal: &mut tui::Session,
    name: &ClusterName,
    intent: Intent,
    model: &mut Model,
) -> Result<After> {
    // Use the file that the page shows: the name `practice` may mean other machines.
    let known = model.pages.welcome.known.iter().find(|known| known.name == *name);
    let cluster = known.map_or_else(|| name.to_string(), |known| known.file.clone());
    let found = find(&Target { cluster: Some(cluster) });
    if let Some(options) = found.as_ref().ok().and_then(all_off) {
        match building::build(terminal, &options, model)? {
            building::Built::Up => {}
            building::Built::Back => return Ok(After::Back { is_up: false }),
            building::Built::Left => return Ok(After::Exit(Exit::Stopped)),
        }
    }
    let opened = found.and_then(|found| planned(&found, intent).map(|plan| (found, plan)));
    match opened {
        Ok((found, plan)) => {
            interactive::follow(terminal, &found, &plan, false, Some((OpenedFrom::Welcome, None)))
        }
        // Show the error on the page where the cluster was chosen: it has other choices.
        Err(error) => {
            model.said = Some(format!("{error:#}"));
            Ok(After::Back { is_up: false })
        }
    }
}

fn made(terminal: &mut tui::Session, path: &Path, entrance: &Entrance) -> Result<After> {
    let cluster = Some(path.to_string_lossy().into_owned());
    let found: Found = find(&Target { cluster })?;
    let plan = planned(&found, Intent::Up)?;
    let after = interactive::follow(
        terminal,
        &found,
        &plan,
        false,
        Some((OpenedFrom::Pages, Some(entrance))),
    )?;
    if matches!(after, After::Exit(_)) && path.with_file_name("ca-key.pem").exists() {
        terminal.release()?;
        writeln!(io::stderr(), "{}", gitignore::ADVICE)?;
    }
    // The cluster file has all the answers, and the Welcome page lists it from now on.
    if !matches!(after, After::Back { is_up: false }) {
        draft::forget().wrap_err("failed to delete your saved answers")?;
    }
    Ok(after)
}
