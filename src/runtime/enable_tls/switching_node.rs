//! Runs the scripts of the move to TLS on one node.

use crate::{
    cluster::Member,
    logic::{
        reconcile::tls_switch::{self, NodeStep},
        script::Script,
        steps::NodeContext,
    },
    runtime::{
        engine::{Connector, Node, NodeError, Vault, exec::root_call},
        ssh::{Call, ScriptOutput},
    },
};

pub(super) struct SwitchingNode<'a> {
    context: NodeContext<'a>,
    vault: &'a Vault,
    connector: &'a dyn Connector,
    /// `None` before the first script, and after a lost connection.
    node: Option<Node>,
}

impl<'a> SwitchingNode<'a> {
    pub(super) fn new(
        context: NodeContext<'a>,
        vault: &'a Vault,
        connector: &'a dyn Connector,
    ) -> Self {
        Self { context, vault, connector, node: None }
    }

    pub(super) fn member(&self) -> &'a Member {
        self.context.member
    }

    pub(super) fn prepare(&mut self) -> Result<(), NodeError> {
        for task in tls_switch::preparation(&self.context) {
            if self.send(&task.probe)?.1.status != 0 {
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
        let (node, mut output) = self.send(script)?;
        // A probe prints what differs on standard output.
        if output.stderr.is_empty() {
            output.stderr.clone_from(&output.stdout);
        }
        Ok(node.require_success(output)?.lines().last().unwrap_or_default().to_owned())
    }

    fn send(&mut self, script: &Script) -> Result<(&Node, ScriptOutput), NodeError> {
        let connect = || Node::connect(self.connector, self.context.member);
        let mut node = self.node.take().map_or_else(connect, Ok)?;
        node.upload_for(script, &mut |_, _| {})?;
        let text = self.vault.fill_placeholder(script);
        let output = node.send(Call { script: text.reveal(), ..root_call(script) })?;
        Ok((self.node.insert(node), output))
    }
}
