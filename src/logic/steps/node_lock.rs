//! Locks a node, so that only one run at a time can change it.
//!
//! The lock is tied to the SSH connection, so a crashed run does not block others.

use std::time::Duration;

use crate::{cluster::ClusterName, logic::script::Script};

const LOCK_SCRIPT: &str = include_str!("node_lock.sh");
/// The lock file on the node. It does not survive a reboot.
pub(crate) const LOCK_FILE: &str = "/run/quorate.lock";
/// A connection loses its lock after being idle for this long.
const IDLE_TIMEOUT_SECS: u64 = 60;
/// How long to wait for another run's lock. A killed run loses its lock within this time.
pub(crate) const LOCK_TIMEOUT: Duration = Duration::from_secs(3);
pub(crate) const RETRY_INTERVAL: Duration = Duration::from_millis(300);

/// How a run identifies itself on the nodes that it locks.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NodeLock {
    /// The run's ID. Earlier runs sort first.
    pub run: String,
    /// The local user who started the run.
    pub user: String,
    pub host: String,
    pub cluster: ClusterName,
}

/// The run that has locked a node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Holder {
    /// The holder's connection is gone, but its last script is still running.
    pub disconnected: bool,
    /// The program that a disconnected holder's script is running, such as `apt-get`.
    pub program: Option<String>,
    /// Measured by the node's clock.
    pub held_for: Duration,
    pub owner: NodeLock,
}

impl NodeLock {
    /// Returns a script that locks the node, or prints the current holder and fails.
    pub fn acquire(&self) -> Script {
        self.render(LOCK_SCRIPT, LOCK_FILE)
    }

    /// Unlocks the node before the connection ends.
    pub fn release(&self) -> Script {
        let kill_holder =
            r#"read -r run holder _ <"$lock"; [ "$run" != "$own_run" ] || kill -9 "$holder""#;
        self.render(&format!("{kill_holder}\n"), LOCK_FILE)
    }

    fn render(&self, text: &str, file: &str) -> Script {
        let identity =
            [self.user.as_str(), &self.host, self.cluster.as_str()].map(sanitize_field).join(" ");
        Script::builder()
            .var("lock", file)
            .var("idle_timeout", IDLE_TIMEOUT_SECS)
            .var("own_run", sanitize_field(&self.run))
            .var("own_identity", identity)
            .include(text)
            .build()
    }
}

/// Makes a value safe to use as a field of the space-separated lock file.
fn sanitize_field(text: &str) -> String {
    let sanitize = |c: char| if c.is_alphanumeric() || ".-_@\\".contains(c) { c } else { '_' };
    let word: String = text.chars().take(64).map(sanitize).collect();
    if word.is_empty() { "unknown".to_owned() } else { word }
}

/// Parses the lock's holder from the output of [`NodeLock::acquire`].
pub fn parse_holder(output: &str) -> Option<Holder> {
    let fields: Vec<_> = output.lines().next_back()?.split_whitespace().collect();
    let [state, run, since, identity @ ..] = fields.as_slice() else { return None };
    let run = (*run).to_owned();
    let owner = match identity {
        [user, host, cluster, ..] => NodeLock {
            run,
            user: (*user).to_owned(),
            host: (*host).to_owned(),
            cluster: cluster.parse().ok()?,
        },
        // The holder has just locked the node, and has not identified itself yet.
        _ => NodeLock {
            run,
            user: "somebody".to_owned(),
            host: "another computer".to_owned(),
            cluster: "unknown".parse().ok()?,
        },
    };

    Some(Holder {
        disconnected: *state == "ends",
        program: output.lines().find_map(|line| line.strip_prefix("busy ")).map(str::to_owned),
        held_for: Duration::from_secs(since.parse().unwrap_or_default()),
        owner,
    })
}

#[cfg(test)]
mod tests {
    use std::{
        io::{BufRead, BufReader, Write},
        process::{Child, ChildStdout, Stdio},
    };

    use super::*;
    use crate::logic::script::node_shell;

    fn lock(run: &str, user: &str) -> NodeLock {
        let (run, user, host) = (run.to_owned(), user.to_owned(), "lap top".to_owned());
        NodeLock { run, user, host, cluster: "k8s-prod".parse().unwrap() }
    }

    /// A local shell that stands in for an SSH connection.
    struct Connection(Child, BufReader<ChildStdout>);

    impl Connection {
        fn new() -> Self {
            let mut shell = node_shell();
            let mut shell =
                shell.arg("-s").stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
            let out = BufReader::new(shell.stdout.take().unwrap());
            Self(shell, out)
        }

        /// Runs a script as on a node. Returns its output followed by its exit status.
        fn run(&mut self, text: &str) -> String {
            let framed = format!("run() {{ :\n{text}\n}}\n( run ) </dev/null; echo \"$?.\"\n");
            self.0.stdin.as_mut().unwrap().write_all(framed.as_bytes()).unwrap();
            let mut output = String::new();
            while !output.ends_with(".\n") && self.1.read_line(&mut output).unwrap() > 0 {}
            output
        }

        /// Closes standard input, as a lost connection does, and waits for the shell to exit.
        fn disconnect(mut self) {
            drop(self.0.stdin.take());
            self.0.wait().unwrap();
        }

        /// Waits until the shell is killed, though its connection is still there.
        fn assert_killed(mut self) {
            assert_eq!(self.1.read_line(&mut String::new()).unwrap(), 0);
            assert!(!self.0.wait().unwrap().success());
        }
    }

    #[test]
    fn a_run_holds_the_lock_until_it_disconnects() {
        let dir = tempfile::tempdir().unwrap();
        let file = dir.path().join("a lock").display().to_string();
        let take = |lock: &NodeLock| lock.render(LOCK_SCRIPT, &file).text;
        let (ours, theirs) = (lock("1", "jo"), lock("2", "x; rm"));

        let mut first = Connection::new();
        assert_eq!(first.run(&take(&ours)), "0.\n");
        assert_eq!(first.run(&take(&ours)), "0.\n", "a run may take what it has");
        let mut second = Connection::new();
        let output = second.run(&take(&theirs));
        let holder = parse_holder(output.strip_suffix("1.\n").unwrap()).unwrap();
        assert!(!holder.disconnected);
        assert_eq!(holder.owner, NodeLock { host: "lap_top".to_owned(), ..ours.clone() });

        // The run reconnects before the node notices that the first connection is lost.
        let mut reconnected = Connection::new();
        assert_eq!(reconnected.run(&take(&ours)), "0.\n");
        first.assert_killed();
        assert!(second.run(&take(&theirs)).ends_with("1.\n"));

        reconnected.disconnect();
        assert_eq!(second.run(&take(&theirs)), "0.\n");
        assert_eq!(
            second.run(&theirs.render("read -r run _ <\"$lock\"; echo $run", &file).text),
            "2\n0.\n"
        );
        second.disconnect();
    }

    #[test]
    fn the_program_of_an_interrupted_run_is_named() {
        let dir = tempfile::tempdir().unwrap();
        let file = dir.path().join("lock").display().to_string();
        // The file names no login process, so the holder's connection counts as gone.
        let script =
            format!("exec 9>{file}; flock 9; echo 1 none $$ >&9; echo locked; (cat; :); :");
        let mut program = node_shell();
        program.args(["-c", &script]).stdin(Stdio::piped()).stdout(Stdio::piped());
        let mut program = program.spawn().unwrap();
        let mut echo = BufReader::new(program.stdout.take().unwrap()).lines();
        writeln!(program.stdin.as_mut().unwrap(), "running").unwrap();
        assert_eq!(echo.nth(1).unwrap().unwrap(), "running");
        let mut next = Connection::new();
        let output = next.run(&lock("2", "al").render(LOCK_SCRIPT, &file).text);
        next.disconnect();
        drop(program.stdin.take());
        program.wait().unwrap();
        let holder = parse_holder(output.strip_suffix("1.\n").unwrap()).unwrap();
        assert_eq!((holder.disconnected, holder.program.as_deref()), (true, Some("cat")));
    }

    #[test]
    fn only_one_concurrent_run_gets_the_lock() {
        let dir = tempfile::tempdir().unwrap();
        let file = dir.path().join("lock").display().to_string();
        let mut connections: Vec<_> =
            (0..8).map(|n| (lock(&n.to_string(), "jo"), Connection::new())).collect();
        let answers: Vec<_> = std::thread::scope(|scope| {
            let threads: Vec<_> = connections
                .iter_mut()
                .map(|(lock, connection)| {
                    let text = lock.render(LOCK_SCRIPT, &file).text;
                    scope.spawn(move || connection.run(&text))
                })
                .collect();
            threads.into_iter().map(|thread| thread.join().unwrap()).collect()
        });
        assert_eq!(answers.iter().filter(|output| *output == "0.\n").count(), 1, "{answers:?}");
        for (_, connection) in connections {
            connection.disconnect();
        }
    }

    #[test]
    fn an_idle_connection_loses_the_lock() {
        let dir = tempfile::tempdir().unwrap();
        let file = dir.path().join("lock").display().to_string();
        let text = LOCK_SCRIPT.replace("sleep 5", "sleep 0.1").replace("$idle_timeout", "10");
        let (mut first, mut second) = (Connection::new(), Connection::new());
        let take = lock("1", "jo").render(&text, &file).text;
        // A long-running script does not count as idle time. A pause between two scripts would.
        assert_eq!(first.run(&format!("(\n{take}\n) && sleep 1")), "0.\n");
        first.assert_killed();
        assert_eq!(second.run(&lock("2", "al").render(LOCK_SCRIPT, &file).text), "0.\n");
        second.disconnect();
    }
}
