//! The pages about a running cluster.

pub mod backups;
pub mod changes;
pub mod cluster;
pub mod commands;
pub mod connect;
pub mod edit;

use super::Live;
use crate::ui::screen::frame::{Page, PageId, pages};

pages! {
    Live;
    Cluster => dashboard: cluster::Cluster,
    Commands => commands: commands::Commands,
    Changes => changes: changes::Changes,
    Backups => backups: backups::Backups,
    Connect => connect: connect::Connect,
    Edit => edit: edit::Edit,
}
