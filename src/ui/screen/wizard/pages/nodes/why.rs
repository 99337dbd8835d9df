//! Explains the selected machine, and how to test its login by hand.

use itertools::Itertools;

use crate::{
    base::words::count,
    ui::screen::wizard::{
        Answers,
        answers::nodes::{LoginResult, LoginStage, Row, State, describe_tolerance},
    },
};

pub(super) fn lines(answers: &Answers, row: Option<&Row>) -> Vec<String> {
    let state = &answers.nodes;
    let mut lines =
        row.and_then(|row| about_machine(state, row)).unwrap_or_else(|| about_list(state));
    if !state.notes.is_empty() {
        lines.extend([String::new(), "From the list:".to_owned()]);
        lines.extend_from_slice(&state.notes);
    }
    lines
}

fn about_list(state: &State) -> Vec<String> {
    let size = match state.filled_rows().count() {
        0 => "Three members survive one failure, and five survive two.".to_owned(),
        total => format!("{}: {}.", count(total, "member"), describe_tolerance(total)),
    };
    let login = "quorate tries each login with your SSH config. That changes nothing.";
    let mut lines = vec![size, String::new(), login.to_owned()];
    lines.extend(jump_hosts(state.routes().flat_map(|route| &route.via)));
    lines
}

fn about_machine(state: &State, row: &Row) -> Option<Vec<String>> {
    let address = row.address()?;
    let label = row.label();
    let login = match state.logins.get(&address) {
        Some(LoginResult::Failed { stage: LoginStage::NewKey, .. }) => format!(
            "The host key of {label} is new to this computer. Nothing secret was sent, and the \
             next page shows the key."
        ),
        Some(LoginResult::Failed { reason, .. }) => format!("Cannot log in to {label}: {reason}."),
        Some(LoginResult::LoggedIn { user, root, .. }) => {
            format!("Logged in as {user}, with root access ({root}).")
        }
        Some(LoginResult::Pending) | None => format!("Connecting to {label}."),
    };

    let mut target = row.ssh_target()?;
    target.host.get_or_insert_with(|| address.to_string());
    let mut lines =
        vec![login, String::new(), "To try it yourself:".to_owned(), format!("  {target}")];
    lines.extend(jump_hosts(row.route().into_iter().flat_map(|route| &route.via)));
    Some(lines)
}

fn jump_hosts<'a>(via: impl Iterator<Item = &'a String>) -> Option<String> {
    let hosts = via.unique().join(", ");
    (!hosts.is_empty()).then(|| format!("ProxyJump: {hosts}"))
}
