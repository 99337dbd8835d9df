//! A login on one node, for work outside a run: backups, imports, status polls and exercises.
//!
//! A run's workers have their own connections, because they also log, lock and reconnect.

use super::{Connector, exec::root_call};
use crate::{
    cluster::{Member, MemberName},
    logic::script::Script,
    runtime::ssh::{Cancel, Host, HostError, Received, ScriptOutput, Upload},
};

pub struct Node {
    name: MemberName,
    host: Box<dyn Host>,
}

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("on {node}: {failure}")]
pub struct NodeError {
    pub node: MemberName,
    pub failure: Failure,
}

/// What went wrong on a node. The message is a lower-case clause that does not name the node.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Failure {
    /// The node does not answer the login, so a retry may succeed.
    #[error("{0}")]
    Unreachable(String),
    /// The login has failed for any other reason.
    #[error("{0}")]
    Login(String),
    /// The connection may be broken now.
    #[error(transparent)]
    Host(HostError),
    /// A script has failed, and this is the last line of its standard error.
    #[error("{0}")]
    Script(String),
    /// A script has failed without printing why.
    #[error("the script failed with status {0}")]
    Status(i32),
    /// The node's answer is not what the caller needs.
    #[error("{0}")]
    Other(String),
}

impl NodeError {
    pub fn other(node: &MemberName, reason: &dyn ToString) -> Self {
        Self { node: node.clone(), failure: Failure::Other(reason.to_string()) }
    }
}

impl Node {
    /// # Errors
    /// If the node is unreachable or rejects the login.
    pub fn connect(connector: &dyn Connector, member: &Member) -> Result<Self, NodeError> {
        let name = member.name.clone();
        match connector.connect(member, &Cancel::default()) {
            Ok(connection) => Ok(Self { name, host: connection.host }),
            Err(failure) => {
                let kind = if failure.retryable { Failure::Unreachable } else { Failure::Login };
                Err(NodeError { node: name, failure: kind(failure.reason) })
            }
        }
    }

    /// Borrows a worker's connection, which has the node's lock.
    pub(super) fn with_host<T>(
        name: &MemberName,
        host: &mut Option<Box<dyn Host>>,
        work: impl FnOnce(&mut Self) -> T,
    ) -> Option<T> {
        let mut node = Self { name: name.clone(), host: host.take()? };
        let result = work(&mut node);
        *host = Some(node.host);
        Some(result)
    }

    pub fn name(&self) -> &MemberName {
        &self.name
    }

    /// The connection itself, for surveys and for requests to etcd.
    pub fn host(&mut self) -> &mut dyn Host {
        self.host.as_mut()
    }

    /// Runs a script as root, and returns its standard output.
    ///
    /// # Errors
    /// If the script does not exit with 0.
    pub fn run(&mut self, script: &Script) -> Result<String, NodeError> {
        let output = self.output(script)?;
        self.require_success(output)
    }

    /// Runs a script as root, and returns its output whatever its exit status is.
    ///
    /// # Errors
    /// If the script did not finish.
    pub fn output(&mut self, script: &Script) -> Result<ScriptOutput, NodeError> {
        self.follow(script, &mut |_| {})
    }

    /// Like [`Self::output`], but also passes each line to `on_line` as it arrives.
    ///
    /// # Errors
    /// If the script did not finish.
    pub fn follow(
        &mut self,
        script: &Script,
        on_line: &mut dyn FnMut(&str),
    ) -> Result<ScriptOutput, NodeError> {
        let no_result = || HostError::Lost { reason: "the script gave no result".to_owned() };
        let outputs = self.host.run(&[root_call(script)], &mut |_, _, line| on_line(line));
        let output = outputs.and_then(|mut outputs| outputs.pop().ok_or_else(no_result));
        output.map_err(|error| self.error(Failure::Host(error)))
    }

    /// Uploads the file that `script` needs, if any. `progress` gets the bytes sent and the total.
    ///
    /// # Errors
    /// If the file was not transferred completely.
    pub fn upload_for(
        &mut self,
        script: &Script,
        progress: &mut dyn FnMut(u64, u64),
    ) -> Result<(), NodeError> {
        let Some(upload) = &script.upload else { return Ok(()) };
        let from = upload.file.path.as_path();
        let bytes = upload.file.bytes as u64;
        let upload = Upload { from, bytes, to: &upload.to, stop: &Cancel::default() };
        let result = self.host.upload(&upload, &mut |sent| progress(sent, bytes));
        result.map_err(|error| self.error(Failure::Host(error)))
    }

    /// Runs a script as root, and passes its output to `sink`, which returns `false` to cancel.
    ///
    /// # Errors
    /// If the script did not finish.
    pub fn download(
        &mut self,
        script: &Script,
        sink: &mut dyn FnMut(Received<'_>) -> bool,
    ) -> Result<ScriptOutput, NodeError> {
        let output = self.host.download(root_call(script), sink);
        output.map_err(|error| self.error(Failure::Host(error)))
    }

    /// Returns the standard output of a script that has run on this node.
    ///
    /// # Errors
    /// If the script did not exit with 0.
    pub fn require_success(&self, output: ScriptOutput) -> Result<String, NodeError> {
        match output.stderr.lines().last() {
            _ if output.status == 0 => Ok(output.stdout),
            Some(line) => Err(self.error(Failure::Script(line.to_owned()))),
            None => Err(self.error(Failure::Status(output.status))),
        }
    }

    fn error(&self, failure: Failure) -> NodeError {
        NodeError { node: self.name.clone(), failure }
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;
    use crate::runtime::ssh::scripted::ScriptedHost;

    #[test]
    fn a_failed_script_is_explained_by_its_last_error_line_or_its_status() {
        let node = Node { name: "n1".parse().unwrap(), host: Box::new(ScriptedHost::default()) };
        for (status, stderr, expected) in [
            (0, "a warning\n", Ok("out")),
            (1, "first\nno space left\n", Err("on n1: no space left")),
            (7, "", Err("on n1: the script failed with status 7")),
        ] {
            let (stdout, stderr) = ("out".to_owned(), stderr.to_owned());
            let output = ScriptOutput { status, stdout, stderr, duration: Duration::ZERO };
            let result = node.require_success(output).map_err(|error| error.to_string());
            assert_eq!(result.as_deref().map_err(String::as_str), expected);
        }
    }
}
