//! Why a member is down, as its own machine says.

use crate::{
    cluster::{Cluster, MemberName},
    event::Severity,
    findings::journal,
    steps::{Script, configure::data_dir},
};

/// The last lines of etcd's log, after the answers.
const LOG: &str = "echo log\njournalctl -u etcd -n 60 --no-pager -o cat 2>/dev/null || :\n";

/// A cause that was seen.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct WhyDown {
    /// In a clause that does not name the member.
    pub says: String,
    /// Nothing is lost: etcd only has to be started.
    pub can_start: bool,
    /// The end of etcd's log.
    pub log: Vec<String>,
}

/// Asks the node. Its answer reads with [`read`].
#[must_use]
pub fn script(cluster: &Cluster) -> Script {
    let has_log = data_dir::has_log(cluster);
    Script::new(format!("{}{has_log} && echo data=here\n{LOG}", include_str!("why_down.sh")))
}

/// The cause, if the answer shows one.
#[must_use]
pub fn read(node: &MemberName, output: &str) -> Option<WhyDown> {
    let (answers, log) = output.split_once("\nlog\n").unwrap_or((output, ""));
    let answer = |key: &str| {
        answers.lines().find_map(|line| line.strip_prefix(key)?.strip_prefix('=')).unwrap_or("")
    };
    let (state, result) = (answer("ActiveState"), answer("Result"));
    let fails = state == "failed" || answer("SubState") == "auto-restart";
    let log: Vec<_> = log.lines().map(str::to_owned).collect();
    let ago = answer("ended").parse().map(ago).unwrap_or_default();
    let (says, can_start) = match (answer("data"), result) {
        _ if !fails && state == "active" => return None,
        _ if !fails && state == "activating" => {
            ("etcd is starting, and waits for the others".to_owned(), false)
        }
        ("", _) => ("its data is gone".to_owned(), false),
        (_, "oom-kill") => (format!("etcd was killed{ago}: the machine was out of memory"), true),
        (_, "signal" | "core-dump") => (format!("etcd was killed{ago}"), true),
        (_, "success") => ("etcd is stopped; the data is still there".to_owned(), true),
        _ => (known(node, &log).unwrap_or_else(|| format!("etcd failed{ago}")), false),
    };
    Some(WhyDown { says, can_start, log })
}

/// What the log says, without the member's name at the beginning.
fn known(node: &MemberName, log: &[String]) -> Option<String> {
    let lines: Vec<_> = log.iter().map(String::as_str).collect();
    let found = journal(node, &lines);
    let found = found.iter().find(|finding| finding.severity == Severity::Stop)?;
    let says = found.says.trim_end_matches('.');
    let of = format!(" of {node} ");
    if let Some((what, is)) = says.strip_prefix("The ").and_then(|says| says.split_once(&of)) {
        return Some(format!("its {what} {is}"));
    }
    let says = says.replacen(&format!(" on {node}"), "", 1);
    Some(says.strip_prefix(&format!("{node} ")).unwrap_or(&says).to_owned())
}

/// ` 12 minutes ago`.
fn ago(seconds: u64) -> String {
    let (count, unit) = match seconds {
        0..60 => return " just now".to_owned(),
        60..3600 => (seconds / 60, "minute"),
        3600..86_400 => (seconds / 3600, "hour"),
        _ => (seconds / 86_400, "day"),
    };
    format!(" {count} {unit}{} ago", if count == 1 { "" } else { "s" })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn says(answer: &str) -> Option<(String, bool)> {
        let why = read(&"icc-etcd-4".parse().unwrap(), answer)?;
        Some((why.says, why.can_start))
    }

    #[test]
    fn a_cause_is_named_only_if_it_was_seen() {
        let log = "log\ninvalid value \"fast\" for ETCD_HEARTBEAT_INTERVAL: strconv\n";
        for (answer, want, can_start) in [
            (
                "ActiveState=inactive\nSubState=dead\nResult=success\ndata=here\nlog\n",
                "etcd is stopped; the data is still there",
                true,
            ),
            (
                "ActiveState=failed\nResult=oom-kill\nended=725\ndata=here\nlog\n",
                "etcd was killed 12 minutes ago: the machine was out of memory",
                true,
            ),
            (
                "ActiveState=failed\nResult=signal\nended=7300\ndata=here\nlog\n",
                "etcd was killed 2 hours ago",
                true,
            ),
            ("ActiveState=failed\nResult=exit-code\nlog\n", "its data is gone", false),
            (
                "ActiveState=failed\nResult=exit-code\nended=12\ndata=here\nlog\n",
                "etcd failed just now",
                false,
            ),
            (
                &format!("ActiveState=failed\nResult=exit-code\ndata=here\n{log}"),
                "etcd does not accept ETCD_HEARTBEAT_INTERVAL=fast",
                false,
            ),
            (
                "ActiveState=failed\nResult=exit-code\ndata=here\nlog\n\
                 cannot commit tx (write /var/lib/etcd/member/snap/db: no space left on device)\n",
                "its disk is full",
                false,
            ),
            (
                "ActiveState=activating\nSubState=start\nResult=success\ndata=here\nlog\n",
                "etcd is starting, and waits for the others",
                false,
            ),
        ] {
            assert_eq!(says(answer), Some((want.to_owned(), can_start)), "{answer}");
        }
        assert_eq!(says("ActiveState=active\nResult=success\ndata=here\nlog\n"), None);
    }
}
