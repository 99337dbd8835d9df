//! Draws etcd's settings, with defaults filled in, and what was found on the machines.

use ratatui::{
    style::Style,
    text::{Line, Span},
};

use crate::{
    cluster::kubeadm,
    ui::screen::{
        Context,
        answers::{
            etcd::{
                Machine, PURPOSE_FIELD, SOURCE_FIELD, SurveyState, SurveySummary, VERSION_FIELD,
                VersionChoice, machines, notes, predict_ids,
                purpose::{self, Purpose},
                version,
            },
            nodes,
        },
        input::mouse::Target,
        widgets::{
            buttons::{Values, append_values, buttons, inline_choice},
            field, names,
            panel::Panel,
            row_writer::RowWriter,
            text,
            theme::Theme,
        },
    },
};

/// Width of a field at 80 columns, in cells.
const FIELD_WIDTH: usize = 22;
/// Width of the version field, in cells.
const VERSION_WIDTH: usize = 10;
/// A description of each field, in order.
const DESCRIPTIONS: [&str; 8] = [
    "what you call the cluster",
    "the folder for cluster.toml",
    "a word that tells clusters apart",
    "on its own disk if possible",
    "",
    "",
    "upstream if empty; a URL or folder",
    "hourly, 03:30, …; if empty, none",
];

pub(crate) fn draw(cx: &Context, theme: &Theme, mut writer: RowWriter<'_>) {
    let form = &cx.answers.etcd.form;
    let is_tight = writer.rows_left() < 22;
    let panel = Panel::new("Settings").active(!form.on_button());
    draw_fields(cx, theme, &mut panel.around(theme, &mut writer, DESCRIPTIONS.len()));

    let mut inner = Panel::new("Machines").joined(is_tight).fill(theme, &mut writer, 1);
    // The notes matter more than the last rows of the table.
    let notes = notes(cx);
    let width = inner.width().saturating_sub(2);
    let note_rows = notes.iter().map(|(_, note)| text::wrap(note, width, "", "").len()).sum();
    draw_machines(cx, theme, note_rows, &mut inner);
    if inner.rows_left() > note_rows {
        inner.blank();
    }
    for (verdict, message) in notes {
        inner.message(theme.verdict(verdict), &message);
    }

    buttons(cx, &mut writer, theme, form.on_button(), "Continue");
}

fn draw_fields(cx: &Context, theme: &Theme, writer: &mut RowWriter<'_>) {
    let form = &cx.answers.etcd.form;
    for (index, description) in DESCRIPTIONS.into_iter().enumerate() {
        let label = form.fields.get(index).map(|field| field.label).unwrap_or_default();
        let (pointer, _) = theme.pointer(form.focus == index);
        let mut line = Line::from(vec![pointer, text::pad_to_width(label, 16).into()]);
        cx.add_target(writer.next_row(), Target::Entry(index));
        if matches!(index, PURPOSE_FIELD | VERSION_FIELD) {
            let values =
                if index == PURPOSE_FIELD { purposes(cx, theme) } else { versions(cx, theme) };
            append_values(cx, writer, &mut line, index, values);
            writer.line(line);
            continue;
        }

        let available = FIELD_WIDTH + writer.width().saturating_sub(76) / 2;
        line.extend(field::spans(form, index, available, theme));
        let is_unused = index == SOURCE_FIELD
            && version::current(&cx.answers.etcd) == Ok(VersionChoice::Package);
        let description = if is_unused { "not needed for the package" } else { description };
        line.push_span(theme.muted(description));
        writer.line(line);
    }
}

fn purposes(cx: &Context, theme: &Theme) -> Values {
    let all = Purpose::all();
    let chosen = Purpose::of(&cx.answers.etcd);
    let is_selected = cx.answers.etcd.form.focus == PURPOSE_FIELD;
    let spans = all
        .iter()
        .map(|choice| inline_choice(choice.title(), *choice == chosen, is_selected, theme));
    (spans.collect(), all.iter().position(|choice| *choice == chosen).unwrap_or_default())
}

fn versions(cx: &Context, theme: &Theme) -> Values {
    let form = &cx.answers.etcd.form;
    let selected = form.focus == VERSION_FIELD;
    let chosen = version::current(&cx.answers.etcd);

    let mut values = Vec::new();
    let mut current = 0;
    for choice in VersionChoice::ALL {
        let is_version = matches!(choice, VersionChoice::Release(_));
        let is_current = match chosen {
            _ if selected && form.editing() => is_version,
            Ok(VersionChoice::Release(_)) | Err(_) => is_version,
            Ok(chosen) => chosen == choice,
        };
        if is_current {
            current = values.len();
        }
        values.push(if is_current && is_version {
            let field = field::spans(form, VERSION_FIELD, VERSION_WIDTH, theme);
            [vec!["[".into()], field, vec!["]".into()]].concat()
        } else {
            inline_choice(choice.title(), is_current, selected, theme)
        });
    }
    (values, current)
}

/// Draws each machine's survey, and any error that prevents predicting the IDs.
fn draw_machines(cx: &Context, theme: &Theme, below: usize, writer: &mut RowWriter<'_>) {
    let machines = machines(cx);
    let longest =
        machines.iter().map(|machine| text::width(machine.name.as_str())).max().unwrap_or_default();
    let name_width = longest.clamp(10, 12 + writer.width().saturating_sub(76)) + 2;
    let columns = Columns::new(&machines, name_width);

    writer.line(theme.muted(columns.header()));

    let available = writer.rows_left().saturating_sub(below);
    let shown = if machines.len() > available { available.saturating_sub(1) } else { available };
    for machine in machines.iter().take(shown) {
        let all = machines.iter().map(|machine| machine.name.as_str());
        let name = names::fit(machine.name.as_str(), all, name_width - 2);
        writer.line(machine_line(machine, &name, columns, theme));
    }
    if machines.len() > shown {
        writer.line(
            theme.muted(format!("and {} more, which preflight checks too", machines.len() - shown)),
        );
    }

    if predict_ids(cx).is_none()
        && let Err(message) = nodes::members(&cx.answers.nodes.form)
    {
        writer.paragraph(&message);
    }
}

/// The widths of the machine table's columns, in cells.
#[derive(Clone, Copy)]
struct Columns {
    name: usize,
    system: usize,
    etcd: usize,
    free: usize,
    clock: usize,
    /// Zero hides the column.
    firewall: usize,
}

impl Columns {
    /// The firewall column appears only if a machine has a firewall. The other columns then shrink
    /// to their content, to make room.
    fn new(machines: &[Machine<'_>], name: usize) -> Self {
        let widest = |cell: fn(&SurveySummary) -> &str| {
            let widths = machines.iter().map(|machine| match &machine.survey {
                SurveyState::Done(summary) => text::width(cell(summary)),
                _ => 0,
            });
            widths.max().unwrap_or_default()
        };

        match widest(|summary| summary.firewall.as_deref().unwrap_or_default()) {
            0 => Self { name, system: 11, etcd: 14, free: 9, clock: 10, firewall: 0 },
            firewall => Self {
                name,
                system: 11,
                etcd: widest(|summary| &summary.etcd).max("APT OFFERS".len()) + 1,
                free: widest(|summary| &summary.free).max("FREE".len()) + 2,
                clock: widest(|summary| &summary.clock) + 4,
                firewall: firewall.max("FIREWALL".len()) + 1,
            },
        }
    }

    fn header(self) -> String {
        let titles = [
            ("NODE", self.name),
            ("SYSTEM", self.system),
            ("APT OFFERS", self.etcd),
            ("FREE", self.free),
            ("CLOCK", self.clock),
            ("FIREWALL", self.firewall),
        ];
        let shown = titles.into_iter().filter(|(_, width)| *width > 0);
        shown.map(|(title, width)| text::pad_to_width(title, width)).collect::<String>()
            + "ALREADY THERE"
    }
}

fn machine_line(
    machine: &Machine<'_>,
    name: &str,
    columns: Columns,
    theme: &Theme,
) -> Line<'static> {
    let Columns { name: name_width, system, etcd, free, clock, firewall } = columns;

    let mut line = Line::from(text::pad_to_width(name, name_width));
    let summary = match &machine.survey {
        SurveyState::Done(summary) => summary,
        SurveyState::Pending => {
            line.push_span(theme.running());
            line.push_span(" checking");
            return line;
        }
        SurveyState::Unknown(reason) => {
            line.push_span(format!("· {reason}"));
            return line;
        }
    };

    let symbol = |ok: bool| if ok { theme.ok() } else { theme.warning() };
    line.push_span(text::pad_to_width(&summary.system, system));
    line.push_span(text::pad_to_width(&summary.etcd, etcd));
    line.push_span(text::pad_to_width(&summary.free, free));
    line.push_span(symbol(!summary.skewed));
    line.push_span(format!(" {}", text::pad_to_width(&summary.clock, clock - 2)));
    if firewall > 0 {
        line.push_span(text::pad_to_width(summary.firewall.as_deref().unwrap_or("none"), firewall));
    }
    let style = if summary.foreign { theme.warn } else { Style::new() };
    line.push_span(Span::styled(summary.existing.clone(), style));
    line
}

/// Whether the selected field is about the release rather than the cluster.
pub(super) fn is_release_field(cx: &Context) -> bool {
    matches!(cx.answers.etcd.form.focus, PURPOSE_FIELD | VERSION_FIELD | SOURCE_FIELD)
}

/// Sidebar text on which etcd suits the application, and where to get it.
pub(super) fn release_help(cx: &Context) -> Vec<String> {
    if purpose::is_lab(&cx.answers.etcd) {
        return vec![
            "The lab installs the distribution's package, with the token etcd-cluster-0. quorate adds \
             no backups, compaction or metrics port, so your settings can match the handout."
                .to_owned(),
            String::new(),
            "Each step has a lesson, and you can do it by hand. At the end, you get a report.".to_owned(),
        ];
    }

    let mut lines = Vec::new();
    if purpose::is_for_kubeadm(&cx.answers.etcd) {
        lines.extend([
            format!(
                "Kubernetes needs etcd {} or newer, and no Debian release has it. With an older \
                 one, kubeadm stops:",
                kubeadm::OLDEST
            ),
            format!("  {}", kubeadm::refusal()),
            String::new(),
        ]);
    }

    let compaction = match purpose::compacting_application(&cx.answers.etcd) {
        Some(application) => format!("{application} discards them."),
        None => "quorate has it discard them after one hour.".to_owned(),
    };
    lines.extend([
        format!(
            "quorate proposes etcd {}, lets it store 8 GiB instead of 2, and has it check its data \
             at each start.",
            kubeadm::RECOMMENDED
        ),
        String::new(),
        format!("etcd keeps every old revision until its database is full. {compaction}"),
        String::new(),
        "The machines download a release from etcd's release page. If they cannot, name a mirror:"
            .to_owned(),
        "  https://mirror.example.com/{version}".to_owned(),
        "or a folder on this computer with the archives and their SHA256SUMS. quorate then sends \
         them over SSH."
            .to_owned(),
    ]);
    lines
}

/// Sidebar text on the token, with the IDs derived from it.
pub(super) fn token_help(cx: &Context) -> Vec<String> {
    let mut lines: Vec<String> = vec![
        "etcd calculates every ID from the token and the addresses. If two clusters share both, their \
         members can mistake each other for their own."
            .to_owned(),
        String::new(),
    ];
    if let Some(identity) = predict_ids(cx) {
        lines.push("With this token, the IDs will be".to_owned());
        lines.extend(identity.members.iter().map(|(name, id)| format!("  {id}  {name}")));
        lines.push(format!("  {}  cluster", identity.cluster));
        lines.push(String::new());
    }
    lines.push("Change a letter and watch them change.".to_owned());
    lines
}
