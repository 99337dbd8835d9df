//! Only one run at a time may change a node: the text that locks it, and its answer if another run has.
//!
//! The lock belongs to the connection, so a run that vanishes blocks no other.

use std::time::Duration;

use super::{
    Script,
    task::script::{fill, quote},
};
use crate::cluster::ClusterName;

const TEXT: &str = include_str!("node_lock.sh");
/// The lock file on the node. It does not survive a reboot.
const FILE: &str = "/run/quorate.lock";
/// A connection that has been idle for so long has lost its lock, in seconds.
const QUIET: u64 = 60;

/// How a run identifies itself on the nodes that it locks.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NodeLock {
    /// The run's ID. Earlier runs sort first.
    pub run: String,
    /// Who started it.
    pub user: String,
    pub host: String,
    pub cluster: ClusterName,
}

/// The run that has locked a node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Holder {
    /// Its connection is lost, and its last text is still running there.
    pub ends: bool,
    /// How long it has had the lock, by the node's clock.
    pub since: Duration,
    pub by: NodeLock,
}

impl NodeLock {
    /// Locks the node. It fails if another run has locked it, and says which.
    #[must_use]
    pub fn take(&self) -> Script {
        self.filled(TEXT, FILE)
    }

    /// Unlocks the node before the connection ends.
    #[must_use]
    pub fn release(&self) -> Script {
        let text = "read -r run holder _ <@FILE@\n[ \"$run\" != @RUN@ ] || kill -9 \"$holder\"\n";
        self.filled(text, FILE)
    }

    fn filled(&self, text: &str, file: &str) -> Script {
        let who = [self.user.as_str(), &self.host, self.cluster.as_str()].map(word).join(" ");
        let text = fill(
            text,
            &[
                ("FILE", &quote(file)),
                ("QUIET", &QUIET),
                ("RUN", &quote(&word(&self.run))),
                ("WHO", &quote(&who)),
            ],
        );
        Script::new(text)
    }
}

/// One word of a line that is split at spaces.
fn word(text: &str) -> String {
    let plain = |c: char| if c.is_alphanumeric() || ".-_@\\".contains(c) { c } else { '_' };
    let word: String = text.chars().take(64).map(plain).collect();
    if word.is_empty() { "unknown".to_owned() } else { word }
}

/// Reads who has locked the node, from the answer of [`NodeLock::take`].
#[must_use]
pub fn holder(said: &str) -> Option<Holder> {
    let words: Vec<_> = said.lines().next_back()?.split_whitespace().collect();
    let [state, run, since, who @ ..] = words.as_slice() else { return None };
    let (user, host, cluster) = match who {
        [user, host, cluster, ..] => (*user, *host, cluster.parse().ok()?),
        // It has just locked the node, and has not identified itself yet.
        _ => ("somebody", "another computer", "unknown".parse().ok()?),
    };
    let (run, user, host) = ((*run).to_owned(), user.to_owned(), host.to_owned());
    Some(Holder {
        ends: *state == "ends",
        since: Duration::from_secs(since.parse().unwrap_or_default()),
        by: NodeLock { run, user, host, cluster },
    })
}

#[cfg(test)]
mod tests {
    use std::{
        io::{BufRead, BufReader, Write},
        process::{Child, ChildStdout, Command, Stdio},
    };

    use super::*;

    fn lock(run: &str, user: &str) -> NodeLock {
        let (run, user, host) = (run.to_owned(), user.to_owned(), "lap top".to_owned());
        NodeLock { run, user, host, cluster: "k8s-prod".parse().unwrap() }
    }

    /// The shell of a connection.
    struct Line(Child, BufReader<ChildStdout>);

    impl Line {
        fn new() -> Self {
            let mut shell = Command::new("sh");
            let mut shell =
                shell.arg("-s").stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
            let out = BufReader::new(shell.stdout.take().unwrap());
            Self(shell, out)
        }

        /// Runs a text as on a node; what it said, and then its status.
        fn run(&mut self, text: &str) -> String {
            let framed = format!("run() {{ :\n{text}\n}}\n( run ) </dev/null; echo \"$?.\"\n");
            self.0.stdin.as_mut().unwrap().write_all(framed.as_bytes()).unwrap();
            let mut said = String::new();
            while !said.ends_with(".\n") && self.1.read_line(&mut said).unwrap() > 0 {}
            said
        }

        /// The connection is gone: the shell reads its end, and ends after what it runs.
        fn hangs_up(mut self) {
            drop(self.0.stdin.take());
            self.0.wait().unwrap();
        }

        /// Waits until the shell is killed, though its connection is still there.
        fn ends_killed(mut self) {
            assert_eq!(self.1.read_line(&mut String::new()).unwrap(), 0);
            assert!(!self.0.wait().unwrap().success());
        }
    }

    #[test]
    fn one_run_has_a_node_until_its_connection_ends() {
        let dir = tempfile::tempdir().unwrap();
        let file = dir.path().join("a lock").display().to_string();
        let take = |lock: &NodeLock| lock.filled(TEXT, &file).text;
        let (ours, theirs) = (lock("1", "jo"), lock("2", "x; rm"));

        let mut first = Line::new();
        assert_eq!(first.run(&take(&ours)), "0.\n");
        assert_eq!(first.run(&take(&ours)), "0.\n", "a run may take what it has");
        let mut second = Line::new();
        let said = second.run(&take(&theirs));
        let holder = holder(said.strip_suffix("1.\n").unwrap()).unwrap();
        assert!(!holder.ends);
        assert_eq!(holder.by, NodeLock { host: "lap_top".to_owned(), ..ours.clone() });

        // Its own connection was lost and made anew, before the node has noticed.
        let mut again = Line::new();
        assert_eq!(again.run(&take(&ours)), "0.\n");
        first.ends_killed();
        assert!(second.run(&take(&theirs)).ends_with("1.\n"));

        again.hangs_up();
        assert_eq!(second.run(&take(&theirs)), "0.\n");
        assert_eq!(
            second.run(&theirs.filled("read -r run _ <@FILE@; echo $run", &file).text),
            "2\n0.\n"
        );
        second.hangs_up();
    }

    #[test]
    fn of_many_that_begin_at_once_one_has_the_node() {
        let dir = tempfile::tempdir().unwrap();
        let file = dir.path().join("lock").display().to_string();
        let mut lines: Vec<_> = (0..8).map(|n| (lock(&n.to_string(), "jo"), Line::new())).collect();
        let answers: Vec<_> = std::thread::scope(|scope| {
            let threads: Vec<_> = lines
                .iter_mut()
                .map(|(lock, line)| {
                    let text = lock.filled(TEXT, &file).text;
                    scope.spawn(move || line.run(&text))
                })
                .collect();
            threads.into_iter().map(|thread| thread.join().unwrap()).collect()
        });
        assert_eq!(answers.iter().filter(|said| *said == "0.\n").count(), 1, "{answers:?}");
        for (_, line) in lines {
            line.hangs_up();
        }
    }

    #[test]
    fn whoever_sends_nothing_any_more_has_no_node() {
        let dir = tempfile::tempdir().unwrap();
        let file = dir.path().join("lock").display().to_string();
        let text = TEXT.replace("sleep 5", "sleep 0.1").replace("@QUIET@", "10");
        let (mut first, mut second) = (Line::new(), Line::new());
        assert_eq!(first.run(&lock("1", "jo").filled(&text, &file).text), "0.\n");
        // A text that takes its time is no silence.
        assert_eq!(first.run("sleep 1"), "0.\n");
        first.ends_killed();
        assert_eq!(second.run(&lock("2", "al").filled(TEXT, &file).text), "0.\n");
        second.hangs_up();
    }
}
