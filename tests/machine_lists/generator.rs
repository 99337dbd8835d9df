//! Generates inventories. All names have the case's number, so that Ansible can read many at once.

use crate::random::Random;

pub(crate) type Variables = Vec<(&'static str, String)>;

#[derive(Default)]
struct Group {
    name: String,
    hosts: Vec<(String, Variables)>,
    children: Vec<String>,
    variables: Variables,
}

pub(crate) struct Inventory {
    pub(crate) file: String,
    pub(crate) text: String,
    pub(crate) etcd_group: String,
}

pub(crate) fn inventory(random: &mut Random, case: usize, for_all: &Variables) -> Inventory {
    let mut groups = groups(random, case);
    groups.push(Group { name: "all".to_owned(), variables: for_all.clone(), ..Group::default() });
    random.shuffle(&mut groups);

    let (extension, lines) = if random.one_in(2) {
        // In a folder, Ansible skips files that end in .ini.
        ("hosts", ini(random, &groups))
    } else {
        ("yml", yaml(random, &groups))
    };
    let text = lines.join("\n").replace('\n', random.pick(&["\n", "\r\n"]));
    Inventory { file: format!("{case}.{extension}"), text, etcd_group: format!("etcd_{case}") }
}

fn groups(random: &mut Random, case: usize) -> Vec<Group> {
    let mut names = ["app", "cluster", "etcd", "site", "web"].map(|name| format!("{name}_{case}"));
    random.shuffle(&mut names);
    let patterns: Vec<_> = (1..=4).map(|number| pattern(random, case, number)).collect();

    let mut groups = Vec::new();
    for (index, name) in names.iter().enumerate() {
        let children = names[index + 1..].iter().filter(|_| random.one_in(3)).cloned().collect();
        let hosts = (0..=random.below(2)).map(|_| host(random, &patterns)).collect();
        let mut variables = variables(random);
        if random.one_in(4) {
            variables.push(("ansible_group_priority", random.below(4).to_string()));
        }
        groups.push(Group { name: name.clone(), hosts, children, variables });
    }
    groups
}

fn pattern(random: &mut Random, case: usize, number: usize) -> String {
    random.pick(&[
        format!("n{case}-{number}"),
        format!("DB_{case}_{number}"),
        format!("db.r{number}.c{case}.example"),
        format!("n{case}-{number}-[08:10].example"),
        format!("n{case}-{number}-[a:e:2]"),
        format!("n{case}-[{number}:{number}]-[0:1]"),
        format!("198.18.{case}.{number}"),
        format!("198.18.{case}.[{number}1:{number}3]"),
        format!("2001:db8:{case}::{number}"),
    ])
}

fn host(random: &mut Random, patterns: &[String]) -> (String, Variables) {
    let pattern = random.pick(patterns);
    let mut variables = variables(random);
    if !pattern.contains('[') {
        let number = 1 + patterns.iter().position(|other| *other == pattern).unwrap();
        if random.one_in(2) {
            let hosts = [format!("203.0.113.{number}"), format!("gate{number}.example")];
            variables.push(("ansible_host", random.pick(&hosts)));
        }
        if random.one_in(3) {
            variables.push(("ip", format!("192.0.2.{number}")));
        }
    }

    match (random.one_in(4), pattern.contains("::")) {
        (false, _) => (pattern, variables),
        (true, false) => (format!("{pattern}:2022"), variables),
        (true, true) => (format!("[{pattern}]:2022"), variables),
    }
}

pub(crate) fn variables(random: &mut Random) -> Variables {
    let user =
        if random.one_in(15) { "{{ admin }}".to_owned() } else { format!("u{}", random.below(99)) };
    let mut all = vec![
        ("ansible_user", user),
        ("ansible_port", (2200 + random.below(99)).to_string()),
        ("ansible_ssh_private_key_file", format!("/my keys/#{}", random.below(99))),
        ("listen_addresses", "* & more".to_owned()),
        ("vip_address", "198.51.100.9".to_owned()),
        ("node_name", "{{ inventory_hostname }}".to_owned()),
    ];
    all.retain(|_| random.one_in(3));
    all
}

fn assignments(random: &mut Random, variables: &Variables, sign: &str) -> Vec<String> {
    let assignment = |(name, value): &(&str, String)| {
        let quotes = ["", "'", "\""];
        let quote = random.pick(&quotes[usize::from(value.contains(' '))..]);
        format!("{name}{sign}{quote}{value}{quote}")
    };
    variables.iter().map(assignment).collect()
}

fn comment(random: &mut Random) -> &'static str {
    random.pick(&["", "", " # Jo's ip=198.51.100.1"])
}

fn ini(random: &mut Random, groups: &[Group]) -> Vec<String> {
    let mut lines = vec!["; old 198.51.100.2".to_owned()];
    for Group { name, hosts, children, variables } in groups {
        lines.push(format!("[{name}]{}", comment(random)));
        for (pattern, variables) in hosts {
            let variables = assignments(random, variables, "=").join(random.pick(&[" ", "\t"]));
            lines.push(format!("{pattern} {variables}{}", comment(random)));
        }

        lines.push(format!("\n[{name}:children]"));
        lines.extend(children.iter().map(|child| format!("{child}{}", comment(random))));

        lines.push(format!("[{name}:vars]"));
        let sign = random.pick(&["=", " = "]);
        lines.extend(assignments(random, variables, sign));
    }
    lines
}

fn yaml(random: &mut Random, groups: &[Group]) -> Vec<String> {
    let mut lines = vec!["---".to_owned()];
    let mut aliases = Vec::new();
    for Group { name, hosts, children, variables } in groups {
        let mut group = vec![format!("{name}:{}", comment(random))];
        group.push(format!(
            "  vars: &{name} {{{}}}",
            assignments(random, variables, ": ").join(", ")
        ));
        aliases.push(format!("*{name}"));

        group.push("  hosts:".to_owned());
        for (pattern, variables) in hosts {
            let quote = if pattern.starts_with('[') { "'" } else { "" };
            group.push(format!("    {quote}{pattern}{quote}:{}", comment(random)));
            let mut entries = assignments(random, variables, ": ");
            match random.below(6) {
                0 => entries.push(format!("<<: {}", random.pick(&aliases))),
                1 => entries.push(format!("<<: [{}]", aliases.join(", "))),
                _ => {}
            }
            group.extend(entries.iter().map(|entry| format!("      {entry}")));
        }

        group.push("  children:".to_owned());
        group.extend(children.iter().map(|child| format!("    {child}:")));

        if name != "all" && random.one_in(3) {
            lines.push(format!("above_{}:\n  children:", name.replace("etcd", "store")));
            lines.extend(group.iter().map(|line| format!("    {line}")));
        } else {
            lines.extend(group);
        }
    }
    lines
}
