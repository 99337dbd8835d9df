//! Draws the settings that the purpose leads to, and what was found on the machines.

use ratatui::text::{Line, Span};

use crate::{
    cluster::{etcd::Source, kubeadm, url_login},
    logic::{connect::profile::Profile, training::lesson::Block},
    ui::screen::{
        frame::{Context, Overlay, names, prose, warnings},
        kit::{Panel, RowWriter, Theme, panel::FRAME_ROWS, text},
        wizard::{
            Answers,
            answers::etcd::{self, Purpose, Setting, SurveyState, purpose, version},
        },
    },
};

const LABEL_WIDTH: usize = 11;
const COLUMN_GAP: usize = 3;
const MAX_NAME_WIDTH: usize = 16;

/// A low window leaves out the machines first, and then the settings.
pub(super) fn draw_result(
    cx: &Context,
    answers: &Answers,
    theme: &Theme,
    writer: &mut RowWriter<'_>,
) {
    let mut problems = Vec::from_iter(Setting::first_error(answers).map(|(_, message)| message));
    problems.extend(etcd::warnings(answers));
    let width = writer.width();
    let problem_lines = |rows| warnings::lines(&problems, "", theme, (width, rows));
    let frame_and_problems = usize::from(FRAME_ROWS) + problem_lines(usize::MAX).len();

    let settings = setting_lines(cx, answers, theme, width.saturating_sub(LABEL_WIDTH + 4));
    if settings.len() + usize::from(!problems.is_empty()) < writer.rows_left() {
        let is_tight = settings.len() + frame_and_problems > writer.rows_left();
        Panel::new("Settings")
            .joined(is_tight)
            .around(theme, writer, settings.len())
            .lines(settings);
    }

    let machines = machine_lines(cx, answers, theme);
    if machines.len() + frame_and_problems <= writer.rows_left() {
        Panel::new("Machines").around(theme, writer, machines.len()).lines(machines);
    }
    writer.lines(problem_lines(writer.rows_left()));
}

fn setting_lines(
    cx: &Context,
    answers: &Answers,
    theme: &Theme,
    width: usize,
) -> Vec<Line<'static>> {
    let state = &answers.etcd;
    let row = |label: &str, value: &str, remark: &str| {
        let remark = text::fit(remark, width.saturating_sub(text::width(value)));
        theme.labeled(label, LABEL_WIDTH, vec![value.to_owned().into(), theme.muted(remark)])
    };

    let mut lines =
        vec![row("name", state.text(Setting::Name), &format!(", saved in {}", state.folder()))];
    if !state.field(Setting::Token).is_suggestion() && !cx.is_recorded() {
        lines.push(row("token", state.text(Setting::Token), ""));
    }

    let (version, origin) = describe_version(answers);
    let history = if purpose::is_lab(state) { "never compacted" } else { "kept for one hour" };
    let backups = match state.text(Setting::Backups) {
        _ if state.backups().is_ok_and(|backup| backup.policy.is_none()) => {
            row("backups", "none", "")
        }
        schedule => row("backups", schedule, ", on each machine"),
    };
    lines.extend([
        row("etcd", &version, &origin),
        row("data", state.data_dir(), ""),
        row("history", history, ""),
        backups,
    ]);
    lines
}

/// The version, and a remark on where it comes from.
fn describe_version(answers: &Answers) -> (String, String) {
    const PACKAGE: &str = "the distribution's package";
    let state = &answers.etcd;
    if version::release(state) == Ok(None) {
        return match etcd::package_version(answers) {
            Some(version) => (version.to_string(), format!(", {PACKAGE}")),
            None => (PACKAGE.to_owned(), String::new()),
        };
    }

    let origin = match version::source(state) {
        Ok(Source::Upstream) => "its release page".into(),
        _ => url_login::hide_typed(state.text(Setting::Source)),
    };
    (state.text(Setting::Version).to_owned(), format!(", from {origin}"))
}

fn machine_lines(cx: &Context, answers: &Answers, theme: &Theme) -> Vec<Line<'static>> {
    let machines = etcd::machines(cx, answers);
    let titles = ["NAME", "ADDRESS", "SYSTEM", "FREE", "ETCD"];
    let mut rows = vec![Vec::from(titles.map(|title| theme.muted(title)))];
    for (machine, (_, address)) in machines.iter().zip(answers.nodes.valid_members()) {
        let all = machines.iter().map(|machine| machine.name.as_str());
        let name = names::fit(machine.name.as_str(), all, MAX_NAME_WIDTH);
        let mut row = vec![Span::raw(name), theme.muted(address.to_string())];
        match &machine.survey {
            SurveyState::Pending => row.push(theme.muted("· checking")),
            SurveyState::Unknown(reason) => row.push(theme.muted(format!("· {reason}"))),
            SurveyState::Done(survey) => {
                let style = if survey.foreign { theme.warn } else { theme.dim };
                let existing = Span::styled(survey.existing.clone(), style);
                row.extend([theme.muted(&survey.system), theme.muted(&survey.free), existing]);
            }
        }
        rows.push(row);
    }
    align(&rows)
}

/// The last cell of a row takes the rest of the line, and widens no column.
fn align(rows: &[Vec<Span<'static>>]) -> Vec<Line<'static>> {
    let column_width = |column: usize| {
        let cells = rows.iter().filter_map(|row| row.split_last()?.1.get(column));
        cells.map(Span::width).max().unwrap_or_default() + COLUMN_GAP
    };
    let padded = |(column, cell): (usize, &Span<'static>)| {
        [cell.clone(), " ".repeat(column_width(column).saturating_sub(cell.width())).into()]
    };
    rows.iter().map(|row| row.iter().enumerate().flat_map(padded).collect()).collect()
}

pub(super) fn draw_why(cx: &Context, answers: &Answers, theme: &Theme, writer: &mut RowWriter<'_>) {
    if cx.overlay == Some(Overlay::Why) {
        for warning in etcd::warnings(answers) {
            writer.message(theme.warning(), &warning);
            writer.blank();
        }
    }
    let paragraphs = explain(answers.etcd.purpose());
    let blocks: Vec<_> = paragraphs.iter().map(|text| Block::Text(text)).collect();
    prose::write(writer, theme, &blocks);
}

fn explain(purpose: Purpose) -> Vec<String> {
    const HOURLY: &str = "etcd will do that every hour, so that its database does not fill up.";
    let app = match purpose {
        Purpose::Application(app) => app,
        Purpose::Lab => {
            return vec![
                "The lab installs the distribution's package, with the token etcd-cluster-0. \
                 quorate adds no backups, compaction or metrics port, so your settings can match \
                 the handout."
                    .to_owned(),
                "Each step has a lesson, and you can do it by hand. At the end, you get a report."
                    .to_owned(),
            ];
        }
        Purpose::Other => {
            return vec![
                format!("Most applications never compact the history. {HOURLY}"),
                "After the setup, *Connect* issues certificates for your clients.".to_owned(),
            ];
        }
    };

    let mut paragraphs = vec![if Profile::of(app).compacts_history {
        format!("{app} compacts the history by itself. In case that stops, etcd does it too.")
    } else {
        let writes = Profile::of(app).writes;
        format!("{app} writes {writes}, and never compacts the history. {HOURLY}")
    }];
    if app.uses_kubeadm() {
        paragraphs.push(format!(
            "kubeadm needs etcd {} or newer, and no Debian release has it.",
            kubeadm::OLDEST
        ));
    }
    paragraphs
        .push(format!("After the setup, *Connect* gives {app} its certificate and settings."));
    paragraphs
}
