//! Lays out the dashboard. 80×24 has the headline, the members, one more row of panels and the
//! menu. A larger window adds taller charts, the details and etcd's journal.

use ratatui::{buffer::Buffer, layout::Rect, text::Line};

use super::{
    Cluster,
    charts::{self, Chart},
    choices, problem,
};
use crate::{
    logic::{
        connect::Client, findings::FindingId, run_view::cluster::ClusterHealth, spec::Application,
    },
    ui::screen::{
        Context, applications, backups,
        live::{self, journal::MIN_ROWS_FOR_PANEL},
        widgets::{
            cluster_panel, facts,
            header::cells,
            history, journal,
            layout::{split_bottom, split_right, split_top},
            member_table, menu,
            panel::{Emphasis, FRAME_COLUMNS, FRAME_ROWS, Panel},
            row_writer::RowWriter,
            sidebar,
            theme::Theme,
            warnings,
        },
    },
};

/// The rows of a window that are not the dashboard's: two each for the header, the headline and the
/// footer.
const WINDOW_ROWS: u16 = 6;
/// The smallest panel below the members, in rows.
const MIN_PANEL_ROWS: u16 = 6;
/// The width from which the picture and the details have a column of their own.
const MIN_WIDTH_FOR_SIDE_COLUMN: u16 = 170;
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
    theme: &'a Theme,
    buf: &'a mut Buffer,
}

pub(crate) fn draw(page: &Cluster, cx: &Context, theme: &Theme, area: Rect, buf: &mut Buffer) {
    let is_tall = area.height + WINDOW_ROWS >= MIN_ROWS_FOR_PANEL;
    let mut dashboard = Dashboard { page, cx, theme, buf };
    let panels = dashboard.menu(area);
    if is_tall { dashboard.tall(panels) } else { dashboard.short(panels) }
}

impl Dashboard<'_> {
    /// Draws the menu, and returns the area above it.
    fn menu(&mut self, area: Rect) -> Rect {
        let choices = choices(self.cx);
        let titles: Vec<_> = choices.iter().map(|action| action.title(self.cx)).collect();
        let selected = self.page.selected(self.cx).filter(|_| !self.page.is_on_member(self.cx));
        let selected = choices.iter().position(|action| Some(*action) == selected);
        menu::draw(self.cx, self.theme, &titles, selected, area, self.buf)
    }

    fn short(&mut self, area: Rect) {
        // In the smallest windows, the problem matters more than the last members.
        let problem_rows = self.problem_rows(area.width).min(area.height / 2);
        let rest = self.members(area, area.height - problem_rows);
        if rest.height <= FRAME_ROWS {
            return;
        }
        // Warnings contain commands, which are easier to copy from long rows.
        if problem_rows > 0 && live::if_unhealthy(self.cx).is_none() {
            return self.problem_above_vital_signs(rest);
        }
        let (left, right) = split_right(rest, (area.width * 7 / 20).min(48));
        let has_picture = area.width >= 72 && self.problem_rows(left.width) <= rest.height;
        let left = if has_picture { left } else { rest };
        if has_picture {
            cluster_panel::draw(self.cx, self.theme, right, self.buf);
        }
        match (problem_rows > 0, left.width >= 96 && !self.is_idle()) {
            (true, _) => self.problem_above_vital_signs(left),
            (false, true) => {
                let (left, middle) = split_right(left, 48);
                self.charts(left);
                self.details(middle);
            }
            (false, _) => self.vital_signs(left),
        }
    }

    fn problem_above_vital_signs(&mut self, area: Rect) {
        let rows = self.problem_rows(area.width);
        let has_room = area.height > rows + FRAME_ROWS;
        let (problem, rest) = split_top(area, if has_room { rows } else { area.height });
        self.problem(problem);
        self.vital_signs(rest);
    }

    fn tall(&mut self, area: Rect) {
        let side_width = (area.width * 2 / 5).min(60);
        let (mut left, right) = if area.width >= MIN_WIDTH_FOR_SIDE_COLUMN {
            let (left, right) = split_right(area, side_width);
            (self.members(left, left.height), right)
        } else {
            let rest = self.members(area, area.height);
            split_right(rest, if area.width >= 110 { side_width } else { 30 })
        };
        let problem;
        (problem, left) = split_top(left, self.problem_rows(left.width));
        self.problem(problem);
        let details_rows = facts::PANEL_ROWS;
        let has_side_details = right.width >= 44 && right.height >= details_rows + MIN_PANEL_ROWS;
        let (picture, details) =
            split_bottom(right, if has_side_details { details_rows } else { 0 });

        let has_journal = live::has_vitals(self.cx) && live::journal::has_panel(self.cx);
        let has_spare = picture.height >= 28 && has_journal;
        let (picture, spare) = split_bottom(picture, if has_spare { 10 } else { 0 });
        cluster_panel::draw(self.cx, self.theme, picture, self.buf);
        history::draw(self.cx, self.theme, spare, self.buf);
        self.details(details);
        let chart_rows =
            if left.height < 2 * MIN_PANEL_ROWS { left.height } else { (left.height / 2).min(15) };
        let chart_rows = if has_side_details && self.is_idle() { 0 } else { chart_rows };
        let (charts, rest) = split_top(left, chart_rows);
        if has_side_details {
            self.charts(charts);
        } else {
            self.vital_signs(charts);
        }
        if has_journal {
            journal::draw(self.cx, self.theme, RowWriter::new(rest, self.buf));
        } else {
            history::draw(self.cx, self.theme, rest, self.buf);
        }
    }

    /// Draws the member table in at most `max_rows`, and returns the area below it.
    fn members(&mut self, area: Rect, max_rows: u16) -> Rect {
        let (table, rest) = split_top(area, member_table::live::height(self.cx).min(max_rows));
        let selected = self.page.is_on_member(self.cx).then_some(self.cx.node);
        member_table::live::draw(self.cx, self.theme, selected, table, self.buf);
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
        let mut lines = problem::lines(self.cx, self.theme, width);
        lines.extend(warnings::lines(&current_warnings(self.cx), "", self.theme, (width, rows)));
        lines
    }

    fn problem(&mut self, area: Rect) {
        let (title, emphasis) = match self.cx.cluster().health {
            _ if live::if_unhealthy(self.cx).is_none() => ("Warnings", Emphasis::Warning),
            ClusterHealth::Degraded => ("Problem", Emphasis::Warning),
            _ => ("Problem", Emphasis::Failed),
        };
        let inner = Panel::inner(area);
        let lines = self.problem_lines(inner.width.into(), inner.height.into());
        let mut writer = Panel::new(title).emphasis(emphasis).draw(self.theme, area, self.buf);
        writer.lines(lines);
        writer.overflow_hint(self.theme.more("w"));
    }

    /// One row for each chart, and the facts below them. A log has no readings, so a replay shows
    /// only the facts.
    fn vital_signs(&mut self, area: Rect) {
        let has_problem = live::if_unhealthy(self.cx).is_some();
        let has_charts = has_problem || area.height >= MIN_PANEL_ROWS;
        if !has_charts || !live::has_vitals(self.cx) || self.is_idle() {
            return self.details(area);
        }
        let summary = self.chart_span(area);
        let mut writer =
            Panel::new("Vital signs").summary(summary).draw(self.theme, area, self.buf);
        let facts = facts::all(self.cx, self.theme, writer.width());
        let mut charts = charts::with_news(self.cx);
        charts.sort_by_key(|chart| *chart != Chart::Members || !has_problem);
        let count = writer.rows_left().saturating_sub(facts.len()).max(2);
        let count = count.min(charts.len()).min(writer.rows_left());
        for chart in charts.into_iter().take(count) {
            chart.draw(self.cx, self.theme, 1, &mut writer);
        }
        facts::draw(facts, self.theme, &mut writer);
    }

    fn charts(&mut self, area: Rect) {
        if !live::has_vitals(self.cx) {
            return history::draw_lanes(self.cx, self.theme, 0, area, self.buf);
        }
        let mut writer = Panel::new("Vital signs")
            .summary(self.chart_span(area))
            .draw(self.theme, area, self.buf);
        let charts = charts::with_news(self.cx);
        let gap = usize::from(writer.rows_left() >= 7);
        // The members need one row, and the others share the rest.
        let member_rows = usize::from(charts.contains(&Chart::Members));
        let shared =
            writer.rows_left().saturating_sub(member_rows + gap * charts.len().saturating_sub(1));
        let tall_rows = shared.checked_div(charts.len() - member_rows).unwrap_or_default();
        for chart in charts {
            let rows = if chart == Chart::Members { 1 } else { tall_rows };
            chart.draw(self.cx, self.theme, rows.min(writer.rows_left()), &mut writer);
            writer.take(gap);
        }
    }

    fn is_idle(&self) -> bool {
        live::has_vitals(self.cx) && charts::with_news(self.cx).is_empty()
    }

    fn chart_span(&self, area: Rect) -> String {
        format!("last {} min", charts::minutes(self.cx, Panel::inner(area).width.into()))
    }

    fn details(&mut self, area: Rect) {
        facts::draw_panel(self.cx, self.theme, area, self.buf);
    }
}

/// The applications' problems, the run's findings while they still apply, and a failed backup.
fn current_warnings(cx: &Context) -> Vec<String> {
    if !cx.succeeded() || live::if_unhealthy(cx).is_some() {
        return Vec::new();
    }
    let problems = applications::findings(cx).into_iter();
    let problems = problems.map(|problem| format!("{} {}", problem.says, problem.remedy));
    let others = applications::other_findings(cx)
        .into_iter()
        .filter(|finding| !cx.is_lab() || !SPEED_FINDINGS.iter().any(|id| finding.id == *id))
        .map(|finding| finding.says);
    let mut warnings: Vec<_> = problems.chain(others).collect();
    // A check reports failed backups too, so skip the backup's warning if it is already listed.
    let backup = backups::listing(cx).filter(|(status, _)| {
        !status.warnings.iter().any(|warning| warnings.contains(&warning.finding().says))
    });
    warnings.extend(backup.and_then(|(status, _)| status.warning()));
    warnings
}

/// Commands to try next, each after its purpose.
fn commands(cx: &Context) -> [(&'static str, String); 3] {
    let cluster = cx.cluster_arg();
    let application = cx.used_for.unwrap_or(Application::Etcdctl);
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
pub(super) fn draw_sidebar(cx: &Context, theme: &Theme, writer: &mut RowWriter<'_>) {
    let problem = problem::lines(cx, theme, writer.width());
    let mut lines: Vec<_> = problem.iter().map(ToString::to_string).collect();
    lines.extend((!problem.is_empty()).then(String::new));
    lines.extend(warnings::paragraphs(&applications::findings(cx)));
    lines.extend(warnings::paragraphs(&applications::other_findings(cx)));
    let note = live::status(cx).and_then(live::Status::tunnel_note);
    lines.extend(note.into_iter().flat_map(|note| [note, String::new()]));
    for (purpose, command) in commands(cx) {
        lines.extend([purpose.to_owned(), format!("  {command}"), String::new()]);
    }
    sidebar::paragraphs(writer, &lines);
}
