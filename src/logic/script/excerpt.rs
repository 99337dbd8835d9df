//! The lines of a script that do its work, for a panel that has no room for all of it.

/// Commands that are the main purpose of any script that contains them.
const ACTIONS: [&str; 20] = [
    "apt-get ",
    "tar -x",
    "curl ",
    "useradd ",
    "systemctl start ",
    "systemctl restart ",
    "systemctl stop etcd",
    "systemctl kill ",
    "systemctl enable ",
    "systemctl mask ",
    " member add ",
    " member remove ",
    " member promote ",
    " member update ",
    " snapshot save",
    " snapshot restore",
    " defrag",
    " move-leader ",
    "ufw ",
    "firewall-cmd ",
];
/// In a script without any of the [`ACTIONS`], the main commands are those that begin with one of
/// these.
const FILE_COMMANDS: [&str; 8] =
    ["cat >", "install ", "chown ", "chmod ", "mv ", "ln ", "rm ", "systemctl "];

/// The main commands, as the script has them. Those that always run are preferred to those in a
/// branch.
pub fn main_commands(script: &str) -> Vec<&str> {
    let acts = |line: &str| {
        ACTIONS.iter().any(|action| line.contains(action))
            && !line.trim_start_matches([' ', '{']).starts_with("echo ")
    };
    let tiers: [&dyn Fn(&str) -> bool; 4] = [
        &|line| !line.starts_with(' ') && acts(line),
        &acts,
        &|line| FILE_COMMANDS.iter().any(|command| line.starts_with(command)),
        &|line| !is_preamble(line),
    ];
    let lines = statements(script);
    let commands = || lines.chunk_by(|line, _| line.ends_with('\\'));
    let pick = |matches: &dyn Fn(&str) -> bool| {
        let picked = commands().filter(|command| command.first().is_some_and(|line| matches(line)));
        picked.flatten().map(|line| line.trim_start().trim_end_matches(" ||")).collect::<Vec<_>>()
    };
    tiers.into_iter().map(pick).find(|lines| !lines.is_empty()).unwrap_or_default()
}

/// The lines outside comments, function definitions and here-documents.
fn statements(script: &str) -> Vec<&str> {
    let mut lines = script.lines();
    let mut statements = Vec::new();
    while let Some(line) = lines.next() {
        let end = match line.split_once("() ").filter(|(name, _)| is_name(name)) {
            Some((_, "{")) => Some("}"),
            Some((_, "(")) => Some(")"),
            Some(_) => None,
            None if line.is_empty() || line.trim_start().starts_with('#') => None,
            None => {
                statements.push(line);
                line.split_once("<<'").and_then(|(_, rest)| rest.split('\'').next())
            }
        };
        if let Some(end) = end {
            lines.find(|line| *line == end);
        }
    }
    statements
}

/// Whether the line only sets options or variables.
fn is_preamble(line: &str) -> bool {
    let assigns =
        line.split_once('=').is_some_and(|(name, value)| is_name(name) && !value.contains("$("));
    assigns || line.starts_with("set ") || line.starts_with("unset ")
}

fn is_name(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'_')
}

#[test]
fn variables_helpers_and_contents_are_left_out() {
    let preamble = "a=1 b=2\nset -e\n# tar -x\nhelp() {\n  apt-get update\n}\nf() { curl x; }\n";
    for (script, main) in [
        ("if a; then\n  systemctl stop etcd\nfi\nsystemctl start etcd", "systemctl start etcd"),
        ("cat >f <<'EOF'\napt-get clean\nEOF\nsync f\nmv f g", "cat >f <<'EOF'|mv f g"),
        ("mv a b\napt-get install \\\n  etcd", "apt-get install \\|etcd"),
        ("help", "help"),
    ] {
        assert_eq!(main_commands(&format!("{preamble}{script}")).join("|"), main);
    }
}
