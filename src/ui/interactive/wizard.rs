//! The wizard's main loop: collects answers, starts a run, and keeps the answers if the user
//! returns.

mod importer;
mod services;

use std::{
    env,
    io::{self, Write},
    path::{Path, PathBuf},
    sync::{Arc, atomic::AtomicBool},
};

use self::{importer::Importer, services::WizardServices};
use super::{SharedLogin, building, next_run::NextAction, replay::play_demo, run_loop};
use crate::{
    app::{
        Error, Exit, FailedTo, Result,
        cluster_file::{self, CLUSTER_FILE, LoadedCluster, find_file},
        course::{ChosenCourse, CourseRequestError},
        known_clusters,
        launch::{run_config, watch_config},
        machines::options_if_all_off,
        new_cluster::LocalFiles,
    },
    logic::record::Intent,
    pki::gitignore,
    runtime::{
        history::{draft, known},
        practice::{self, Mode, Options, SampleAction},
        ssh::ssh_config,
    },
    ui::{
        screen::{
            self, Computer, Context, Model, OpenedFrom, PageId,
            wizard::{Answers, Outcome, answers::draft::Draft, pages::welcome::MenuItem},
        },
        terminal,
    },
};

/// Where the screen opens.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Start {
    Welcome,
    /// The lab of the practice machines, or Welcome with Practice selected if there are none.
    Practice,
    /// The cluster with this file.
    Cluster(PathBuf),
}

pub(crate) fn open(
    options: &Options,
    course: Option<&ChosenCourse>,
    start: &Start,
) -> Result<Exit> {
    let mut model = initial_model(options, start);
    let syllabus = course.map(|chosen| &chosen.course.syllabus);
    model.notice = syllabus.map(|syllabus| format!("Course: {}", syllabus.title));

    let mut terminal = terminal::Session::default();
    let next = match start {
        Start::Practice if has_lab(options) => {
            Some(run_practice(&mut terminal, options, course, &mut model)?)
        }
        Start::Cluster(file) => {
            Some(run_known_cluster(&mut terminal, file, options, course, &mut model)?)
        }
        Start::Welcome | Start::Practice => None,
    };
    match next {
        Some(NextAction::Exit(exit)) => return Ok(exit),
        Some(NextAction::Back { .. } | NextAction::BackToNodes) => model = reopen(model, options),
        None => {}
    }

    let login = SharedLogin::new(None);
    let own_file = Arc::default();
    loop {
        // Never interrupt typing with a prompt: the Access page signals when it accepts prompts.
        let (prompter, questions) = terminal::prompter();
        let accepts_prompts = Arc::new(AtomicBool::new(false));
        let gated = terminal::GatedPrompter::new(prompter.clone(), Arc::clone(&accepts_prompts));
        login.relay.set(Some(Arc::new(gated)));

        let services = Arc::new(WizardServices {
            options: options.clone(),
            connector: Arc::clone(&login.connector),
            files: LocalFiles::new(Box::new(prompter), Arc::clone(&own_file)),
            importer: Importer::default(),
        });
        let backend = terminal::WizardBackend {
            questions,
            prompts_enabled: accepts_prompts,
            services: Arc::clone(&services) as Arc<_>,
        };
        let outcome =
            terminal::wizard(&mut terminal, &mut model, backend).failed_to("use the terminal")?;
        login.relay.set(None);

        let outcome = match outcome {
            Ok(outcome) => outcome,
            Err(exit) => return save_draft_and_exit(&mut terminal, &model, exit),
        };

        // Whatever else the user opens, the answers for a new cluster are still unfinished.
        let uses_answers = matches!(outcome, Outcome::NewCluster(_));
        match continue_with(&mut terminal, outcome, &services, &login, course, &mut model)? {
            NextAction::Exit(exit) => {
                if !uses_answers {
                    save_draft(&model)?;
                }
                return Ok(exit);
            }
            NextAction::Back { is_up: true } => {
                model.page = PageId::Welcome;
                if uses_answers {
                    model.answers = Answers::default();
                }
            }
            NextAction::Back { is_up: false } => {}
            NextAction::BackToNodes => model.return_to_nodes(),
        }
        model = reopen(model, options);
    }
}

fn continue_with(
    terminal: &mut terminal::Session,
    outcome: Outcome,
    services: &WizardServices,
    login: &SharedLogin,
    course: Option<&ChosenCourse>,
    model: &mut Model,
) -> Result<NextAction> {
    match outcome {
        Outcome::Practice => run_practice(terminal, &services.options, course, model),
        Outcome::KnownCluster(file) => {
            run_known_cluster(terminal, &file, &services.options, course, model)
        }
        Outcome::Forget(name) => {
            model.notice = Some(match known::forget(&name) {
                Ok(()) => format!("{name} is no longer listed. No machine was changed."),
                Err(error) => format!("Failed to forget {name}: {error}"),
            });
            Ok(NextAction::Back { is_up: false })
        }
        Outcome::NewCluster(path) => run_new_cluster(terminal, &path, login, course, model),
        Outcome::Imported(path) => {
            let import_login = services.importer.take_connector().map(|connector| SharedLogin {
                connector: Arc::new(connector),
                relay: Arc::clone(&login.relay),
            });
            open_imported(terminal, &path, import_login.as_ref().unwrap_or(login))
        }
        Outcome::Watch => Ok(match play_demo(terminal)? {
            Exit::Success => NextAction::Back { is_up: false },
            _ => NextAction::Exit(Exit::Stopped),
        }),
    }
}

/// Whether the user's own practice machines exist, and can start without anything being installed.
fn has_lab(options: &Options) -> bool {
    existing_machines(options).is_some()
        && !practice::is_sample(&options.dir)
        && practice::missing_tools(Mode::of(options)).is_empty()
}

fn existing_machines(options: &Options) -> Option<usize> {
    practice::status(options).ok().map(|machines| machines.len()).filter(|count| *count > 0)
}

fn initial_model(options: &Options, start: &Start) -> Model {
    let mut model = Model::from(Context {
        page: PageId::Welcome,
        capabilities: screen::Capabilities { watch: true, ..screen::Capabilities::default() },
        appearance: terminal::detect_appearance(|name| env::var(name).ok()),
        computer: Arc::new(Computer {
            home: Some(ssh_config::home()),
            practice_dir: practice::custom_dir(&options.dir).map(ToOwned::to_owned),
            current_dir: env::current_dir().ok(),
            ..Computer::default()
        }),
        ..Context::default()
    });

    let saved = draft::load().and_then(|value| serde_json::from_value(value).ok());
    model.pages.wizard.welcome.unfinished = saved;
    let named = options.course.as_ref().map(|course| course.names.len());
    model.pages.wizard.welcome.machines =
        options.machines.or_else(|| existing_machines(options)).or(named);
    model.pages.wizard.welcome.has_token = options.student.is_some() || options.token.is_some();

    // Cluster status is slow to load. The rows and the selection are settled before the first frame.
    let welcome = &mut model.pages.wizard.welcome;
    welcome.known = known_clusters::placeholders(options);
    welcome.select(
        &model.cx,
        &model.answers,
        &match start {
            Start::Welcome => welcome.likeliest(cluster_file::file_of(".").as_deref()),
            Start::Practice => MenuItem::Practice,
            Start::Cluster(file) => MenuItem::KnownCluster(file.clone()),
        },
    );
    model
}

/// Prepares the wizard's screen, after another one has been shown.
fn reopen(mut model: Model, options: &Options) -> Model {
    model.pages.wizard.welcome.set_clusters(
        &model.cx,
        &model.answers,
        known_clusters::placeholders(options),
    );
    model.answers.nodes.retry_on_reopening();
    (model.run, model.engine_exited, model.pages.lab.building) = Default::default();
    model.dialogs.clear();
    model.overlay = None;
    model
}

/// Saves the answers for next time, when the user quits.
fn save_draft_and_exit(
    terminal: &mut terminal::Session,
    model: &Model,
    exit: screen::Exit,
) -> Result<Exit> {
    let saved = save_draft(model)?;
    if exit == screen::Exit::Terminated {
        return Ok(Exit::Stopped);
    }
    if let Some(draft) = saved {
        terminal.release()?;
        let name = draft.name();
        writeln!(io::stderr(), "Your answers for {name} are saved. Run `quorate` to continue.")?;
    }
    Ok(Exit::Success)
}

/// Returns `None` if nothing is typed. An earlier draft then stays as it is.
fn save_draft(model: &Model) -> Result<Option<Draft>> {
    let Some(draft) = Draft::unless_empty(model, &model.answers) else { return Ok(None) };
    let text = serde_json::to_string_pretty(&draft).map_err(Error::other)?;
    draft::save(&text).failed_to("save your answers")?;
    Ok(Some(draft))
}

fn run_practice(
    terminal: &mut terminal::Session,
    options: &Options,
    course: Option<&ChosenCourse>,
    model: &mut Model,
) -> Result<NextAction> {
    let student = model.pages.wizard.welcome.student.clone().or_else(|| options.student.clone());
    // The Welcome page has asked whether to replace the sample.
    let sample = model.pages.wizard.welcome.has_sample().then_some(SampleAction::Replace);
    match building::build(terminal, &Options { student, sample, ..options.clone() }, model)? {
        building::BuildOutcome::Up => {}
        building::BuildOutcome::Back => return Ok(NextAction::Back { is_up: false }),
        building::BuildOutcome::Quit => return Ok(NextAction::Exit(Exit::Stopped)),
    }
    let loaded = find_file(&options.dir.join(CLUSTER_FILE))?;
    open_from_welcome(terminal, Ok(loaded), Intent::Up, course, model)
}

fn run_known_cluster(
    terminal: &mut terminal::Session,
    file: &Path,
    options: &Options,
    course: Option<&ChosenCourse>,
    model: &mut Model,
) -> Result<NextAction> {
    let loaded = find_file(file);
    // The user can be quicker than the page, which reads the same records.
    let recorded = loaded.as_ref().ok().map(|loaded| known_clusters::recorded(options, loaded));
    let is_unfinished = recorded.as_ref().is_some_and(|cluster| cluster.unfinished);
    let intent = if is_unfinished { Intent::Up } else { Intent::Check };

    if recorded.is_some_and(|cluster| cluster.is_switched_off)
        && let Some(options) = loaded.as_ref().ok().and_then(options_if_all_off)
    {
        match building::build(terminal, &options, model)? {
            building::BuildOutcome::Up => {}
            building::BuildOutcome::Back => return Ok(NextAction::Back { is_up: false }),
            building::BuildOutcome::Quit => return Ok(NextAction::Exit(Exit::Stopped)),
        }
    }
    open_from_welcome(terminal, loaded, intent, course, model)
}

fn open_from_welcome(
    terminal: &mut terminal::Session,
    loaded: Result<LoadedCluster>,
    intent: Intent,
    course: Option<&ChosenCourse>,
    model: &mut Model,
) -> Result<NextAction> {
    let opened = loaded.and_then(|loaded| {
        if let Some(chosen) = course {
            chosen.assign_to(&loaded)?;
        }
        let config = if intent == Intent::Check {
            watch_config(&loaded)
        } else {
            run_config(&loaded, intent)
        };
        Ok((loaded, config?))
    });

    match opened {
        Ok((loaded, config)) => run_loop(
            terminal,
            &loaded,
            &config,
            None,
            Some((OpenedFrom::Welcome, None)),
            Vec::new(),
        ),
        // The status line has no room for a path and a mistake, and the remedy is a command.
        Err(
            error @ (Error::Course(
                CourseRequestError::Gone(_) | CourseRequestError::Mistake { .. },
            )
            | Error::CopiedFolder(_)),
        ) => Err(error),
        // Show the error on the Welcome page, where the user can choose something else.
        Err(error) => {
            model.notice = Some(error.to_string());
            Ok(NextAction::Back { is_up: false })
        }
    }
}

fn open_imported(
    terminal: &mut terminal::Session,
    path: &Path,
    login: &SharedLogin,
) -> Result<NextAction> {
    let loaded = find_file(path)?;
    let config = watch_config(&loaded)?;
    let origin = (OpenedFrom::Welcome, Some(login));
    run_loop(terminal, &loaded, &config, None, Some(origin), Vec::new())
}

fn run_new_cluster(
    terminal: &mut terminal::Session,
    path: &Path,
    login: &SharedLogin,
    course: Option<&ChosenCourse>,
    model: &Model,
) -> Result<NextAction> {
    let loaded = find_file(path)?;
    if let Some(chosen) = course.filter(|_| loaded.cluster.purpose.is_lab()) {
        chosen.assign_to(&loaded)?;
    }
    let config = run_config(&loaded, Intent::Up)?;
    let origin =
        (OpenedFrom::Wizard { has_unnamed: model.answers.nodes.has_unnamed_member() }, Some(login));
    let answers = screen::replay::wizard::entries(model, &model.answers);
    let next = run_loop(terminal, &loaded, &config, None, Some(origin), answers)?;

    if matches!(next, NextAction::Exit(_)) && path.with_file_name("ca-key.pem").exists() {
        terminal.release()?;
        writeln!(io::stderr(), "{}", gitignore::ADVICE)?;
    }
    // The cluster file has all the answers, and the Welcome page lists it from now on.
    if !matches!(next, NextAction::Back { is_up: false } | NextAction::BackToNodes) {
        draft::delete().failed_to("delete your saved answers")?;
    }
    Ok(next)
}
