//! The form behind *Change settings* on the wizard's etcd page.

use std::mem::take;

use ratatui::buffer::Buffer;

use crate::{
    cluster::{backup::BackupPolicy, releases},
    ui::screen::{
        frame::{
            Context, Controls, Destination, Exit, Focus, Form, FormView, Page, PageId, Question,
            sidebar,
        },
        kit::{Command, Field, KeyHint, Panel, Parts, RowWriter, Theme},
        wizard::{
            Answers, Effect,
            answers::{
                etcd::{self, Setting, version},
                nodes,
            },
        },
    },
};

const LABEL_WIDTH: usize = 17;

#[derive(Debug, Default)]
pub struct Settings {
    focus: Focus<Item>,
    /// The machines were surveyed for existing data in another directory.
    has_new_data_dir: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Item {
    Field(Setting),
    Continue,
}

impl Settings {
    fn setting(&self, cx: &Context, answers: &Answers) -> Option<Setting> {
        if let Item::Field(setting) = self.focused(cx, answers)? { Some(setting) } else { None }
    }

    fn close(&mut self, answers: &mut Answers) -> Vec<Effect> {
        let mut effects = vec![Effect::Open(Destination::Page(PageId::ETCD))];
        if Setting::DataDir.check(answers).is_ok() && take(&mut self.has_new_data_dir) {
            effects.extend(nodes::retry_logins(answers));
        }
        effects
    }
}

impl Form<Answers> for Settings {
    type Id = Item;

    fn controls(&self, _: &Context, _: &Answers) -> Controls<Item> {
        let fields =
            Setting::ALL.into_iter().map(Item::Field).fold(Controls::new(), Controls::field);
        fields.button(Item::Continue, "Continue").help().back()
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
        let Item::Field(setting) = item else { return None };
        Some(answers.etcd.field_mut(*setting))
    }

    fn on_edit(&mut self, _: &mut Context, answers: &mut Answers, item: &Item) -> Vec<Effect> {
        self.has_new_data_dir |= *item == Item::Field(Setting::DataDir);
        answers.etcd.update_defaults();
        Vec::new()
    }

    fn commit(
        &mut self,
        _: &mut Context,
        answers: &mut Answers,
        item: &Item,
    ) -> Result<Vec<Effect>, String> {
        if let Item::Field(setting) = item {
            setting.check(answers)?;
        }
        Ok(Vec::new())
    }

    fn activate(&mut self, _: &mut Context, answers: &mut Answers, _: &Item) -> Vec<Effect> {
        match Setting::first_error(answers) {
            Some((setting, message)) => etcd::reject(answers, setting, message),
            None => self.close(answers),
        }
    }
}

impl Page<Answers> for Settings {
    fn question(&self, _: &Context, _: &Answers) -> Option<Question> {
        Some(Question::new("Which settings do you want to change?"))
    }

    fn on_open(&mut self, _: &mut Context, answers: &mut Answers) -> Vec<Effect> {
        let is_wrong = |setting: &Setting| answers.etcd.field(*setting).error.is_some();
        self.focus
            .set(Item::Field(Setting::ALL.into_iter().find(is_wrong).unwrap_or(Setting::Name)));
        Vec::new()
    }

    fn key_hints(&self, cx: &Context, answers: &Answers) -> Vec<KeyHint> {
        let is_last = matches!(self.setting(cx, answers), None | Some(Setting::Backups));
        vec![
            KeyHint::new(&[Command::Enter], if is_last { "continue" } else { "next" }),
            KeyHint::arrows_up_down("field"),
            KeyHint::new(&[Command::Back], "back"),
        ]
    }

    fn status_line(&self, cx: &Context, answers: &Answers) -> String {
        let hint = match self.setting(cx, answers) {
            Some(Setting::Name) => "What you call the cluster. The folder and the token follow it.",
            Some(Setting::Folder) => "The folder for cluster.toml, on this computer.",
            Some(Setting::Token) => match etcd::predict_ids(answers) {
                Some(ids) => &format!(
                    "A word that tells clusters apart. The cluster ID will be {}.",
                    ids.cluster
                ),
                None => "A word that tells clusters apart.",
            },
            Some(Setting::DataDir) => "On each machine; on its own disk if possible.",
            Some(Setting::Version) => &format!(
                "A release such as {}, or `{}` for the distribution's etcd.",
                releases::RECOMMENDED,
                version::PACKAGE
            ),
            Some(Setting::Source) if version::release(&answers.etcd) == Ok(None) => {
                "Not needed for the package."
            }
            Some(Setting::Source) => {
                "A mirror's URL, or a folder here. If empty, etcd's release page."
            }
            Some(Setting::Backups) => "hourly, daily, weekly, a time such as 03:30, or none.",
            None => "Continue and Back both keep your changes.",
        };
        hint.to_owned()
    }

    fn handle_command(
        &mut self,
        _: &mut Context,
        answers: &mut Answers,
        command: Command,
    ) -> Vec<Effect> {
        match command {
            Command::Back => self.close(answers),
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
        let form = FormView::new(self, cx, answers, theme).label_width(LABEL_WIDTH);
        let fields = |writer: &mut RowWriter<'_>| {
            for setting in Setting::ALL {
                form.field(
                    writer,
                    &Item::Field(setting),
                    label(setting),
                    answers.etcd.field(setting),
                );
            }
        };
        let mut writer = RowWriter::new(parts.body, buf);
        let rows = Panel::measure(&mut writer, fields);
        fields(&mut Panel::new("Settings").active(form.is_active()).around(
            theme,
            &mut writer,
            rows,
        ));
    }

    fn draw_sidebar(&self, cx: &Context, answers: &Answers, _: &Theme, writer: &mut RowWriter<'_>) {
        // A button has nothing to explain, so Help is about the field that was left for it.
        let last_field =
            self.located(cx, answers).outline.field.and_then(|index| Setting::ALL.get(index));
        if let Some(setting) = last_field {
            sidebar::paragraphs(writer, &explain(*setting, answers));
        }
    }
}

fn label(setting: Setting) -> &'static str {
    match setting {
        Setting::Name => "Name",
        Setting::Folder => "Saved in",
        Setting::Token => "Token",
        Setting::DataDir => "Data directory",
        Setting::Version => "Version",
        Setting::Source => "Release from",
        Setting::Backups => "Backups",
    }
}

fn explain(setting: Setting, answers: &Answers) -> Vec<String> {
    let text = match setting {
        Setting::Name => "Commands find the cluster by this name, as in `quorate status NAME`.",
        Setting::Folder => {
            "This folder gets cluster.toml and the certificates. You need it for every later change."
        }
        Setting::Token => return explain_token(answers),
        Setting::DataDir => {
            "Every write waits for the disk. Another program that keeps the disk busy slows down \
             the cluster."
        }
        Setting::Version => {
            "quorate lets a release store 8 GiB instead of 2, and has it check its data at each \
             start.\n\nThe package is an older etcd, which only the distribution fixes."
        }
        Setting::Source => {
            "The machines download a release from etcd's release page. If they cannot, name a \
             mirror:\n  https://example.com/{version}\n\
             or a folder on this computer with the archives and their SHA256SUMS. quorate then \
             sends them over SSH."
        }
        Setting::Backups => {
            let BackupPolicy { keep, dir, .. } = BackupPolicy::default();
            &format!(
                "Each machine keeps its last {keep} backups in {dir}. Without a schedule, \
                 `quorate backup` saves one on request."
            )
        }
    };
    text.lines().map(str::to_owned).collect()
}

fn explain_token(answers: &Answers) -> Vec<String> {
    let mut lines = vec![
        "etcd calculates every ID from the token and the addresses. If two clusters share both, \
         their members can mistake each other for their own."
            .to_owned(),
    ];
    if let Some(identity) = etcd::predict_ids(answers) {
        lines.extend([String::new(), "With this token, the IDs will be".to_owned()]);
        lines.extend(identity.members.iter().map(|(name, id)| format!("  {id}  {name}")));
    }
    lines
}
