//! Draws each stage of an import.

use super::{Control, Import, Stage};
use crate::ui::screen::{
    frame::{Context, Form, FormView, Overlay, sidebar},
    kit::{Panel, RowWriter, Theme, text},
    wizard::Answers,
};

/// Each kind of cluster, and what quorate can do with it.
const SUPPORT: [(&str, &str); 4] = [
    ("systemd, with TLS", "status and backups; changes after a takeover"),
    ("no TLS", "status and backups; changes after `quorate enable-tls`"),
    ("containers or static pods", "status and backups"),
    ("a separate CA for peers", "status and backups"),
];

pub(super) fn draw(
    page: &Import,
    cx: &Context,
    answers: &Answers,
    theme: &Theme,
    mut writer: RowWriter<'_>,
) {
    let form = FormView::new(page, cx, answers, theme);
    if page.selected_entry(cx, answers).is_some() {
        form.list_panel(&mut writer, "Keys");
    }

    let write = |writer: &mut RowWriter<'_>| match &page.stage {
        Stage::Asking => {
            form.field(writer, &Control::Machine, "Machine", &page.machine);
            form.field(writer, &Control::Folder, "Save in", &page.folder);
        }
        Stage::Exists { file, .. } => writer.paragraph(&cx.path(file)),
        Stage::Found(cluster) => {
            if let Some(error) = &page.error {
                writer.message(theme.error(), error);
            }
            writer.message(theme.ok(), &cluster.headline);
            for note in &cluster.notes {
                writer.message(theme.warning(), note);
            }
        }
        Stage::Saved(saved) => {
            writer.message(theme.ok(), &cx.path(&saved.file));
            writer.blank();
            writer.paragraph(&saved.verdict);
        }
    };
    let rows = Panel::measure(&mut writer, write);
    let panel =
        Panel::new("Cluster").active(matches!(page.stage, Stage::Asking) && form.is_active());
    write(&mut panel.around(theme, &mut writer, rows));
}

pub(super) fn draw_why(
    page: &Import,
    cx: &Context,
    answers: &Answers,
    theme: &Theme,
    writer: &mut RowWriter<'_>,
) {
    let reason = match &page.stage {
        Stage::Asking if page.focused(cx, answers) == Some(Control::Folder) => {
            "The folder gets cluster.toml, cluster.lock and the certificates. Its name becomes the \
             cluster's."
        }
        Stage::Asking => {
            "quorate reads the settings and the member list of the running etcd, whatever has \
             installed it. Then it logs in to the other members."
        }
        Stage::Exists { .. } => "An import never replaces a cluster file. A clone needs no import.",
        Stage::Found(_) | Stage::Saved(_) => {
            "The cluster keeps its CA. Changes may need a takeover, which restarts one member at a \
             time, after you have seen its plan."
        }
    };
    let lines = [reason, "", "Without the wizard:", "  quorate import HOST --into DIR"];
    sidebar::paragraphs(writer, &lines.map(str::to_owned));
    if cx.overlay != Some(Overlay::Why) {
        return;
    }

    writer.blank();
    writer.wrapped("", "", "What works afterwards", theme.strong);
    for (kind, works) in SUPPORT {
        writer.wrapped("", "  ", &format!("{kind}: {works}"), theme.plain);
    }

    if let Stage::Found(cluster) = &page.stage {
        writer.blank();
        writer.wrapped("", "", "cluster.toml, not saved yet", theme.strong);
        for line in cluster.file.lines().filter(|line| !line.starts_with('#')) {
            writer.lines(text::wrap_code(line, writer.width()));
        }
    }
}
