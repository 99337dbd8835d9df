//! Finds commands and templates in what quorate prints.

/// The first words of the commands that quorate or its manual advise.
const PROGRAMS: &str = "${EDITOR:-vi} apt apt-cache apt-get apt-mark cat chattr chgrp chmod chown cp curl date df dmesg dnf dpkg du \
    echo etcd etcdctl etcdutl export findmnt firewall-cmd firewall-offline-cmd for getent grep hostname ip iptables-save journalctl kill ls lsattr \
    mkdir mount mv namei nft nmcli openssl patronictl ping printf quorate restorecon rm sed sh ss ssh ssh-keygen \
    sudo sysctl systemctl test timedatectl timeout top ufw umount vmstat";

/// The placeholders whose value is a command, or a text that can contain one.
const COMMAND_PLACEHOLDERS: [&str; 7] =
    ["{again}", "{command}", "{commands}", "{consenting}", "{fix}", "{remedy}", "{steps}"];

/// The commands of a sentence: those in backticks, and the one that follows a colon at the end.
pub(crate) fn commands(text: &str) -> Vec<String> {
    let mut commands = Vec::new();
    let mut rest = text.trim();
    while !rest.is_empty() {
        let (prose, quoted) = rest.split_once('`').unwrap_or((rest, ""));
        let mut tails = prose.match_indices(": ").map(|(at, _)| &rest[at + 2..]);
        if let Some(tail) = tails.find(|tail| is_command(tail) && !tail.ends_with('.')) {
            commands.push(tail.to_owned());
            break;
        }
        let (quoted, after) = quoted.split_once('`').unwrap_or(("", ""));
        if is_command(quoted) {
            commands.push(quoted.to_owned());
        }
        rest = after;
    }

    let is_embedded =
        |name: &&str| text.contains(name) && !commands.iter().any(|c| c.contains(name));
    let embedded: Vec<_> = COMMAND_PLACEHOLDERS.into_iter().filter(is_embedded).collect();
    commands.extend(embedded.into_iter().map(str::to_owned));
    commands
}

pub(crate) fn is_command(text: &str) -> bool {
    let is_assignment = |word: &&str| word.starts_with("ETCDCTL_") && word.contains('=');
    text.split(' ').find(|word| !is_assignment(word)).is_some_and(|first| {
        PROGRAMS.split_whitespace().chain(COMMAND_PLACEHOLDERS).any(|program| program == first)
    })
}

/// The parts of a template between its `{placeholders}`.
pub(crate) fn literals(template: &str) -> Vec<&str> {
    let mut parts = template.split('{');
    let first = parts.next();
    let others = parts.map(|part| part.split_once('}').map_or(part, |(_, literal)| literal));
    first.into_iter().chain(others).filter(|literal| !literal.trim().is_empty()).collect()
}

/// Whether `line` contains the template, with any values.
pub(crate) fn contains_template(line: &str, template: &str) -> bool {
    let after = |rest, literal| str::split_once(rest, literal).map(|(_, after)| after);
    literals(template).into_iter().try_fold(line, after).is_some()
}

/// Replaces `name` wherever it is a whole word.
pub(crate) fn replace_word(text: &str, name: &str, value: &str) -> String {
    let is_in_word = |c: char| c.is_alphanumeric() || c == '_';
    let mut replaced = String::new();
    let mut rest = text;
    while let Some((before, after)) = rest.split_once(name) {
        replaced.push_str(before);
        let is_word = !replaced.ends_with(is_in_word) && !after.starts_with(is_in_word);
        replaced.push_str(if is_word { value } else { name });
        rest = after;
    }
    replaced + rest
}
