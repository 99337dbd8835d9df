//! Tests typed and pasted machines, also against the programs whose formats they have.

mod ansible;
mod examples;
mod generator;
mod openssh;
mod random;
mod typed;

use quorate::logic::machine_list::{Entry, Machine, parse};

/// Where a row leads, and as whom.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Login {
    host: String,
    port: u16,
    user: Option<String>,
}

fn login(machine: &Machine) -> Login {
    Login {
        host: machine.host.clone(),
        port: machine.login.port.unwrap_or(22),
        user: machine.login.user.clone(),
    }
}

/// Each entry as `NAME=LINE [ADDRESS]`, without the empty parts. Every entry has to be valid.
fn rows(text: &str) -> String {
    let list = parse(text).unwrap_or_default();
    let row = |entry: &Entry| {
        assert_eq!(entry.machine().err(), None, "{text}");
        let Entry { line, name, address } = entry;
        format!("{name}={line} [{address}]").trim_start_matches('=').replace(" []", "")
    };
    list.entries.iter().map(row).collect::<Vec<_>>().join(", ")
}
