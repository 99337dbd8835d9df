//! The command that does a script's work, for a task whose run log names none.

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

/// `None` if no command makes sense without the rest of the script.
pub fn main_command(script: &str) -> Option<String> {
    let plain = plain_command(script).map(str::to_owned);
    member_request(script).or_else(|| package_installation(script)).or(plain)
}

/// Scripts call etcdctl through their function `ctl`.
fn member_request(script: &str) -> Option<String> {
    let (_, call) = script.split_once("said=$(ctl $own member ")?;
    let (arguments, _) = call.lines().next()?.split_once(" 2>&1")?;
    Some(format!("etcdctl member {arguments}"))
}

/// The packages follow apt's last option, in the function `apt_install`.
fn package_installation(script: &str) -> Option<String> {
    let function = script.lines().find(|line| line.starts_with("apt_install() "))?;
    let (_, packages) = function.strip_suffix("; }")?.split_once("APT::Status-Fd=3 ")?;
    (!packages.contains('$')).then(|| format!("apt-get install {packages}"))
}

/// The last of the [`ACTIONS`] that always run, unless it has variables or other shell syntax.
fn plain_command(script: &str) -> Option<&str> {
    let acts = |line: &&str| {
        ACTIONS.iter().any(|action| line.contains(action))
            && ![" ", "echo ", "if "].iter().any(|start| line.starts_with(start))
    };
    let line = statements(script).into_iter().rfind(acts)?;

    let command = line.split(" ||").next()?;
    let is_plain = !command.contains(['$', '{', '(', ';', '&', '|', '>', '\\']);
    Some(command).filter(|command| is_plain && acts(command))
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

fn is_name(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'_')
}

#[test]
fn variables_helpers_and_contents_are_left_out() {
    let preamble = "a=1 b=2\nset -e\n# tar -x\nhelp() {\n  apt-get update\n}\nf() { curl x; }\n";
    for (script, main) in [
        (
            "systemctl start etcd || exit 1\nif a; then\n  systemctl stop etcd\nfi",
            Some("systemctl start etcd"),
        ),
        ("cat >f <<'EOF'\napt-get clean\nEOF\nsync f\nmv f g", None),
        ("apt-get install \\\n  etcd", None),
        ("tar -xf \"$file\"", None),
        ("install || { patiently apt-get update -q && install; }", None),
    ] {
        assert_eq!(main_command(&format!("{preamble}{script}")).as_deref(), main);
    }
}
