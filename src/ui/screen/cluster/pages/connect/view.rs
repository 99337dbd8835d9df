//! Draws the list of applications, and the result of connecting one.

use ratatui::text::{Line, Span};

use super::{Connect, Control, Naming, OTHER_TITLE};
use crate::{
    base::words::capitalize,
    logic::{
        connect::{
            Client, Expiry,
            follow_up::FollowUp,
            outcome::{Level, Outcome},
            settings::split_at_commands,
        },
        findings::ManualStep,
    },
    pki::inspect::SOON,
    ui::screen::{
        cluster::{Live, live::applications},
        frame::{Context, Form, FormView},
        kit::{
            Panel, RowWriter, Theme,
            panel::{FRAME_COLUMNS, FRAME_ROWS},
            text,
        },
    },
};

pub(super) fn draw(
    page: &Connect,
    cx: &Context,
    live: &Live,
    theme: &Theme,
    mut writer: RowWriter<'_>,
) {
    let form = FormView::new(page, cx, live, theme);
    if let Some(naming) = page.naming {
        let write =
            |writer: &mut RowWriter<'_>| form.field(writer, &Control::Name, "Name", &page.name);
        let rows = Panel::measure(&mut writer, write);
        let title = match naming {
            Naming::Another(kind) => format!("Another {kind}"),
            Naming::Other => "Other application".to_owned(),
        };
        let panel = Panel::new(title).active(form.is_active());
        return write(&mut panel.around(theme, &mut writer, rows));
    }

    let offer =
        offer_lines(page, cx, live, theme, writer.width().saturating_sub(FRAME_COLUMNS.into()));
    let offer_rows = if offer.is_empty() { 0 } else { offer.len() + 1 };
    let entries = entries(page, cx, live, theme);
    let room = writer.rows_left().saturating_sub(offer_rows + usize::from(FRAME_ROWS));
    let panel = Panel::new("Applications").active(form.is_active());
    let mut list = panel.around(theme, &mut writer, entries.len().min(room));

    let widest = entries.iter().map(|(_, title, _)| text::width(title)).max();
    let width = widest.unwrap_or_default().min(list.width() / 3);
    let selected = page.selected_entry(cx, live);
    let index = entries.iter().position(|(id, ..)| Some(id) == selected.as_ref());
    let visible = list.visible(entries.len(), index.unwrap_or_default(), 0);
    for (id, title, description) in entries.into_iter().take(visible.end).skip(visible.start) {
        let title = text::pad_to_width(&text::fit(&title, width), width);
        form.styled_entry(&mut list, &id, &title, description);
    }

    if !offer.is_empty() {
        Panel::new("Access").joined(true).around(theme, &mut writer, offer.len()).lines(offer);
    }
}

/// The rows of the list, each with its title and its description.
fn entries(
    page: &Connect,
    cx: &Context,
    live: &Live,
    theme: &Theme,
) -> Vec<(Control, String, Vec<Span<'static>>)> {
    let clients = page.clients(live).into_iter().map(|client| {
        let (title, state) = (client.to_string(), state(page, &client, cx, live, theme));
        (Control::Client(client), title, state)
    });
    let summary = theme.muted("such as Milvus: three files and the URLs");
    clients.chain([(Control::Other, OTHER_TITLE.to_owned(), vec![summary])]).collect()
}

fn offer_lines(
    page: &Connect,
    cx: &Context,
    live: &Live,
    theme: &Theme,
    width: usize,
) -> Vec<Line<'static>> {
    let Some(offer) = page.offer(cx, live) else { return Vec::new() };
    let symbol = if offer.is_advised { theme.warning() } else { theme.muted("·") };
    marked(symbol, &offer.text, width)
}

/// When the client's certificate expires, or else what the application is.
fn state(
    page: &Connect,
    client: &Client,
    cx: &Context,
    live: &Live,
    theme: &Theme,
) -> Vec<Span<'static>> {
    if page.busy_with.as_ref() == Some(client) {
        return vec![theme.running(), " testing".into()];
    }
    let Some(connection) = page.connection(client) else {
        return vec![theme.muted(client.profile().summary)];
    };

    if connection.has_certificate()
        && (connection.way_in.keeps_issuer || connection.expires_unix.is_none())
    {
        return vec![theme.warning(), " its certificate is from the old CA".into()];
    }
    let mut statuses = applications::statuses(live).iter();
    if let Some(status) =
        statuses.find(|status| status.client == *client && status.problem.is_some())
    {
        return vec![
            theme.warning(),
            format!(" {}", status.label(applications::has_file_cas(cx))).into(),
        ];
    }

    let Some(end_unix) = connection.expires_unix else {
        return vec![theme.ok(), " it needs no certificate".into()];
    };
    let expiry = Expiry { end_unix, now_unix: cx.timestamp().as_second() };
    let symbol = if expiry.is_within(SOON) { theme.warning() } else { theme.ok() };
    vec![symbol, format!(" its certificate {expiry}").into()]
}

pub(crate) fn draw_result(
    page: &Connect,
    cx: &Context,
    live: &Live,
    theme: &Theme,
    mut writer: RowWriter<'_>,
) {
    let Some((client, result)) = &page.result else { return };
    let panel = Panel::new(format!("Connect {client}")).active(true);
    let width = writer.width().saturating_sub(FRAME_COLUMNS.into());
    let offer = offer_lines(page, cx, live, theme, width);
    let lines = match result {
        Ok(outcome) => outcome_lines(outcome, offer, cx, theme, width),
        Err(error) => {
            let error = error.as_str();
            let (headline, details) = error.split_once('\n').unwrap_or((error, ""));
            let mut lines = marked(theme.error(), &format!("{}.", capitalize(headline)), width);
            lines.extend(prose(details, width));
            lines.extend(offer);
            indented(lines)
        }
    };

    let (area, buf) = writer.take(lines.len() + usize::from(FRAME_ROWS));
    let mut writer = RowWriter::new(panel.draw_open(theme, area, buf), buf);
    cx.scroll.draw(&mut writer, |writer| writer.lines(lines.iter().cloned()));
    writer.overflow_hint(theme.more("PgDn"));
}

fn outcome_lines(
    outcome: &Outcome,
    offer: Vec<Line<'static>>,
    cx: &Context,
    theme: &Theme,
    width: usize,
) -> Vec<Line<'static>> {
    let mut outcome = outcome.clone();
    // These notes tell the user to edit the cluster file. Drop them if the page offers to make that
    // edit.
    if !offer.is_empty() {
        outcome.follow_ups.retain(|follow_up| {
            !matches!(follow_up, FollowUp::NotAdmitted { .. } | FollowUp::NoMetricsPort { .. })
        });
    }

    let mut lines = Vec::new();
    for (level, note) in outcome.notes() {
        let symbol = if level == Level::Done { theme.ok() } else { theme.warning() };
        lines.extend(marked(symbol, &note, width));
    }
    lines.extend(offer);

    let folder = cx.path(&outcome.connection.folder);
    let parts = split_at_commands(&outcome.instructions);
    let before = parts.as_ref().map_or(outcome.instructions.as_str(), |(before, ..)| before);
    lines.extend(prose(&format!("\nThe files are in this folder:\n  {folder}\n\n{before}"), width));

    let mut lines = indented(lines);
    if let Some((_, line, after)) = parts {
        let rows = ManualStep::command_rows(&line, width + usize::from(FRAME_COLUMNS) - 1);
        lines.extend(rows.into_iter().map(Line::from));
        lines.extend((!after.is_empty()).then(Line::default));
        lines.extend(indented(prose(after, width)));
    }
    lines
}

/// Only the rows of a command may begin in the window's first column.
fn indented(mut lines: Vec<Line<'static>>) -> Vec<Line<'static>> {
    for line in &mut lines {
        line.spans.insert(0, "  ".into());
    }
    lines
}

fn marked(symbol: Span<'static>, note: &str, width: usize) -> Vec<Line<'static>> {
    let leads = std::iter::once(symbol).chain(std::iter::repeat(" ".into()));
    let rows = leads.zip(text::wrap(note, width.saturating_sub(2), "", ""));
    rows.map(|(lead, row)| Line::from(vec![lead, " ".into(), row.into()])).collect()
}

/// Indented lines are file names and commands, so they are wrapped as code.
fn prose(content: &str, width: usize) -> Vec<Line<'static>> {
    let rows = content.lines().flat_map(|line| match line {
        "" => vec![String::new()],
        _ if line.starts_with(' ') => text::wrap_code(line, width),
        _ => text::wrap(line, width, "", ""),
    });
    rows.map(Line::from).collect()
}
