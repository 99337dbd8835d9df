//! Determines why a member is down, from systemd's state and etcd's log.

use super::LAST_START_LOG;
use crate::{
    cluster::{Cluster, MemberName},
    event::Severity,
    findings::journal,
    script::Script,
    steps::configure::data_dir,
};

/// The diagnosis of a member that is down.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct DownCause {
    /// The cause, as a lowercase clause without the member's name.
    pub message: String,
    /// Whether starting etcd is enough to bring the member back.
    pub can_start: bool,
    /// The end of etcd's log.
    pub log: Vec<String>,
}

/// Builds the read-only script whose output [`parse`] parses.
#[must_use]
pub fn script(cluster: &Cluster) -> Script {
    let has_log = data_dir::has_wal(cluster);
    let unit = include_str!("why_down.sh");
    // systemd forgets the last start of a disabled unit once it has stopped.
    Script::new(format!(
        "{unit}{has_log} && echo data=here\necho log\n{LAST_START_LOG}\
         [ -n \"$id\" ] || journalctl -u etcd -n 60 --no-pager -o cat 2>/dev/null || :\n"
    ))
}

/// Parses the output of [`script`]. Returns `None` if etcd is running.
#[must_use]
pub fn parse(node: &MemberName, output: &str) -> Option<DownCause> {
    let (properties, log) = output.split_once("\nlog\n").unwrap_or((output, ""));
    let property = |key: &str| {
        properties.lines().find_map(|line| line.strip_prefix(key)?.strip_prefix('=')).unwrap_or("")
    };
    let (state, result) = (property("ActiveState"), property("Result"));
    let has_failed = state == "failed" || property("SubState") == "auto-restart";
    let log: Vec<_> = log.lines().map(str::to_owned).collect();
    let ago = property("ended").parse().map(format_age).unwrap_or_default();
    let (says, can_start) = match (property("data"), result) {
        _ if !has_failed && state == "active" => return None,
        _ if !has_failed && state == "activating" => {
            ("etcd is starting, and waits for the others".to_owned(), false)
        }
        ("", _) => ("its data is gone".to_owned(), false),
        (_, "oom-kill") => (format!("etcd was killed{ago}: the machine was out of memory"), true),
        (_, "signal" | "core-dump") => (format!("etcd was killed{ago}"), true),
        (_, "success") => ("etcd is stopped; the data is still there".to_owned(), true),
        _ => (cause_from_log(node, &log).unwrap_or_else(|| format!("etcd failed{ago}")), false),
    };
    Some(DownCause { message: says, can_start, log })
}

/// Returns the headline of the first fatal finding in the log, rephrased without the member's name.
fn cause_from_log(node: &MemberName, log: &[String]) -> Option<String> {
    let lines: Vec<_> = log.iter().map(String::as_str).collect();
    let found = journal(node, &lines);
    let found = found.iter().find(|finding| finding.severity == Severity::Stop)?;
    let headline = found.says.trim_end_matches('.');
    let possessive = format!(" of {node} ");
    if let Some((subject, predicate)) =
        headline.strip_prefix("The ").and_then(|headline| headline.split_once(&possessive))
    {
        return Some(format!("its {subject} {predicate}"));
    }
    let headline = headline.replacen(&format!(" on {node}"), "", 1);
    Some(headline.strip_prefix(&format!("{node} ")).unwrap_or(&headline).to_owned())
}

/// Formats an age with a leading space: ` 12 minutes ago`.
fn format_age(seconds: u64) -> String {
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

    fn diagnose(output: &str) -> Option<(String, bool)> {
        let why = parse(&"icc-etcd-4".parse().unwrap(), output)?;
        Some((why.message, why.can_start))
    }

    #[test]
    fn derives_the_cause_from_unit_state_and_log() {
        let log = "log\ninvalid value \"fast\" for ETCD_HEARTBEAT_INTERVAL: strconv\n";
        for (output, want, can_start) in [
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
            assert_eq!(diagnose(output), Some((want.to_owned(), can_start)), "{output}");
        }
        assert_eq!(diagnose("ActiveState=active\nResult=success\ndata=here\nlog\n"), None);
    }
}
