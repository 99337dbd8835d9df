//! The views that cover a page. Each is drawn by the folder that it is about.

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Overlay {
    /// The current page's key bindings, and a glossary.
    Help,
    /// The sidebar, if the window has no room for it.
    Why,
    /// The selected node's log.
    Log,
    Table,
    /// The charts, and every detail of the cluster.
    Vitals,
    /// The exact commands for the selected node.
    Script,
    /// The probes of a manual step, and their output.
    Checks,
    /// The changes to the selected node's files.
    Diffs,
    /// The result of connecting an application.
    Connection,
}
