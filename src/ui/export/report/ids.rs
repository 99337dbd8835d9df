//! The report's section on the IDs, which ties a report to its cluster.

use crate::{
    cluster::{Address, MemberId, MemberName},
    logic::{record::RunStarted, run_view::RunView},
    runtime::history::runs::Run,
    ui::{
        export::markdown::{row, table_header},
        screen::run::widgets::member_table,
    },
};

/// Lists the IDs with their inputs, so that a reader can recompute them. Leaves its last line open.
pub(super) fn render(started: &RunStarted, runs: &[Run], latest: &RunView) -> String {
    let mut out = "## IDs\n\n".to_owned();
    out.push_str(&table_header(&["what", "name", "address", "ID"]));
    if let Some(token) = &started.token {
        out.push_str(&row(["token", &format!("`{token}`"), "", ""]));
    }
    let cluster = format!("`{}`", started.cluster_id);
    out.push_str(&row(["cluster", started.cluster.as_str(), "", &cluster]));
    for member in &started.members {
        let address = member.address.ip().to_string();
        let id = format!("`{}`", member.id);
        out.push_str(&row(["member", member.name.as_str(), &address, &id]));
    }
    out.push_str(&render_later_members(started, runs, latest));

    out.push_str(if started.token.is_some() {
        "\nThe IDs follow from the token and the addresses. To check them: `quorate report --verify \
         FILE`."
    } else {
        "\nThe log of this run does not contain the token, so the IDs cannot be checked."
    });
    out
}

/// Renders a row for each member that has joined, or has had a new ID or address since the setup.
fn render_later_members(started: &RunStarted, runs: &[Run], latest: &RunView) -> String {
    let (listed, _) = member_table::members(latest);
    // A restore gives every member a new ID, even if another run has to finish it.
    let restore = runs.iter().rposition(|run| run.state.is_restore() && run.state.is_confirmed());
    let after_restore =
        restore.and_then(|index| runs.iter().skip(index).find(|run| run.succeeded()));
    let restored = after_restore.map_or_default(|run| member_table::members(&run.state).0);

    // etcd derives the ID of a member that joins later from the time of its join.
    let mut rows = String::new();
    for member in listed.iter().filter(|member| member.id != MemberId::NONE) {
        let address = member.peer_urls.first().and_then(|url| Address::in_url(url));
        let (Ok(name), Some(address)) = (member.name.parse::<MemberName>(), address) else {
            continue;
        };
        let kind = match started.members.iter().find(|planned| planned.name == name) {
            Some(planned) if planned.id == member.id && planned.address == address => continue,
            _ if restored.iter().any(|restored| restored.id == member.id) => "restored",
            Some(_) => "rejoined",
            None => "joined",
        };

        let address = address.ip().to_string();
        let id = format!("`{}`", member.id);
        rows.push_str(&row([kind, name.as_str(), &address, &id]));
    }
    rows
}
