//! Runs the scripts of the move to TLS on one node.

use crate::{
    cluster::{Member, MemberName},
    logic::{
        reconcile::tls_switch::{self, NodeStep},
        script::Script,
        steps::NodeContext,
    },
    runtime::{
        engine::{Connector, Vault},
        ssh::{Call, Cancel, Host, ScriptOutput, Upload},
    },
};

#[derive(Debug, thiserror::Error)]
#[error("on {node}: {reason}")]
pub struct NodeError {
    node: MemberName,
    reason: String,
}

pub(super) struct Node<'a> {
    context: NodeContext<'a>,
    vault: &'a Vault,
    connector: &'a dyn Connector,
    /// `None` before the first script, and after a lost connection.
    host: Option<Box<dyn Host>>,
}

impl<'a> Node<'a> {
    pub(super) fn new(
        context: NodeContext<'a>,
        vault: &'a Vault,
        connector: &'a dyn Connector,
    ) -> Self {
        Self { context, vault, connector, host: None }
    }

    pub(super) fn member(&self) -> &'a Member {
        self.context.member
    }

    pub(super) fn error(&self, reason: &dyn ToString) -> NodeError {
        NodeError { node: self.member().name.clone(), reason: reason.to_string() }
    }

    pub(super) fn prepare(&mut self) -> Result<(), NodeError> {
        for task in tls_switch::preparation(&self.context) {
            if self.send(&task.probe)?.status != 0 {
                self.require(&task.change)?;
                self.require(&task.probe)?;
            }
        }
        Ok(())
    }

    /// Returns the last line of the step's output.
    pub(super) fn run(&mut self, step: NodeStep<'_>) -> Result<String, NodeError> {
        self.require(&tls_switch::script(step, &self.context))
    }

    fn require(&mut self, script: &Script) -> Result<String, NodeError> {
        let ScriptOutput { status, stdout, stderr, .. } = self.send(script)?;
        if status == 0 {
            return Ok(stdout.lines().last().unwrap_or_default().to_owned());
        }
        let reason = stderr.lines().last().or(stdout.lines().last());
        Err(self.error(
            &reason.map_or_else(|| format!("a script failed with status {status}"), str::to_owned),
        ))
    }

    fn send(&mut self, script: &Script) -> Result<ScriptOutput, NodeError> {
        let stop = Cancel::default();
        let connect = || self.connector.connect(self.context.member, &stop).map(|open| open.host);
        let host = self.host.take().map_or_else(connect, Ok);
        let mut host = host.map_err(|failure| self.error(&failure.reason))?;
        if let Some(upload) = &script.upload {
            let (from, bytes) = (upload.file.path.as_path(), upload.file.bytes as u64);
            let upload = Upload { from, bytes, to: &upload.to, stop: &stop };
            host.upload(&upload, &mut |_| {}).map_err(|error| self.error(&error))?;
        }
        let text = self.vault.fill_placeholder(script);
        let call = Call { script: text.reveal(), as_root: true, timeout: script.timeout() };
        let output =
            host.run(&[call], &mut |_, _, _| {}).map_err(|error| self.error(&error))?.pop();
        self.host = Some(host);
        output.ok_or_else(|| self.error(&"the script gave no result"))
    }
}
