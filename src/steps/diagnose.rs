//! Explains a failure from evidence collected on the nodes.

pub mod common_mistakes;
pub mod compare_nodes;
pub mod why_down;
