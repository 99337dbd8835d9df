//! Asks what the cluster is for, and shows the settings that follow from the answer.

pub(crate) mod file;
mod view;

use ratatui::buffer::Buffer;

use crate::{
    logic::connect::profile::Profile,
    ui::screen::{
        frame::{
            Context, Controls, Destination, Exit, Focus, Form, FormView, Page, PageId, Question,
        },
        kit::{Command, KeyHint, Parts, RowWriter, Theme, layout::MIN_WIDTH_FOR_SIDEBAR},
        wizard::{
            Answers, Effect,
            answers::{
                clients,
                etcd::{self, Purpose, Setting},
            },
            save,
        },
    },
};

#[derive(Debug, Default)]
pub struct Etcd {
    focus: Focus<Item>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Item {
    Purpose(Purpose),
    Continue,
    ChangeSettings,
}

impl Form<Answers> for Etcd {
    type Id = Item;

    fn controls(&self, _: &Context, answers: &Answers) -> Controls<Item> {
        let mut controls = Controls::new();
        for purpose in Purpose::all() {
            let (title, description) = match purpose {
                Purpose::Application(app) => (app.to_string(), Profile::of(app).use_of_etcd),
                Purpose::Lab => ("The lab".to_owned(), "the handout's cluster, with lessons"),
                Purpose::Other => ("Something else".to_owned(), ""),
            };
            controls = controls.entry(Item::Purpose(purpose), title, description);
        }

        // The answer is the selection, because a draft or the lab's files can set it too.
        let chosen = Item::Purpose(answers.etcd.purpose());
        let controls = controls.initial(chosen).entering_at(chosen).stepwise();
        controls
            .button(Item::Continue, "Continue")
            .button(Item::ChangeSettings, "Change settings")
            .back()
    }

    fn focus(&self) -> &Focus<Item> {
        &self.focus
    }

    fn on_select(&mut self, _: &mut Context, answers: &mut Answers, item: &Item) -> Vec<Effect> {
        if let Item::Purpose(purpose) = item {
            answers.etcd.set_purpose(*purpose);
        }
        Vec::new()
    }

    fn activate(&mut self, _: &mut Context, answers: &mut Answers, item: &Item) -> Vec<Effect> {
        self.focus.reset();
        let state = &mut answers.etcd;
        state.set_purpose(state.purpose());

        if *item == Item::ChangeSettings {
            return vec![Effect::Open(Destination::Page(PageId::SETTINGS))];
        }
        match Setting::first_error(answers) {
            Some((setting, message)) => etcd::reject(answers, setting, message),
            None => vec![Effect::Open(Destination::Next)],
        }
    }
}

impl Page<Answers> for Etcd {
    fn question(&self, _: &Context, _: &Answers) -> Option<Question> {
        Some(Question::new("What is the cluster for?"))
    }

    fn key_hints(&self, cx: &Context, answers: &Answers) -> Vec<KeyHint> {
        let changes = self.focused(cx, answers) == Some(Item::ChangeSettings);
        let shows_why = cx.window.0 >= MIN_WIDTH_FOR_SIDEBAR;
        vec![
            KeyHint::new(&[Command::Enter], if changes { "change" } else { "continue" }),
            KeyHint::arrows_up_down("choose"),
            KeyHint::new(&[Command::Next], "buttons"),
            KeyHint::new(&[Command::Why], if shows_why { "" } else { "why" }),
            KeyHint::new(&[Command::Diffs], "").with_help(&["cluster.toml"]),
            KeyHint::new(&[Command::Back], ""),
            KeyHint::new(&[Command::Quit], "quit"),
        ]
    }

    fn status_line(&self, cx: &Context, answers: &Answers) -> String {
        let hint = match self.focused(cx, answers) {
            _ if answers.certificates.on_nodes.is_fetching => {
                return save::describe_saving(answers);
            }
            Some(Item::Continue) if clients::is_asked(answers) => {
                "Next: which machines the firewalls admit."
            }
            Some(Item::Continue) => return save::describe_saving(answers),
            Some(Item::ChangeSettings) => {
                "The name, token, data directory, version, mirror and backups."
            }
            Some(Item::Purpose(_)) | None => "Your answer chooses the settings.",
        };
        hint.to_owned()
    }

    fn handle_command(
        &mut self,
        _: &mut Context,
        _: &mut Answers,
        command: Command,
    ) -> Vec<Effect> {
        match command {
            Command::Back => {
                self.focus.reset();
                vec![Effect::Open(Destination::Previous)]
            }
            Command::Quit | Command::Interrupt => vec![Effect::Exit(Exit::Quit)],
            _ => Vec::new(),
        }
    }

    fn draw(
        &self,
        cx: &Context,
        answers: &Answers,
        theme: &Theme,
        parts: &Parts,
        buf: &mut Buffer,
    ) {
        let mut writer = RowWriter::new(parts.body, buf);
        FormView::new(self, cx, answers, theme).list_panel(&mut writer, "Used for");
        view::draw_result(cx, answers, theme, &mut writer);
    }

    fn draw_sidebar(
        &self,
        cx: &Context,
        answers: &Answers,
        theme: &Theme,
        writer: &mut RowWriter<'_>,
    ) {
        view::draw_why(cx, answers, theme, writer);
    }
}
