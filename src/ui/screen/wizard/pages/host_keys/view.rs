//! Draws the table of host keys, and the advice below it.

use std::collections::BTreeSet;

use crate::{
    logic::steps::preflight::cross_node::NEW_HOST_KEYS,
    runtime::ssh::{
        host_keys::fingerprint_command,
        prompt::{HostKeyStatus, PresentedHostKey},
    },
    ui::screen::{
        frame::Context,
        kit::{RowWriter, Theme},
        wizard::{
            Answers,
            answers::{
                access::{Row, keys, pasted_keys::parse_key_type, rows},
                nodes::LoginResult,
            },
            widgets::machine_table::{self, MachineRow},
        },
    },
};

pub(super) fn draw(cx: &Context, answers: &Answers, theme: &Theme, mut writer: RowWriter<'_>) {
    let machines = rows(answers);
    let width = machine_table::status_width(machines.iter().map(|row| row.name.as_str()), &writer);
    let table: Vec<_> = machines.iter().map(|row| key_row(cx, row, width, theme)).collect();
    machine_table::draw("Host keys", &table, theme, &mut writer);
    writer.blank();

    if let Some((one, other)) = keys::duplicate_keys(&machines) {
        let warning = format!(
            "{one} and {other} have the same key: one machine twice, or a clone. \
             On a clone, as root: {NEW_HOST_KEYS}"
        );
        writer.message(theme.warning(), &warning);
        writer.blank();
    }

    let untrusted = keys::untrusted(answers);
    if untrusted.iter().any(|key| matches!(key.presented.status, HostKeyStatus::Changed { .. })) {
        writer.paragraph("The machine was reinstalled, or someone is intercepting the connection.");
        writer.paragraph("If you know why, remove the old key, and check again.");
    } else if untrusted.iter().any(|key| key.is_unconfirmed()) {
        writer
            .paragraph("An impostor would receive your password, and the cluster's private keys.");
        writer.paragraph(
            "If you were given fingerprints, paste them here, and quorate compares them.",
        );
    }
}

fn key_row<'a>(cx: &Context, row: &'a Row<'_>, width: usize, theme: &Theme) -> MachineRow<'a> {
    let status = |symbol, text: &str| MachineRow::new(&row.name, symbol, text.into(), theme.plain);
    let Some(key) = row.key else {
        return match row.login {
            Some(LoginResult::Failed { reason, .. }) => status(theme.error(), reason),
            Some(LoginResult::LoggedIn { .. }) => status(theme.ok(), "known"),
            _ if row.is_behind_jump_host => status(theme.muted("·"), "after the jump host"),
            _ => status(theme.running(), "connecting"),
        };
    };

    match &key.presented.status {
        HostKeyStatus::Changed { location, .. } => {
            status(theme.error(), &format!("differs from {}", cx.describe_location(location)))
        }
        HostKeyStatus::Revoked(location) => {
            status(theme.error(), &format!("revoked in {}", cx.describe_location(location)))
        }
        _ if key.differs() => status(theme.error(), "not what you pasted"),
        _ if key.matches_paste == Some(true) => status(theme.ok(), "matches what you pasted"),
        _ if key.accepted => status(theme.ok(), "accepted by you"),
        HostKeyStatus::Known(location) => {
            status(theme.ok(), &format!("known, {}", cx.describe_location(location)))
        }
        HostKeyStatus::New => fingerprint_row(&row.name, &key.presented, width, theme),
    }
}

/// Beside long names, the labels make room for the digest, which is what the user compares.
fn fingerprint_row<'a>(
    name: &'a str,
    key: &PresentedHostKey,
    width: usize,
    theme: &Theme,
) -> MachineRow<'a> {
    let digest = key.fingerprint.trim_start_matches("SHA256:");
    let kind = parse_key_type(&key.key_type).unwrap_or("other");
    let labels = [format!("{kind:9}SHA256:"), format!("{kind:8}SHA256:"), format!("{kind:9}")];
    let label = labels.into_iter().find(|label| label.len() + digest.len() <= width);
    let prefix = theme.muted(label.unwrap_or_default()).into();
    MachineRow { name, prefix, text: digest.to_owned(), style: theme.plain }
}

/// Sidebar text on verifying host keys, with a command for each type that the machines have shown.
pub(super) fn key_help(answers: &Answers) -> Vec<String> {
    let rows = rows(answers);
    let types = rows.iter().filter_map(|row| Some(row.key?.presented.key_type.as_str()));
    let mut commands: BTreeSet<_> = types.map(fingerprint_command).collect();
    if commands.is_empty() {
        commands.insert(fingerprint_command("ssh-ed25519"));
    }

    // On one line, a command is wider than the sidebar.
    let commands: Vec<_> = commands
        .iter()
        .map(|command| format!("  {}", command.replace(" /", " \\\n   /")))
        .collect();

    let intro = [
        "To see a machine's fingerprint, run this on its console, or ask the person who set it up:",
        "",
    ];
    let rest = [
        "",
        "Then paste the output here, for all machines at once. quorate compares the keys.",
        "",
        "Accepted keys are added to ~/.ssh/known_hosts. If your SSH config discards them, they go beside the cluster file.",
    ];
    let commands = commands.iter().flat_map(|command| command.lines());
    intro.into_iter().chain(commands).chain(rest).map(str::to_owned).collect()
}
