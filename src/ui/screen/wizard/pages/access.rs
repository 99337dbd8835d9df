//! The second page of the Access step: the login.

mod status;
mod view;

use ratatui::buffer::Buffer;

use crate::ui::screen::{
    frame::{Context, Controls, Destination, Exit, Focus, Form, Page, PageId, Question, sidebar},
    kit::{Command, Field, KeyHint, Parts, RowWriter, Theme},
    wizard::{
        Answers, Effect,
        answers::access::{self, Phase, keys, login, rows, secrets},
    },
};

/// The fields are in [`Answers`].
#[derive(Debug, Default)]
pub struct Access {
    focus: Focus<Item>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Item {
    User,
    KeyFile,
    Password,
    /// A passphrase, a one-time code or another password.
    Extra,
    Continue,
    UseKeyFile,
    LogInLater,
}

impl Access {
    /// Called after each host key, prompt and login result. Finishes what the user's Enter has
    /// begun, unless they have typed or moved since.
    pub(crate) fn follow_logins(&self, cx: &Context, answers: &mut Answers) -> Vec<Effect> {
        if cx.page != PageId::ACCESS {
            return Vec::new();
        }
        if cx.overlay.is_some() || self.focused(cx, answers).is_none() {
            answers.access.phase = Phase::Editing;
        }

        let mut effects = secrets::answer_prompts(answers, false);
        let is_done_here =
            !access::is_unfinished(cx, answers) || !keys::untrusted(answers).is_empty();
        match answers.access.phase {
            Phase::Untouched | Phase::Submitted if is_done_here => {
                effects.extend(access::open_next_page(cx, answers));
            }
            Phase::Submitted => self.focus_open_question(answers),
            Phase::Untouched | Phase::Editing => {}
        }
        effects
    }

    fn focus_open_question(&self, answers: &mut Answers) {
        let secrets = &mut answers.access.secrets;
        if secrets.extra_prompt().is_some() {
            self.focus.set(Item::Extra);
        } else if secrets.password_prompt().is_some() {
            // Enter logs in only from the last field.
            secrets.extra = None;
            self.focus.set(Item::Password);
        }
    }

    fn log_in(&self, cx: &mut Context, answers: &mut Answers) -> Vec<Effect> {
        answers.access.phase = Phase::Submitted;
        answers.access.secrets.submit_password();
        let mut effects =
            secrets::answer_prompts(answers, self.focused(cx, answers) == Some(Item::Extra));

        let secrets = &answers.access.secrets;
        if secrets.password_prompt().is_none() {
            effects.extend(access::retry_refused(answers));
        } else if effects.is_empty() && !secrets.has_password() {
            cx.notice = Some("Type the password, or use a key file.".to_owned());
        }
        effects.extend(self.follow_logins(cx, answers));
        effects
    }
}

/// The control that has the focus when the page opens.
fn first_item(cx: &Context, answers: &Answers) -> Item {
    if answers.access.account.has_new_user() {
        Item::User
    } else if !access::is_unfinished(cx, answers) {
        Item::Continue
    } else if answers.nodes.has_all_users() {
        // After `user@host`, people type the password next, as they do for ssh.
        Item::Password
    } else {
        Item::User
    }
}

impl Form<Answers> for Access {
    type Id = Item;

    fn controls(&self, _: &Context, answers: &Answers) -> Controls<Item> {
        let access = &answers.access;
        let mut controls = Controls::new().field(Item::User);
        if access.account.key_field.is_some() {
            controls = controls.field(Item::KeyFile);
        }
        controls = controls.field(Item::Password);
        if access.secrets.extra.is_some() {
            controls = controls.field(Item::Extra);
        }

        controls =
            controls.button(Item::Continue, "Continue").button(Item::UseKeyFile, "Use a key file");
        // The cluster file and signing requests can be written without any login.
        let is_held_up = rows(answers).iter().any(|row| row.is_refused() || row.is_connecting());
        if is_held_up || self.focus.get() == Some(Item::LogInLater) {
            controls = controls.button(Item::LogInLater, "Log in later");
        }
        controls.help().back()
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
        let access = &mut answers.access;
        match item {
            Item::User => Some(&mut access.account.user_field),
            Item::KeyFile => access.account.key_field.as_mut(),
            Item::Password => Some(&mut access.secrets.password_field),
            Item::Extra => access.secrets.extra.as_mut().map(|extra| &mut extra.field),
            Item::Continue | Item::UseKeyFile | Item::LogInLater => None,
        }
    }

    fn commit(
        &mut self,
        _: &mut Context,
        answers: &mut Answers,
        item: &Item,
    ) -> Result<Vec<Effect>, String> {
        match item {
            Item::User => login::commit_user(answers),
            Item::KeyFile => Ok(login::commit_key_file(answers)),
            _ => Ok(Vec::new()),
        }
    }

    fn on_edit(&mut self, cx: &mut Context, answers: &mut Answers, item: &Item) -> Vec<Effect> {
        self.on_select(cx, answers, item)
    }

    fn on_select(&mut self, _: &mut Context, answers: &mut Answers, _: &Item) -> Vec<Effect> {
        answers.access.phase = Phase::Editing;
        Vec::new()
    }

    fn activate(&mut self, cx: &mut Context, answers: &mut Answers, item: &Item) -> Vec<Effect> {
        match item {
            Item::UseKeyFile => {
                answers.access.account.show_key_field();
                self.focus.set(Item::KeyFile);
                Vec::new()
            }
            Item::LogInLater => access::leave(answers, Destination::Next),
            _ => self.log_in(cx, answers),
        }
    }
}

impl Page<Answers> for Access {
    fn question(&self, cx: &Context, answers: &Answers) -> Option<Question> {
        let may_be_skipped =
            answers.access.phase == Phase::Untouched && !access::has_prompts(cx, answers);
        let title =
            if may_be_skipped { "Logging in to the machines." } else { "How do you log in?" };
        Some(Question::new(title))
    }

    fn key_hints(&self, cx: &Context, answers: &Answers) -> Vec<KeyHint> {
        let enter = match self.focused(cx, answers) {
            Some(Item::User | Item::KeyFile) => "next",
            Some(Item::Password) if answers.access.secrets.extra.is_some() => "next",
            Some(Item::UseKeyFile | Item::LogInLater) => "choose",
            _ if access::is_unfinished(cx, answers) => "log in",
            _ => "continue",
        };
        vec![
            KeyHint::new(&[Command::Enter], enter),
            KeyHint::arrows_up_down("field"),
            KeyHint::new(&[Command::Back], "back"),
        ]
    }

    fn status_line(&self, cx: &Context, answers: &Answers) -> String {
        status::hint(cx, answers, self.focused(cx, answers))
    }

    fn handle_command(
        &mut self,
        _: &mut Context,
        answers: &mut Answers,
        command: Command,
    ) -> Vec<Effect> {
        match command {
            Command::Back if answers.access.keys.is_empty() => {
                access::leave(answers, Destination::Previous)
            }
            Command::Back => {
                answers.access.phase = Phase::Editing;
                vec![Effect::Open(Destination::Page(PageId::HOST_KEYS))]
            }
            Command::Interrupt => vec![Effect::Exit(Exit::Quit)],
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
        view::draw(self, cx, answers, theme, RowWriter::new(parts.body, buf));
    }

    fn draw_sidebar(&self, cx: &Context, answers: &Answers, _: &Theme, writer: &mut RowWriter<'_>) {
        sidebar::paragraphs(writer, &status::why(self.focused(cx, answers)));
    }

    fn on_open(&mut self, cx: &mut Context, answers: &mut Answers) -> Vec<Effect> {
        login::suggest_user(answers);
        // Host keys from behind a jump host can interrupt a login, which then continues where it was.
        if answers.access.phase != Phase::Submitted {
            self.focus.reset();
            self.focus.set(first_item(cx, answers));
        }
        self.follow_logins(cx, answers)
    }
}
