//! The screen's pages. To add one, add it to the `pages!` list below.

use crate::ui::screen::{
    cluster::pages::{backups, changes, cluster, commands, connect, edit},
    frame::{Page, PageId},
    lab::pages::{building, by_hand, disposable, drill, exercises},
    run::pages::{guided, keys, progress as run, review, unreadable},
    wizard::pages::{
        access, certificates, clients, etcd, host_keys, import, nodes, settings, welcome,
    },
};

macro_rules! pages {
    ($($(#[$doc:meta])* $name:ident in $field:ident,)+) => {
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
