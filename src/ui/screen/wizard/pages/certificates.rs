//! The page for certificates: new ones that quorate creates, or your own from a folder or the nodes.

mod actions;
mod checks;
mod folder;
mod found;
mod here;
mod origins;

use ratatui::buffer::Buffer;

use crate::{
    app::certificates::sorting::{FolderContents, FolderRequest},
    runtime::fetch::search::{SearchRequest, SearchResult},
    ui::screen::{
        frame::{
            Context, Controls, Destination, Exit, Focus, Form, FormView, Overlay, Page, Question,
            sidebar,
        },
        kit::{Command, Field, KeyHint, Parts, RowWriter, Theme},
        wizard::{
            Answers, Effect,
            answers::certificates::{self, Folder, Origin, View, on_nodes},
        },
    },
};

#[derive(Debug, Default)]
pub struct Certificates {
    focus: Focus<Item>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Item {
    Origin(Origin),
    Folder,
    /// The first button of each view.
    Continue,
    Details,
    Request,
    Reload,
    /// Back to the line of a machine whose address is in no certificate.
    CorrectAddress,
}

impl Certificates {
    pub(crate) fn on_searched(
        &self,
        cx: &mut Context,
        answers: &mut Answers,
        request: Box<SearchRequest>,
        result: SearchResult,
    ) -> Vec<Effect> {
        self.follow_view(cx, answers, |cx, answers| {
            on_nodes::on_searched(cx, answers, request, result)
        })
    }

    pub(crate) fn on_current_folder_read(
        &self,
        cx: &mut Context,
        answers: &mut Answers,
        request: Box<FolderRequest>,
        contents: Option<Box<FolderContents>>,
    ) -> Vec<Effect> {
        self.follow_view(cx, answers, |cx, answers| {
            certificates::here::on_read(cx, answers, request, contents)
        })
    }

    /// Runs `action`. If that leaves the view, the next one starts at its initial control.
    fn follow_view(
        &self,
        cx: &mut Context,
        answers: &mut Answers,
        action: impl FnOnce(&mut Context, &mut Answers) -> Vec<Effect>,
    ) -> Vec<Effect> {
        let view = answers.certificates.view;
        let effects = action(cx, answers);
        let leaves_page = effects.iter().any(|effect| matches!(effect, Effect::Open(_)));
        if leaves_page || answers.certificates.view != view {
            self.focus.reset();
        }
        effects
    }
}

impl Form<Answers> for Certificates {
    type Id = Item;

    fn controls(&self, _: &Context, answers: &Answers) -> Controls<Item> {
        let state = &answers.certificates;
        let mut controls = match state.view {
            View::Origins => origins::controls(state),
            View::Folder => folder::controls(),
            View::Found => found::controls(state),
            View::Here => here::controls(state),
        };
        if certificates::uncertified_address(answers).is_some() {
            controls = controls.button(Item::CorrectAddress, "Fix address");
        }
        if state.view == View::Folder {
            controls = controls.help();
        }
        controls.back().stepwise()
    }

    fn focus(&self) -> &Focus<Item> {
        &self.focus
    }

    fn field<'a>(
        &'a mut self,
        _: &'a mut Context,
        answers: &'a mut Answers,
        item: &Item,
    ) -> Option<&'a mut Field> {
        (*item == Item::Folder).then_some(&mut answers.certificates.folder_field)
    }

    /// Drops the results for the previous text, including those that are still to come.
    fn on_edit(&mut self, _: &mut Context, answers: &mut Answers, _: &Item) -> Vec<Effect> {
        answers.certificates.folder = Folder::Unset;
        answers.certificates.on_nodes.turn_off();
        Vec::new()
    }

    fn commit(
        &mut self,
        cx: &mut Context,
        answers: &mut Answers,
        _: &Item,
    ) -> Result<Vec<Effect>, String> {
        Ok(certificates::read_if_changed(cx, answers))
    }

    fn on_select(&mut self, _: &mut Context, answers: &mut Answers, item: &Item) -> Vec<Effect> {
        let state = &mut answers.certificates;
        if state.view == View::Origins {
            state.on_nodes.continues_if_empty = false;
            state.origin = Some(if let Item::Origin(origin) = item {
                *origin
            } else {
                origins::selected(state)
            });
        }
        Vec::new()
    }

    fn on_pick(&mut self, _: &mut Context, answers: &mut Answers, index: usize) {
        answers.certificates.on_nodes.shown = index;
        answers.certificates.on_nodes.is_accepted = false;
    }

    fn activate(&mut self, cx: &mut Context, answers: &mut Answers, item: &Item) -> Vec<Effect> {
        self.follow_view(cx, answers, |cx, answers| match item {
            Item::Origin(origin) => actions::choose(cx, answers, *origin),
            Item::Folder | Item::Continue => actions::proceed(cx, answers),
            Item::Request => actions::request(cx, answers),
            Item::Reload => {
                self.focus.reset();
                certificates::read(cx, answers)
            }
            Item::CorrectAddress => {
                vec![Effect::Open(Destination::Machine(certificates::uncertified_address(answers)))]
            }
            Item::Details => {
                cx.open_overlay(Overlay::Why);
                Vec::new()
            }
        })
    }
}

impl Page<Answers> for Certificates {
    fn question(&self, _: &Context, answers: &Answers) -> Option<Question> {
        let state = &answers.certificates;
        Some(match state.view {
            View::Origins => origins::question(answers),
            View::Folder => Question::new("Which folder has the certificates?"),
            View::Found => found::question(&state.on_nodes),
            View::Here => here::question(state),
        })
    }

    fn key_hints(&self, cx: &Context, answers: &Answers) -> Vec<KeyHint> {
        let state = &answers.certificates;
        let mut key_hints = match state.view {
            View::Origins => {
                vec![KeyHint::new(&[Command::Enter], "continue"), KeyHint::arrows_up_down("choose")]
            }
            View::Folder => return folder::key_hints(answers, self.focused(cx, answers)),
            View::Found => found::key_hints(&state.on_nodes, self.focused(cx, answers)),
            View::Here => here::key_hints(state, self.focused(cx, answers)),
        };
        key_hints.extend([
            KeyHint::new(&[Command::Why], "why"),
            KeyHint::new(&[Command::Back], ""),
            KeyHint::new(&[Command::Quit], "quit"),
        ]);
        key_hints
    }

    fn status_line(&self, cx: &Context, answers: &Answers) -> String {
        let state = &answers.certificates;
        match state.view {
            _ if self.focused(cx, answers) == Some(Item::CorrectAddress) => {
                "Opens the line of the machine that no certificate is for.".to_owned()
            }
            View::Here => here::status_line(state, self.focused(cx, answers)).to_owned(),
            View::Origins => origins::status_line(state).to_owned(),
            View::Folder => folder::status_line(answers, self.focused(cx, answers)),
            View::Found => found::status_line(&state.on_nodes, self.focused(cx, answers)),
        }
    }

    fn handle_command(
        &mut self,
        cx: &mut Context,
        answers: &mut Answers,
        command: Command,
    ) -> Vec<Effect> {
        match command {
            Command::Back => self.follow_view(cx, answers, actions::back),
            Command::Quit | Command::Interrupt => vec![Effect::Exit(Exit::Quit)],
            _ => Vec::new(),
        }
    }

    fn enter_changes_machines(&self, cx: &Context, answers: &Answers) -> bool {
        matches!(self.focused(cx, answers), Some(Item::Request | Item::Origin(Origin::CompanyCa)))
    }

    fn draw(
        &self,
        cx: &Context,
        answers: &Answers,
        theme: &Theme,
        parts: &Parts,
        buf: &mut Buffer,
    ) {
        let form = FormView::new(self, cx, answers, theme);
        let mut writer = RowWriter::new(parts.body, buf);
        match answers.certificates.view {
            View::Origins => form.list_panel(&mut writer, "Certificates"),
            View::Folder => folder::draw(&form, cx, answers, theme, &mut writer),
            View::Found => found::draw(&answers.certificates.on_nodes, theme, &mut writer),
            View::Here => here::draw(cx, &answers.certificates, theme, &mut writer),
        }
    }

    fn draw_sidebar(&self, cx: &Context, answers: &Answers, _: &Theme, writer: &mut RowWriter<'_>) {
        let state = &answers.certificates;
        let origin = match (state.view, self.focused(cx, answers)) {
            (View::Folder, _) => return sidebar::paragraphs(writer, &checks::details(cx, answers)),
            (_, Some(Item::Origin(origin))) => origin,
            (View::Origins, _) => origins::selected(state),
            (View::Found, _) => Origin::Nodes,
            (View::Here, _) => Origin::Here,
        };
        let paragraphs: Vec<_> = origins::explain(origin).lines().map(str::to_owned).collect();
        sidebar::paragraphs(writer, &paragraphs);
    }

    fn on_paste(
        &mut self,
        cx: &mut Context,
        answers: &mut Answers,
        text: &str,
    ) -> Option<Vec<Effect>> {
        let has_field = answers.certificates.view == View::Folder;
        // Any other word can be a password, which must reach neither the screen nor the draft.
        let is_folder =
            ["/", ":~", "cert", "keys", "pki", "ssl", "tls"].iter().any(|part| text.contains(part));
        (!has_field && is_folder && Field::takes_paste(text)).then(|| {
            self.follow_view(cx, answers, |cx, answers| actions::take_as_folder(cx, answers, text))
        })
    }
}
