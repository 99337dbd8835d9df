//! Tests the rows from pasted inventories and SSH configurations, also against their own programs.
#![expect(clippy::unwrap_used, reason = "clippy does not treat test helpers as tests")]

mod ansible;
mod examples;
mod generator;
mod openssh;
mod random;

use quorate::ui::screen::answers::nodes::PastedMembers;

/// Where a row leads, and as whom.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Login {
    host: String,
    port: u16,
    user: Option<String>,
}

/// The row's name in the pasted text.
fn alias(pasted: &PastedMembers, row: usize) -> &str {
    let name = &pasted.rows[row].0;
    let alias = pasted.aliases.iter().find(|(member, _)| member.as_str() == name);
    alias.map_or(name, |(_, alias)| alias)
}

fn login(pasted: &PastedMembers, row: usize) -> Login {
    let target = pasted.targets.get(&row).cloned().unwrap_or_default();
    let address = Some(pasted.rows[row].1.clone()).filter(|address| !address.is_empty());
    Login {
        host: target.host.or(address).unwrap_or_else(|| alias(pasted, row).to_owned()),
        port: target.login.port.unwrap_or(22),
        user: target.login.user.or_else(|| pasted.users.first().cloned()),
    }
}
