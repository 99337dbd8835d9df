//! The screen's pages. To add one, declare its module and add it to the `pages!` list below.

pub mod access;
pub mod backups;
pub mod building;
pub mod by_hand;
pub mod certificates;
pub mod changes;
pub mod clients;
pub mod cluster;
pub mod commands;
pub mod connect;
pub mod disposable;
pub mod drill;
pub mod edit;
pub mod etcd;
pub mod exercises;
pub mod guided;
pub mod host_keys;
pub mod import;
pub mod keys;
pub mod nodes;
pub mod review;
pub mod run;
pub mod settings;
pub mod unreadable;
pub mod welcome;

use super::page::Page;

macro_rules! pages {
    ($($(#[$doc:meta])* $name:ident in $field:ident,)+) => {
        #[derive(Clone, Copy, Debug, PartialEq, Eq, strum::VariantArray)]
        pub enum PageId { $($(#[$doc])* $name,)+ }

        /// All pages, each with its own state.
        #[derive(Debug, Default)]
        pub struct Pages { $($(#[$doc])* pub $field: $field::$name,)+ }

        impl Pages {
            pub(crate) fn get(&self, id: PageId) -> &dyn Page {
                match id { $(PageId::$name => &self.$field,)+ }
            }

            pub(crate) fn get_mut(&mut self, id: PageId) -> &mut dyn Page {
                match id { $(PageId::$name => &mut self.$field,)+ }
            }
        }
    };
}

pages! {
    /// The main menu and the known clusters.
    Welcome in welcome,
    /// Progress of building the practice machines.
    Building in building,
    /// The members' names and addresses, tested as the user types.
    Nodes in nodes,
    /// The host keys to accept or compare.
    HostKeys in host_keys,
    /// The SSH user and password.
    Access in access,
    /// Where the members' certificates come from.
    Certificates in certificates,
    /// What the cluster is for, and the settings that follow from that.
    Etcd in etcd,
    /// The form for the cluster's name, token, data directory, etcd version and backups.
    Settings in settings,
    /// The machines that the nodes' firewalls admit, if they have any.
    Clients in clients,
    /// The plan, for approval before any change.
    Review in review,
    /// The progress of all nodes.
    Run in run,
    /// One step at a time, each with its lesson.
    Guided in guided,
    /// A shell and a checklist, for doing a step manually.
    ByHand in by_hand,
    /// The cluster's health or the run's failure, and the available actions.
    Cluster in cluster,
    /// The steps of a repair by hand.
    Commands in commands,
    /// A failover drill, which stops members on purpose.
    Drill in drill,
    /// The exercises on practice machines: what is done, and what comes next.
    Exercises in exercises,
    /// The menu of operations on a running cluster.
    Changes in changes,
    /// The backups, to save, rehearse or restore one.
    Backups in backups,
    /// The applications, to give one its certificate and settings.
    Connect in connect,
    /// The questions of a change, and its edit to the cluster file.
    Edit in edit,
    /// Finds a running cluster, and saves its files.
    Import in import,
    /// A file that became unusable between two runs.
    Unreadable in unreadable,
    /// Confirms that a course may break the cluster's machines.
    Disposable in disposable,
    /// Offers to copy missing keys from the nodes.
    Keys in keys,
}

#[expect(
    clippy::derivable_impls,
    reason = "the list above also makes fields, which take no #[default]"
)]
impl Default for PageId {
    fn default() -> Self {
        Self::Run
    }
}
