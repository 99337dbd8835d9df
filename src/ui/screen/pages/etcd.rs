//! The page for etcd's settings: name, token, folder, data directory, purpose, version and backups.

pub(crate) mod view;

use ratatui::buffer::Buffer;
use tui_input::InputRequest;

use crate::{
    cluster::{Identity, releases},
    ui::screen::{
        BottomPane, Choice, Context, Destination, DialogKind, Effect, Exit, KeyHint, Page,
        answers::{
            clients,
            etcd::{
                BACKUPS_FIELD, PURPOSE_FIELD, VERSION_FIELD, VersionChoice, cluster,
                describe_saving, on_field_edited, on_file_exists, purpose, version,
            },
            nodes,
        },
        input::{
            keymap::Command,
            old_form::{Form, LetterKeys},
        },
        widgets::{draft, layout::Parts, row_writer::RowWriter, sidebar, theme::Theme},
    },
};

/// The etcd page. Its state is in [`Context::answers`].
#[derive(Debug, Default)]
pub struct Etcd;

/// Whether the selected row has options, which Left and Right switch between.
fn is_choosing(cx: &Context) -> bool {
    purpose::is_choosing(cx) || version::is_choosing(cx)
}

crate::ui::screen::input::form::without_controls!(Etcd);

impl Page for Etcd {
    fn key_hints(&self, cx: &Context) -> Vec<KeyHint> {
        let form = &cx.answers.etcd.form;
        if form.editing() {
            return vec![
                KeyHint::new(&[Command::Enter], "keep"),
                KeyHint::new(&[Command::Next], form.tab_label()),
                KeyHint::new(&[Command::Back], "undo"),
            ];
        }

        let label = match version::current(&cx.answers.etcd) {
            _ if form.on_button() => "continue",
            _ if purpose::is_choosing(cx) => "keep",
            Ok(VersionChoice::Recommended | VersionChoice::Package) if version::is_choosing(cx) => {
                "keep"
            }
            _ => "edit",
        };

        let mut key_hints = vec![
            KeyHint::new(&[Command::Enter], label),
            KeyHint::new(&[Command::Up, Command::Down, Command::Previous], ""),
            KeyHint::new(&[Command::Last], if form.on_button() { "" } else { "to Continue" }),
            KeyHint::new(&[Command::Why], "why"),
            KeyHint::new(&[Command::Next], "field"),
            KeyHint::new(&[Command::Retry], "check again"),
            KeyHint::new(&[Command::Back], "back"),
            KeyHint::new(&[Command::Quit], "quit"),
        ];
        if is_choosing(cx) {
            key_hints.insert(1, KeyHint::new(&[Command::Left, Command::Right], "choose"));
        }
        key_hints
    }

    fn status_line(&self, cx: &Context) -> String {
        let form = &cx.answers.etcd.form;
        if form.editing() && form.focus == VERSION_FIELD {
            return format!("Type a version, such as {}.", releases::RECOMMENDED);
        }

        let answers = cluster(cx).and_then(|cluster| Ok((cluster, cx.answers.etcd.etcd()?)));
        match answers {
            Ok(_) if form.on_button() && clients::is_asked(cx) => {
                "Next: which machines the firewalls admit.".to_owned()
            }
            Ok(_) if form.on_button() => describe_saving(cx),
            Ok((_, etcd)) if form.focus == BACKUPS_FIELD => etcd.backup.map_or_else(
                || "No scheduled backups. `quorate backup` saves one on request.".to_owned(),
                |policy| format!("Each node keeps its last {} in {}.", policy.keep, policy.dir),
            ),
            Ok((_, etcd)) if form.focus == PURPOSE_FIELD => {
                purpose::describe(&cx.answers.etcd, etcd.version)
            }
            Ok((_, etcd)) if form.focus >= VERSION_FIELD => {
                version::describe(&cx.answers.etcd, &etcd)
            }
            Ok((cluster, _)) => {
                let id = Identity::predict(&cluster).cluster;
                format!("The cluster ID will be {id}. Change the token, and it changes.")
            }
            Err(message) => message,
        }
    }

    fn handle_command(&mut self, cx: &mut Context, command: Command) -> Vec<Effect> {
        let choosing = is_choosing(cx);
        let choose = if purpose::is_choosing(cx) { purpose::choose } else { version::choose };
        if choosing && choose(&mut cx.answers.etcd, command) {
            // If a machine cannot install the package, Right skips it and moves on to the next
            // option: a version that the user types.
            if version::avoid_package(cx) && command == Command::Right && version::is_choosing(cx) {
                version::begin_version(&mut cx.answers.etcd);
            }
            return Vec::new();
        }

        let form = &mut cx.answers.etcd.form;
        if form.move_focus(command) {
            return Vec::new();
        }
        match command {
            Command::Back => return vec![Effect::Open(Destination::Previous)],
            Command::Quit | Command::Interrupt => return vec![Effect::Exit(Exit::Quit)],
            Command::Retry => return nodes::retry_logins(cx),
            Command::Enter if form.on_button() => match cluster(cx).and(cx.answers.etcd.etcd()) {
                Ok(_) => return vec![Effect::Open(Destination::Next)],
                Err(message) => cx.notice = Some(message),
            },
            Command::Enter if choosing => drop(form.move_focus(Command::Down)),
            Command::Enter => form.begin(),
            _ => {}
        }
        Vec::new()
    }

    fn draw(&self, cx: &Context, theme: &Theme, parts: &Parts, buf: &mut Buffer) {
        view::draw(cx, theme, RowWriter::new(parts.body, buf));
    }

    fn bottom_pane(&self, _: &Context) -> Option<BottomPane> {
        Some(draft::draw)
    }

    fn sidebar_title(&self, cx: &Context) -> String {
        if view::is_release_field(cx) { "Which etcd?" } else { "Token" }.to_owned()
    }

    fn draw_sidebar(&self, cx: &Context, _: &Theme, writer: &mut RowWriter<'_>) {
        let lines =
            if view::is_release_field(cx) { view::release_help(cx) } else { view::token_help(cx) };
        sidebar::paragraphs(writer, &lines);
    }

    fn form<'a>(&self, cx: &'a mut Context) -> Option<&'a mut Form> {
        Some(&mut cx.answers.etcd.form)
    }

    fn letter_keys(&self, cx: &Context) -> LetterKeys {
        cx.answers.etcd.form.letter_keys()
    }

    fn begin_typing(&mut self, cx: &mut Context, request: InputRequest) -> bool {
        if version::is_choosing(cx) {
            return version::begin_typing(&mut cx.answers.etcd, request);
        }
        !purpose::is_choosing(cx) && cx.answers.etcd.form.begin_with(request)
    }

    fn on_old_edit(&mut self, cx: &mut Context, field: usize, before: &str) -> Vec<Effect> {
        on_field_edited(cx, field, before)
    }

    fn on_answer(&mut self, cx: &mut Context, _: DialogKind, choice: Choice) -> Vec<Effect> {
        on_file_exists(cx, choice)
    }
}
