//! Compares the rows from generated inventories with `ansible-inventory --list`.

use std::{collections::BTreeSet, fs, net::IpAddr, path::PathBuf, process::Command};

use quorate::logic::machine_list::{Machine, parse_machines};
use serde_json::Value;

use crate::{
    Login,
    generator::{self, Inventory},
    login,
    random::Random,
};

/// Each seed costs one start of Ansible. Its inventories have the same variables for `all`.
const SEEDS: u64 = 4;
const CASES_PER_SEED: usize = 40;

#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Row {
    address: String,
    login: Login,
    key: Option<PathBuf>,
}

fn list(inventories: &[Inventory]) -> Value {
    let dir = tempfile::tempdir().unwrap();
    let mut command = Command::new("ansible-inventory");
    command
        .args(["--list", "-i", "."])
        .current_dir(&dir)
        .env("HOME", dir.path())
        .env("LC_ALL", "C.UTF-8");
    command.env("ANSIBLE_INVENTORY_ENABLED", "yaml,ini");
    command.env("ANSIBLE_INVENTORY_ANY_UNPARSED_IS_FAILED", "true");
    // Looking for group_vars takes most of the time.
    command.env("ANSIBLE_VARS_ENABLED", "");
    for Inventory { file, text, .. } in inventories {
        fs::write(dir.path().join(file), text).unwrap();
    }

    let output = command.output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    serde_json::from_slice(&output.stdout).unwrap()
}

fn hosts_in<'a>(listing: &'a Value, group: &str) -> BTreeSet<&'a str> {
    let names =
        |key| listing[group][key].as_array().into_iter().flatten().filter_map(Value::as_str);
    names("hosts").chain(names("children").flat_map(|child| hosts_in(listing, child))).collect()
}

fn expected_row(listing: &Value, name: &str) -> Row {
    let variable = |key: &str| {
        let value = listing["_meta"]["hostvars"][name].get(key)?;
        Some(value.as_str().map_or_else(|| value.to_string(), str::to_owned))
    };
    let is_address = |text: &String| text.parse::<IpAddr>().is_ok();
    let own_address = Some(name.to_owned()).filter(is_address);

    let candidates = [variable("ip"), own_address.clone(), variable("ansible_host")];
    // Without `ansible_host`, quorate logs in at the address that it has, instead of looking one up.
    let host = variable("ansible_host").or(own_address).or_else(|| variable("ip"));
    Row {
        address: candidates.into_iter().flatten().find(is_address).unwrap_or_default(),
        login: Login {
            host: host.unwrap_or_else(|| name.to_owned()),
            port: variable("ansible_port").map_or(22, |port| port.parse().unwrap()),
            user: variable("ansible_user"),
        },
        key: variable("ansible_ssh_private_key_file").map(PathBuf::from),
    }
}

/// Returns whether the paste has rows. Only a template in a member's login excuses a refusal.
fn compare(listing: &Value, Inventory { text, etcd_group, .. }: &Inventory) -> bool {
    let hosts = hosts_in(listing, etcd_group).into_iter();
    let mut expected: Vec<_> = hosts.map(|name| expected_row(listing, name)).collect();
    let pasted = parse_machines(text);
    if expected.iter().filter_map(|row| row.login.user.as_ref()).any(|user| user.contains("{{")) {
        assert!(
            pasted.as_ref().is_err_and(|cause| cause.to_string().contains("Jinja")),
            "{text}\n{pasted:?}"
        );
        return false;
    }

    let row = |machine: &Machine| Row {
        address: machine.address.map_or_default(String::from),
        login: login(machine),
        key: machine.login.identity.clone(),
    };
    let mut rows: Vec<_> = pasted.iter().flatten().map(row).collect();
    rows.sort();
    expected.sort();
    assert_eq!(rows, expected, "{text}\n{pasted:?}");
    !rows.is_empty()
}

#[test]
#[ignore = "needs ansible-inventory"]
fn rows_agree_with_ansible_or_the_paste_is_refused_with_the_cause() {
    let (mut accepted, mut refused) = (0, 0);
    for seed in 0..SEEDS {
        let mut random = Random(2380 + seed);
        let for_all = generator::variables(&mut random);
        let inventories: Vec<_> = (1..=CASES_PER_SEED)
            .map(|case| generator::inventory(&mut random, case, &for_all))
            .collect();

        let listing = list(&inventories);
        for inventory in &inventories {
            if compare(&listing, inventory) { accepted += 1 } else { refused += 1 }
        }
    }
    assert!(refused > 0 && accepted > 3 * refused, "{accepted} accepted, {refused} refused");
}
