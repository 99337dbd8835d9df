//! Shows the offer to copy missing keys, and carries it out.

use std::{
    ops::ControlFlow,
    sync::{Arc, mpsc::channel},
};

use super::{NextAction, SharedLogin};
use crate::{
    app::{
        Exit, FailedTo, Result,
        cluster_file::LoadedCluster,
        connector::for_cluster,
        keys::{self, MissingKey, search::KeySearch},
    },
    base::{sanitize, words::capitalize},
    ui::{
        screen::{
            self, Capabilities, Context, Model, OpenedFrom, PageId,
            run::pages::keys::{Keys, Stage},
        },
        terminal,
    },
};

pub(super) struct KeyOffer<'a> {
    login: &'a SharedLogin,
    back: Option<OpenedFrom>,
    /// The user has agreed to copy these, but no node had them.
    unavailable: Vec<MissingKey>,
}

impl<'a> KeyOffer<'a> {
    pub(super) fn new(login: &'a SharedLogin, back: Option<OpenedFrom>) -> Self {
        Self { login, back, unavailable: Vec::new() }
    }

    /// Breaks if the user leaves. A key that was unavailable is tried again without a question,
    /// because its node may be back.
    pub(super) fn show(
        &mut self,
        terminal: &mut terminal::Session,
        loaded: &mut LoadedCluster,
    ) -> Result<ControlFlow<NextAction>> {
        let is_repeat = keys::missing(loaded) == self.unavailable;
        let mut stage = if is_repeat { Stage::Copying } else { Stage::Offer };
        let mut obstacles = Vec::new();
        loop {
            let missing =
                keys::missing(loaded).iter().map(|key| sanitize::text(&key.sentence())).collect();
            let model = self.model(Keys {
                stage,
                missing,
                obstacles: std::mem::take(&mut obstacles),
                ..Keys::default()
            });
            let exit = if stage == Stage::Copying {
                self.copy(terminal, model, loaded, &mut obstacles)?
            } else {
                terminal::show_page(terminal, model).failed_to("use the terminal")?
            };
            match exit {
                screen::Exit::Rerun => {}
                screen::Exit::Back => {
                    return Ok(ControlFlow::Break(NextAction::Back { is_up: false }));
                }
                _ => return Ok(ControlFlow::Break(NextAction::Exit(Exit::Stopped))),
            }

            self.unavailable = keys::missing(loaded);
            stage = match stage {
                Stage::Offer | Stage::Failed => Stage::Copying,
                Stage::Copying if !keys::can_connect(loaded, &self.unavailable) => Stage::Failed,
                Stage::Copying if !obstacles.is_empty() && !is_repeat => Stage::Incomplete,
                Stage::Copying | Stage::Incomplete => return Ok(ControlFlow::Continue(())),
            };
        }
    }

    fn copy(
        &self,
        terminal: &mut terminal::Session,
        model: Model,
        loaded: &mut LoadedCluster,
        obstacles: &mut Vec<String>,
    ) -> Result<screen::Exit> {
        let (prompter, questions) = terminal::prompter();
        self.login.relay.set(Some(Arc::new(prompter)));
        let connector = for_cluster(&self.login.connector, loaded);

        let (done, result) = channel();
        let mut cluster = loaded.clone();
        let work = move || {
            let search = KeySearch::run(&cluster, &keys::missing(&cluster), &connector);
            let mut obstacles = search.obstacles(&cluster);
            if let Err(error) = search.copy(&mut cluster, &connector) {
                obstacles.push(format!("{}.", capitalize(&error.to_string())));
            }
            // The send fails if the user has quit.
            drop(done.send((cluster, obstacles)));
        };
        let exit = terminal::show_page_during(terminal, model, questions, work)
            .failed_to("use the terminal")?;

        if let Ok((cluster, sentences)) = result.try_recv() {
            *loaded = cluster;
            obstacles.extend(sentences.iter().map(|sentence| sanitize::text(sentence)));
        }
        Ok(exit)
    }

    fn model(&self, page: Keys) -> Model {
        let mut model = Model::from(Context {
            page: PageId::Keys,
            capabilities: Capabilities { back: self.back, ..Capabilities::default() },
            appearance: terminal::detect_appearance(|name| std::env::var(name).ok()),
            ..Context::default()
        });
        model.pages.run.keys = page;
        model
    }
}
