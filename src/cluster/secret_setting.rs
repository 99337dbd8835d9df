//! The settings of etcd that have a secret: a URL with a login, or a flag such as
//! `discovery-password`. Only the cluster file and the nodes' settings file have their values.

use std::{borrow::Cow, ops::Range};

use super::url_login;

const HIDDEN: &str = "…";
const SECRET_ENDINGS: [&str; 3] = ["-password", "-secret", "-token"];
/// The first names a kind of token, and the second only tells clusters apart.
const PUBLIC_FLAGS: [&str; 2] = ["auth-token", "initial-cluster-token"];

/// Whether the setting has a secret. `name` is a flag or its variable.
pub(crate) fn is_secret(name: &str, value: &str) -> bool {
    !value.is_empty() && (has_secret_name(name) || url_login::is_in(value))
}

/// The value of a setting, without its secret.
pub(crate) fn shown<'a>(name: &str, value: &'a str) -> Cow<'a, str> {
    if has_secret_name(name) && !value.is_empty() { HIDDEN.into() } else { url_login::hide(value) }
}

/// A valid value without the secret, for a trial start of etcd: any user can read a command line.
pub(crate) fn stand_in(name: &str, value: &str) -> String {
    if has_secret_name(name) {
        "hidden".to_owned()
    } else {
        url_login::hide(value).replace("…@", "")
    }
}

/// Hides each value that `text` assigns to a secret flag or variable. JSON stays valid.
pub(super) fn hide(text: &str) -> Cow<'_, str> {
    let signs = memchr::memchr2_iter(b'=', b':', text.as_bytes()).rev();
    let assignments = signs.filter_map(|sign| assigned_value(text, sign));
    let mut shown = Cow::Borrowed(text);
    let mut unchanged_end = text.len();
    for Range { start, end } in assignments {
        // A value can reach into the next one, which is hidden already.
        shown.to_mut().replace_range(start..end.min(unchanged_end), HIDDEN);
        unchanged_end = start;
    }
    shown
}

/// The secret value after the `=` or `:` at `sign`. A setting's value has no quote, backslash or `$`.
fn assigned_value(text: &str, sign: usize) -> Option<Range<usize>> {
    let (before, after) = (text.get(..sign)?, text.get(sign + 1..)?);
    // etcd logs `"variable-name":"NAME","variable-value":"VALUE"` at its start (its `pkg/flags`).
    let before = if text.get(sign..)?.starts_with(':') {
        let before = before.trim_end_matches(['"', '\\']).strip_suffix("variable-value")?;
        before.trim_end_matches(['"', '\\', ','])
    } else {
        before.strip_suffix(" variable-value").unwrap_or(before)
    };
    let is_in_name = |ch: char| ch.is_ascii_alphanumeric() || "-_".contains(ch);
    let name = before.trim_end_matches([' ', '"', '\'']).rsplit(|ch| !is_in_name(ch)).next()?;
    // In JSON, the `n` of a line break precedes the name.
    let name = name.find("ETCD_").and_then(|start| name.get(start..)).unwrap_or(name);
    if !has_secret_name(name) {
        return None;
    }

    let after = after.trim_start_matches(' ');
    let quotes = ["\\\"", "\"", "'"];
    let rest = quotes.iter().find_map(|quote| after.strip_prefix(quote)).unwrap_or(after);
    let value = rest.split(|ch: char| ch.is_control() || "\"'\\$".contains(ch)).next()?;
    let start = text.len() - rest.len();
    let is_end_of_json_string = rest.len() + 1 == after.len() && value.starts_with([',', ']', '}']);
    (!value.is_empty() && value != HIDDEN && !is_end_of_json_string)
        .then_some(start..start + value.len())
}

fn has_secret_name(name: &str) -> bool {
    let flag = match name.strip_prefix("ETCD_") {
        Some(rest) => Cow::Owned(rest.to_ascii_lowercase().replace('_', "-")),
        None => Cow::Borrowed(name),
    };
    SECRET_ENDINGS.iter().any(|ending| flag.ends_with(ending))
        && !PUBLIC_FLAGS.iter().any(|public| flag.ends_with(public))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn promise_6_a_secret_setting_is_hidden_in_every_spelling() {
        for (text, expected) in [
            ("is: ETCD_DISCOVERY_PASSWORD=a b=c", "is: ETCD_DISCOVERY_PASSWORD=…"),
            ("ETCD_DISCOVERY_TOKEN=\"ab\"\nA=b", "ETCD_DISCOVERY_TOKEN=\"…\"\nA=b"),
            (r#"["\nETCD_X_SECRET=\"ab\"\n"]"#, r#"["\nETCD_X_SECRET=\"…\"\n"]"#),
            ("etcd '--discovery-password=ab' -x", "etcd '--discovery-password=…' -x"),
            ("'discovery-password' = 'ab' # ours", "'discovery-password' = '…' # ours"),
            (r#""ETCD_X_TOKEN","variable-value":"ab"}"#, r#""ETCD_X_TOKEN","variable-value":"…"}"#),
            (
                r#"ETCD_X_TOKEN\",\"variable-value\":\"ab\""#,
                r#"ETCD_X_TOKEN\",\"variable-value\":\"…\""#,
            ),
            ("a-token = b, c-token = d", "a-token = ……"),
        ] {
            assert_eq!(hide(text), expected);
        }
    }

    #[test]
    fn a_token_that_is_no_secret_stays() {
        for text in [
            "ETCD_INITIAL_CLUSTER_TOKEN=\"etcd-cluster-0\"",
            "--auth-token=jwt,ttl=5m --auth-token-ttl=30",
            "token = \"etcd-cluster-0\"",
            "ETCD_DISCOVERY_PASSWORD=$value",
            r#"["ETCD_DISCOVERY_PASSWORD=","next"]"#,
        ] {
            assert_eq!(hide(text), text);
        }
    }
}
