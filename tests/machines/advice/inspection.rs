//! The advised commands that change nothing, and show where to look.

use std::collections::BTreeSet;

use super::{
    catalog,
    script::{self, Place, Shell},
    workplace::Workplace,
};
use crate::support::{
    application::install_packages_on,
    lab::{Lab, program},
    scenario::N1,
};

pub(crate) const TEST: &str = "advice::commands_that_inspect_run";

/// A usual server has these packages, and a practice machine does not.
const TOOLS: [&str; 4] = ["e2fsprogs", "iptables", "iputils-ping", "nftables"];

/// How these commands begin.
const STARTS: [&str; 32] = [
    "apt-cache policy",
    "date",
    "df",
    "dmesg",
    "du",
    "etcd --help",
    "etcdctl alarm list",
    "etcdctl member list",
    "findmnt",
    "hostname",
    "ip -brief address",
    "ip -s link",
    "ip link",
    "iptables-save",
    "journalctl",
    "ls",
    "lsattr",
    "namei",
    "nft list",
    "ping",
    "quorate certs inspect",
    "quorate check",
    "quorate members",
    "quorate plan",
    "quorate status",
    "ss",
    "ssh-keygen -lf",
    "systemctl cat",
    "systemctl status",
    "top",
    "vmstat",
    "quorate backup {cluster_name} --list",
];
/// These are whole commands: with more arguments, they change something.
const WHOLE: [&str; 3] = ["ip route", "ip rule", "timedatectl"];

pub(crate) fn only_inspects(command: &str) -> bool {
    command.split("; ").all(|part| {
        let begins = |start: &&str| {
            part.strip_prefix(start).is_some_and(|rest| rest.is_empty() || rest.starts_with(' '))
        };
        let has_effect = part.starts_with("ip link set") || part.ends_with(" --copy-keys");
        WHOLE.contains(&part) || (STARTS.iter().any(begins) && !has_effect)
    })
}

/// Each has to succeed on a healthy cluster, or to run until it is interrupted.
pub(crate) fn commands_that_inspect_run(lab: &Lab) {
    let workplace = Workplace::new(lab, &script::folder().join("inspection"), &program());
    let run =
        |place, script: &str| workplace.run(&Shell { place, script: script.to_owned() }).remove(0);
    let node = || Place::Nodes(vec![N1.to_owned()]);
    run(Place::Here, "prepare_cluster").assert_exit(0);
    install_packages_on(lab, N1, &TOOLS);

    let commands = catalog::wordings().into_iter().flat_map(|wording| wording.commands());
    let commands: BTreeSet<_> = commands.filter(|command| only_inspects(command)).collect();
    let mut failures = Vec::new();
    for template in &commands {
        let command = fill(template, &workplace.variables["N2"]);
        let done = if command.starts_with("quorate ") {
            run(Place::Here, &command)
        } else {
            run(node(), &format!("interruptible {}", quorate::logic::script::quote(&command)))
        };
        if command.contains('{') || done.code != 0 {
            failures.push(format!("{command}: exit code {}\n{}", done.code, done.output()));
        }
    }
    assert!(commands.len() > 20 && failures.is_empty(), "{}", failures.join("\n"));
}

fn fill(template: &str, address: &str) -> String {
    template
        .replace("{cluster_name}", "icc-etcd/")
        .replace("{dir}", "/var/lib/etcd")
        .replace("{path}", "/var/lib/etcd")
        .replace("{unit}", "etcd.service")
        .replace("{address}", address)
}
