//! Lays out the Cluster page. The rows go to the members first, then to a problem, then to the
//! details and the picture, and last to what happened.

use ratatui::{
    buffer::Buffer,
    layout::{Margin, Rect},
    text::Line,
};

use super::{
    Cluster,
    charts::{self, Chart},
    problem,
};
use crate::{
    cluster::{CLIENT_PORT, application::Application},
    logic::{
        connect::Client,
        findings::{Finding, FindingId},
        run_view::cluster::ClusterHealth,
    },
    ui::screen::{
        cluster::{
            Live,
            live::{findings, folder, journal, repair_options},
            widgets::facts,
        },
        frame::{Context, sidebar, warnings},
        kit::{
            Panel, RowWriter, Theme,
            layout::{split_right, split_top},
            panel::{Emphasis, FRAME_COLUMNS, FRAME_ROWS},
            text::{self, cells},
        },
        run::{
            polls,
            widgets::{cluster_panel, history, member_table},
        },
    },
};

/// The size from which the panels have a blank column on each side, and a blank row above and below.
const MIN_WIDTH_FOR_MARGIN: u16 = 100;
const MIN_ROWS_FOR_MARGIN: u16 = 26;
const MIN_WIDTH_FOR_PICTURE: u16 = 72;
const MIN_WIDTH_FOR_WIDE_PICTURE: u16 = 108;
const MIN_PICTURE_ROWS: u16 = 6;
const MAX_PICTURE_ROWS: u16 = 17;
/// Room for the three events of a setup.
const MIN_HISTORY_ROWS: u16 = 3 + FRAME_ROWS;
const MIN_HISTORY_WIDTH: u16 = 26 + FRAME_COLUMNS;
const MIN_WIDTH_FOR_CHARTS: u16 = 150;
const MIN_CHART_ROWS: u16 = 10;
const MAX_WARNING_ROWS: usize = 12;
/// Findings that are hidden on practice machines. These share one computer, so slowness only means
/// that it is busy.
const SPEED_FINDINGS: [FindingId; 6] = [
    FindingId::SlowDisk,
    FindingId::DiskStalls,
    FindingId::StarvedCpu,
    FindingId::SlowMachine,
    FindingId::SlowNetwork,
    FindingId::DataNotCompared,
];

struct Dashboard<'a> {
    page: &'a Cluster,
    cx: &'a Context,
    live: &'a Live,
    theme: &'a Theme,
    buf: &'a mut Buffer,
}

pub(crate) fn draw(
    page: &Cluster,
    cx: &Context,
    live: &Live,
    theme: &Theme,
    area: Rect,
    buf: &mut Buffer,
) {
    let mut dashboard = Dashboard { page, cx, live, theme, buf };
    let margin = Margin::new(
        (area.width >= MIN_WIDTH_FOR_MARGIN).into(),
        (area.height >= MIN_ROWS_FOR_MARGIN).into(),
    );
    let area = area.inner(margin);

    // In the smallest windows, the problem matters more than the last members.
    let problem_rows = dashboard.problem_rows(area.width);
    let rest = dashboard.members(area, area.height - problem_rows.min(area.height / 2));

    if rest.height > problem_rows + FRAME_ROWS {
        let (problem, rest) = split_top(rest, problem_rows);
        dashboard.problem(problem);
        dashboard.lower_panels(rest);
    } else if problem_rows > 0 {
        dashboard.problem(rest);
    }
}

impl Dashboard<'_> {
    /// Draws the details and the picture side by side, and the history below them.
    fn lower_panels(&mut self, area: Rect) {
        let whole = facts::panel_rows(self.cx, self.live, self.theme);
        // An unhealthy cluster has no ticks, and its history tells more.
        let least =
            if polls::if_unhealthy(self.cx).is_some() { MIN_PICTURE_ROWS + 1 } else { whole - 1 };
        let spare = area.height.saturating_sub(MIN_HISTORY_ROWS);
        if spare < least {
            return self.single_row(area);
        }

        let (row, rest) =
            split_top(area, (area.height / 2).min(MAX_PICTURE_ROWS).max(whole).min(spare));
        let (details, picture) = split_right(row, picture_width(row));
        facts::draw_panel(self.cx, self.live, self.theme, None, details, self.buf);
        cluster_panel::draw(self.cx, self.theme, picture, self.buf);
        self.history_and_charts(rest);
    }

    /// Without rows of its own, the history goes below the picture. During a fault, it replaces
    /// details that show nothing wrong.
    fn single_row(&mut self, area: Rect) {
        let Self { cx, live, theme, .. } = *self;
        let width = picture_width(area);
        if width > 0 && area.height > MIN_PICTURE_ROWS + MIN_HISTORY_ROWS {
            let (details, side) = split_right(area, width.max(MIN_HISTORY_WIDTH));
            let (picture, events) = split_top(side, (side.height / 2).max(MIN_PICTURE_ROWS + 1));
            facts::draw_panel(cx, live, theme, None, details, self.buf);
            cluster_panel::draw(cx, theme, picture, self.buf);
            return history::draw(cx, theme, journal::hint(cx, live), events, self.buf);
        }

        let (left, picture) = split_right(area, width);
        if polls::if_unhealthy(cx).is_some() && !facts::need_attention(cx, live, theme) {
            history::draw(cx, theme, journal::hint(cx, live), left, self.buf);
        } else {
            facts::draw_panel(cx, live, theme, journal::hint(cx, live), left, self.buf);
        }
        cluster_panel::draw(cx, theme, picture, self.buf);
    }

    fn history_and_charts(&mut self, mut area: Rect) {
        if area.width >= MIN_WIDTH_FOR_CHARTS && area.height >= MIN_CHART_ROWS && !self.is_idle() {
            let (rest, charts) = split_right(area, side_width(area));
            self.charts(charts);
            area = rest;
        }
        history::draw(self.cx, self.theme, journal::hint(self.cx, self.live), area, self.buf);
    }

    /// Draws the member table in at most `max_rows`, and returns the area below it.
    fn members(&mut self, area: Rect, max_rows: u16) -> Rect {
        let (table, rest) = split_top(area, member_table::height(self.cx).min(max_rows));
        let selected = self.page.is_on_member(self.cx, self.live).then_some(self.cx.node);
        member_table::draw(
            self.cx,
            Some(&self.live.vitals.responses),
            self.theme,
            selected,
            table,
            self.buf,
        );
        rest
    }

    /// The height of the Problem panel at this width; zero without a problem.
    fn problem_rows(&self, width: u16) -> u16 {
        match self.problem_lines(width.saturating_sub(FRAME_COLUMNS).into(), MAX_WARNING_ROWS).len()
        {
            0 => 0,
            rows => cells(rows) + FRAME_ROWS,
        }
    }

    /// Why members are down, or else as many warnings as fit into `rows`.
    fn problem_lines(&self, width: usize, rows: usize) -> Vec<Line<'static>> {
        let mut lines = problem::lines(self.cx, self.live, self.theme, width);
        lines.extend(warnings::lines(
            &current_warnings(self.cx, self.live),
            "",
            self.theme,
            (width, rows),
        ));
        if let Some(note) = folder::note(self.cx, self.live) {
            lines.extend(text::wrap(&note, width, "", "").into_iter().map(Line::from));
        }
        lines
    }

    fn problem(&mut self, area: Rect) {
        let has_fault = repair_options::has_fault(self.cx);
        let (title, emphasis) = match self.cx.cluster().health {
            _ if !has_fault && current_warnings(self.cx, self.live).is_empty() => {
                ("Note", Emphasis::Normal)
            }
            _ if !has_fault => ("Warnings", Emphasis::Warning),
            ClusterHealth::Degraded => ("Problem", Emphasis::Warning),
            _ => ("Problem", Emphasis::Failed),
        };
        let inner = Panel::inner(area);
        let lines = self.problem_lines(inner.width.into(), inner.height.into());
        let mut writer = Panel::new(title).emphasis(emphasis).draw(self.theme, area, self.buf);
        writer.lines(lines);
        writer.overflow_hint(self.theme.more("w"));
    }

    fn charts(&mut self, area: Rect) {
        if !polls::has_vitals(self.cx) {
            return history::draw_lanes(self.cx, self.theme, 0, area, self.buf);
        }
        let mut writer = Panel::new("Vital signs")
            .summary(self.chart_span(area))
            .draw(self.theme, area, self.buf);

        let charts = charts::with_activity(self.live);
        let gap = usize::from(writer.rows_left() >= 7);
        // The members need one row, and the others share the rest.
        let member_rows = usize::from(charts.contains(&Chart::Members));
        let shared =
            writer.rows_left().saturating_sub(member_rows + gap * charts.len().saturating_sub(1));
        let tall_rows = shared.checked_div(charts.len() - member_rows).unwrap_or_default();

        for chart in charts {
            let rows = if chart == Chart::Members { 1 } else { tall_rows };
            chart.draw(self.cx, self.live, self.theme, rows.min(writer.rows_left()), &mut writer);
            writer.take(gap);
        }
    }

    fn is_idle(&self) -> bool {
        polls::has_vitals(self.cx) && charts::with_activity(self.live).is_empty()
    }

    fn chart_span(&self, area: Rect) -> String {
        format!("last {} min", charts::minutes(self.live, Panel::inner(area).width.into()))
    }
}

/// Zero if the picture does not fit.
fn picture_width(row: Rect) -> u16 {
    let fits = row.width >= MIN_WIDTH_FOR_PICTURE && row.height >= MIN_PICTURE_ROWS;
    if fits { side_width(row) } else { 0 }
}

/// The width of the right column. The details get their room first.
fn side_width(area: Rect) -> u16 {
    if area.width < MIN_WIDTH_FOR_WIDE_PICTURE { area.width / 3 + 2 } else { area.width / 9 * 4 }
}

/// The warnings about a healthy cluster. Those that explain an entry of the menu have their remedy.
fn current_warnings(cx: &Context, live: &Live) -> Vec<String> {
    if repair_options::has_fault(cx) {
        return Vec::new();
    }
    // In a lab, only the sidebar has those about speed.
    let is_for_sidebar =
        |found: &Finding| cx.is_lab() && SPEED_FINDINGS.iter().any(|id| found.id == *id);
    findings::current(cx, live)
        .into_iter()
        .filter(|found| !is_for_sidebar(found))
        .map(describe_warning)
        .collect()
}

fn describe_warning(finding: Finding) -> String {
    let diagnosis = &finding.diagnosis;
    let has_fix = !diagnosis.fixes().is_empty() || !diagnosis.conditional_fixes().is_empty();
    if has_fix && !diagnosis.is_note() {
        format!("{} {}", finding.headline, finding.remedy)
    } else {
        finding.headline
    }
}

/// Commands to try next, each after its purpose.
fn commands(cx: &Context) -> [(&'static str, String); 3] {
    let cluster = cx.cluster_arg();
    let application = cx.inputs.used_for.unwrap_or(Application::Etcdctl);
    [
        ("On any node, as root:", "etcdctl member list -w table".to_owned()),
        (
            "Save a backup, and prove that it restores:",
            format!("quorate backup {cluster} --rehearse"),
        ),
        (
            "Give an application its certificate and settings:",
            Client::from(application).command(&cluster),
        ),
    ]
}

/// The sidebar: the problem or the warnings in full, and commands to try.
pub(super) fn draw_sidebar(cx: &Context, live: &Live, theme: &Theme, writer: &mut RowWriter<'_>) {
    let mut lines = problem::paragraphs(cx, live, theme, writer.width());
    let tunnel_note =
        polls::status(cx).and_then(|status| status.unexpected_tunnel_note(CLIENT_PORT));
    for note in folder::note(cx, live).into_iter().chain(tunnel_note) {
        lines.extend([note, String::new()]);
    }
    for (purpose, command) in commands(cx) {
        lines.extend([purpose.to_owned(), format!("  {command}"), String::new()]);
    }
    sidebar::paragraphs(writer, &lines);
}
