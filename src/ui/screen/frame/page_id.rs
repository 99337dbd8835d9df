//! The names of the pages, by which one page opens another.

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, strum::Display, strum::EnumIter)]
pub enum PageId {
    /// The main menu and the known clusters.
    Welcome,
    /// Progress of building the practice machines.
    Building,
    /// A page of the wizard that asks about a new cluster. The wizard names these itself.
    #[strum(to_string = "{0}")]
    Question(&'static str),
    /// The plan, for approval before any change.
    Review,
    /// The progress of all nodes.
    #[default]
    Run,
    /// One step at a time, each with its lesson.
    Guided,
    /// A shell and a checklist, for doing a step manually.
    ByHand,
    /// The cluster's health or the run's failure, and the available actions.
    Cluster,
    /// The steps of a repair by hand.
    Commands,
    /// A failover drill, which stops members on purpose.
    Drill,
    /// The drill that splits the network.
    Split,
    /// The exercises on practice machines: what is done, and what comes next.
    Exercises,
    /// The menu of operations on a running cluster.
    Changes,
    /// The backups, to save, rehearse or restore one.
    Backups,
    /// The applications, to give one its certificate and settings.
    Connect,
    /// The questions of a change, and its edit to the cluster file.
    Edit,
    /// Finds a running cluster, and saves its files.
    Import,
    /// A file that became unusable between two runs.
    Unreadable,
    /// Confirms that a course may break the cluster's machines.
    Disposable,
    /// Offers to copy missing keys from the nodes.
    Keys,
}

impl PageId {
    pub(crate) fn is_drill(self) -> bool {
        matches!(self, Self::Drill | Self::Split)
    }

    /// Whether Esc leads from this page toward the Cluster page. Such a page can be open while the
    /// cluster is checked.
    pub(crate) fn is_below_cluster(self) -> bool {
        matches!(self, Self::Changes | Self::Edit | Self::Backups | Self::Connect)
    }
}
