//! What keeps a path from being used, as seen on the node.

/// Defines the shell functions `find_nearest` and `report_problems`.
pub const FUNCTIONS: &str = include_str!("path_problem.sh");

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PathProblem {
    pub kind: ProblemKind,
    /// The path that cannot be used.
    pub path: String,
    /// Where the problem is: the path itself, a parent, or a mount point.
    pub place: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ProblemKind {
    ReadOnly,
    NoExec,
    NoInodes,
    /// The file has the `chattr` attribute `i` (immutable) or `a` (append-only).
    Immutable,
    /// A symbolic link is dangling, or part of a loop.
    BrokenLink,
    /// etcd's user has no access. This does not affect a task, which runs as root.
    Denied,
}

impl PathProblem {
    /// Parses `KIND PATH PLACE`.
    pub(crate) fn parse(text: &str) -> Option<Self> {
        let mut fields = text.splitn(3, ' ');
        let kind = match fields.next()? {
            "ro" => ProblemKind::ReadOnly,
            "noexec" => ProblemKind::NoExec,
            "inodes" => ProblemKind::NoInodes,
            "immutable" => ProblemKind::Immutable,
            "link" => ProblemKind::BrokenLink,
            "denied" => ProblemKind::Denied,
            _ => return None,
        };
        Some(Self { kind, path: fields.next()?.to_owned(), place: fields.next()?.to_owned() })
    }

    /// Whether `error` names the path, and is the error that this problem causes.
    pub fn explains(&self, error: &str) -> bool {
        let messages: &[&str] = match self.kind {
            ProblemKind::ReadOnly => &["read-only file system"],
            ProblemKind::NoExec | ProblemKind::Denied => &["permission denied"],
            ProblemKind::NoInodes => &["no space left"],
            ProblemKind::Immutable => &["operation not permitted"],
            ProblemKind::BrokenLink => &["no such file", "too many levels"],
        };
        let lowercase = error.to_lowercase();
        error.contains(&self.path) && messages.iter().any(|message| lowercase.contains(message))
    }
}
