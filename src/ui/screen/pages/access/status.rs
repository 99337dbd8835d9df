//! The status line of the Access page.

use std::time::Duration;

use crate::{
    base::units,
    event::words::number,
    runtime::ssh::prompt::HostKeyStatus,
    ui::screen::{
        Context, Overlay,
        answers::{
            access::{Focus, Row, is_refused, rows, unconfirmed_count},
            nodes::{self, LoginResult},
        },
    },
};

pub(super) fn selected_row(cx: &Context) -> Option<Row<'_>> {
    let Focus::Row(name) = &cx.answers.access.focus else { return None };
    rows(cx).into_iter().find(|row| row.name == *name)
}

/// The time until the key age in the status line changes; `None` if no age is shown.
pub(super) fn redraw_after(cx: &Context) -> Option<Duration> {
    let is_covered = cx.notice.is_some()
        || !cx.dialogs.is_empty()
        || cx.overlay.is_some_and(|overlay| overlay != Overlay::Why);
    if is_covered {
        return None;
    }

    let age = key_age(&selected_row(cx)?, cx)?;
    let (unit, _) = units::ago_unit(age.as_secs());
    let into_unit = Duration::new(age.as_secs() % unit, age.subsec_nanos());
    Some(Duration::from_secs(unit).saturating_sub(into_unit))
}

/// How long ago the host showed its key; `None` if the status line does not mention it.
fn key_age(row: &Row<'_>, cx: &Context) -> Option<Duration> {
    let key = row.key.filter(|key| key.is_unconfirmed() && !key.differs())?;
    Some(cx.now.saturating_sub(key.presented_at))
}

/// The status line for a machine's row.
pub(crate) fn row_status(row: &Row<'_>, cx: &Context) -> String {
    let name = &row.name;
    let failed = matches!(row.login, Some(LoginResult::Failed { .. }));
    match row.key.map(|key| (key, &key.presented.status)) {
        Some((key, _)) if key.differs() => {
            format!("The key of {name} is not what you pasted. Nothing is sent to it.")
        }
        Some((key, _)) if key.is_unconfirmed() => {
            let ago = units::ago(key_age(row, cx).unwrap_or_default().as_secs());
            format!("{name} showed this key {ago}. Nothing secret has been sent to it.")
        }
        Some((_, HostKeyStatus::Changed { .. })) => {
            format!("The key of {name} has CHANGED. Nothing is sent to it. Enter shows both.")
        }
        Some((_, HostKeyStatus::Revoked(_))) => format!("The key of {name} is revoked."),
        _ if failed => format!("Cannot log in to {name}; its row shows why. r tries again."),
        Some((_, HostKeyStatus::Known(location))) => {
            format!("The key of {name} is known: {}.", cx.describe_location(location))
        }
        Some(_) => format!("You accepted the key of {name}. You will not be asked again."),
        None => format!("{name} has not shown its key yet."),
    }
}

/// The status line for the Continue button: how many logins have succeeded.
pub(super) fn login_summary(cx: &Context) -> String {
    let members = nodes::members(&cx.answers.nodes.form).unwrap_or_default();
    let total = members.len();
    let logins = members.iter().filter_map(|(_, address)| cx.answers.nodes.logins.get(address));
    let logged_in =
        logins.clone().filter(|login| matches!(login, LoginResult::LoggedIn { .. })).count();
    let pending = logins.filter(|login| **login == LoginResult::Pending).count();

    match unconfirmed_count(cx) {
        0 if logged_in == total => {
            format!("Logged in to all {}, with root access. Nothing was changed.", number(total))
        }
        0 if pending > 0 => format!("Logged in to {logged_in} of {total}. Trying {pending} more."),
        _ => format!(
            "Logged in to {logged_in} of {total}. You will be asked about the rest before the run."
        ),
    }
}

fn has_login(cx: &Context) -> bool {
    rows(cx).iter().any(|row| matches!(row.login, Some(LoginResult::LoggedIn { .. })))
}

/// The status line for the SSH user field.
pub(super) fn login_status(cx: &Context) -> String {
    if cx.answers.access.form.editing() {
        "Enter tries it on all machines; Esc undoes it.".to_owned()
    } else if is_refused(cx) && has_login(cx) {
        "This user works elsewhere. Add your key to authorized_keys where it fails.".to_owned()
    } else if is_refused(cx) {
        "Login refused? Type another user, for all machines.".to_owned()
    } else {
        "One user for all machines. Left empty, ssh decides. Type to change it.".to_owned()
    }
}
