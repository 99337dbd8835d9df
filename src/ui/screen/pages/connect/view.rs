//! Draws the list of applications, and the result of connecting one.

use ratatui::text::{Line, Span};

use super::Connect;
use crate::{
    logic::connect::{
        Client, Expiry,
        follow_up::FollowUp,
        outcome::{Level, Outcome},
    },
    pki::inspect::SOON,
    ui::screen::{
        Context, applications,
        input::mouse::Target,
        widgets::{
            cluster_overview,
            panel::{FRAME_COLUMNS, FRAME_ROWS, Panel},
            questions,
            row_writer::RowWriter,
            text::{self, capitalize},
            theme::Theme,
        },
    },
};

/// The rows kept free below a long list, for the panel that asks for a name.
const NAME_PANEL_ROWS: usize = 3;
/// The cluster overview is drawn below a result only if this many rows remain, counting the frames
/// of both panels.
const MIN_SPARE_ROWS: usize = 10;

pub(super) fn draw(page: &Connect, cx: &Context, theme: &Theme, mut writer: RowWriter<'_>) {
    draw_list(page, cx, theme, &mut writer);

    if let Some(naming) = &page.naming {
        let panel = Panel::new(format!("Another {}", page.selected().kind)).active(true);
        questions::draw(cx, naming, theme, &mut panel.around(theme, &mut writer, 1));
    } else {
        let width = writer.width().saturating_sub(FRAME_COLUMNS.into());
        let lines = offer_lines(page, cx, theme, width);
        if !lines.is_empty() {
            Panel::new("Access").joined(true).around(theme, &mut writer, lines.len()).lines(lines);
        }
    }

    cluster_overview::draw(cx, theme, &mut writer);
}

fn draw_list(page: &Connect, cx: &Context, theme: &Theme, writer: &mut RowWriter<'_>) {
    let clients = page.clients();
    let rows = clients
        .len()
        .min(writer.rows_left().saturating_sub(NAME_PANEL_ROWS + usize::from(FRAME_ROWS)));
    let panel = Panel::new("Connect an application").active(page.naming.is_none());
    let mut list = panel.around(theme, writer, rows);

    let widest = clients.iter().map(|client| text::width(&client.to_string())).max();
    let width = widest.unwrap_or_default().min(list.width() / 3);
    let visible = list.visible(clients.len(), page.choice, 0);

    for (index, client) in clients.iter().enumerate().take(visible.end).skip(visible.start) {
        let (pointer, style) = theme.pointer(index == page.choice);
        let title = text::fit(&client.to_string(), width);
        let gap = " ".repeat((width + 3).saturating_sub(text::width(&title)));
        let mut line = Line::from(vec![pointer, Span::styled(title, style), gap.into()]);
        line.extend(state(page, client, cx, theme));
        cx.add_target(list.next_row(), Target::Entry(index));
        list.line(line);
    }
}

fn offer_lines(page: &Connect, cx: &Context, theme: &Theme, width: usize) -> Vec<Line<'static>> {
    let Some(offer) = page.offer(cx) else { return Vec::new() };
    let symbol = if offer.is_advised { theme.warning() } else { theme.muted("·") };
    marked(symbol, &offer.text, width)
}

/// When the client's certificate expires, or else what the application is.
fn state(page: &Connect, client: &Client, cx: &Context, theme: &Theme) -> Vec<Span<'static>> {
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
    let mut statuses = applications::statuses(cx).iter();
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

pub(crate) fn draw_result(page: &Connect, cx: &Context, theme: &Theme, mut writer: RowWriter<'_>) {
    let Some((client, result)) = &page.result else { return };
    let panel = Panel::new(format!("Connect {client}")).active(true);
    let width = writer.width().saturating_sub(FRAME_COLUMNS.into());
    let offer = offer_lines(page, cx, theme, width);
    let lines = match result {
        Ok(outcome) => outcome_lines(outcome, offer, cx, theme, width),
        Err(error) => {
            let error = error.as_str();
            let (headline, details) = error.split_once('\n').unwrap_or((error, ""));
            let mut lines = marked(theme.error(), &format!("{}.", capitalize(headline)), width);
            lines.extend(prose(details, width));
            lines.extend(offer);
            lines
        }
    };

    if lines.len() + MIN_SPARE_ROWS <= writer.rows_left() {
        panel.around(theme, &mut writer, lines.len()).lines(lines);
        return cluster_overview::draw(cx, theme, &mut writer);
    }

    let mut writer = panel.fill(theme, &mut writer, 0);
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
    lines.extend(prose(
        &format!("\nThe files are in this folder:\n  {folder}\n\n{}", outcome.instructions),
        width,
    ));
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
