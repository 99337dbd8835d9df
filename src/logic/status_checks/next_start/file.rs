//! A file on a node, and what etcd's user may do with it.

use std::{collections::BTreeSet, path::PathBuf, time::Duration};

use itertools::Itertools;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Right {
    Read,
    Write,
    Execute,
}

impl Right {
    /// The rights in a text such as `rx`.
    pub(super) fn all_in(letters: &str) -> BTreeSet<Self> {
        let all = [('r', Self::Read), ('w', Self::Write), ('x', Self::Execute)];
        all.into_iter()
            .filter_map(|(letter, right)| letters.contains(letter).then_some(right))
            .collect()
    }

    /// The bit in the last digit of a mode.
    fn bit(self) -> u32 {
        match self {
            Self::Read => 4,
            Self::Write => 2,
            Self::Execute => 1,
        }
    }
}

/// The user and the groups of etcd's next process.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Account {
    uid: u32,
    gids: BTreeSet<u32>,
}

impl Account {
    /// Parses `UID GID,GID…`.
    pub(super) fn parse(line: &str) -> Option<Self> {
        let (uid, gids) = line.split_once(' ')?;
        let gids = gids.split(',').map(str::parse).try_collect().ok()?;
        Some(Self { uid: uid.parse().ok()?, gids })
    }
}

/// Describes a link's target.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct FileInfo {
    pub kind: FileKind,
    mode: u32,
    uid: u32,
    gid: u32,
    pub bytes: u64,
    /// When the content last changed, since the epoch. `cp -p` and `touch` can set any time.
    pub modified: Duration,
    /// When the content, the name, the mode or the owner last changed. Only the kernel sets this.
    pub changed: Duration,
    pub has_acl: bool,
    /// What the kernel lets etcd's user do. Only root can ask for that.
    pub rights: Option<BTreeSet<Right>>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum FileKind {
    File,
    Folder,
    Other,
}

impl FileInfo {
    /// Parses what find prints for `%y %m %U %G %s %T@ %C@ %p`.
    pub(super) fn parse(line: &str) -> Option<(PathBuf, Self)> {
        let (kind, mode, uid, gid, bytes, modified, changed, path) =
            line.splitn(8, ' ').collect_tuple()?;
        let time = |seconds: &str| Duration::try_from_secs_f64(seconds.parse().ok()?).ok();
        let file = Self {
            kind: match kind {
                "f" => FileKind::File,
                "d" => FileKind::Folder,
                _ => FileKind::Other,
            },
            mode: u32::from_str_radix(mode, 8).ok()?,
            uid: uid.parse().ok()?,
            gid: gid.parse().ok()?,
            bytes: bytes.parse().ok()?,
            modified: time(modified)?,
            changed: time(changed)?,
            has_acl: false,
            rights: None,
        };
        Some((path.into(), file))
    }

    /// `None` if only root can tell.
    pub(super) fn grants(&self, right: Right, account: &Account) -> Option<bool> {
        if let Some(rights) = &self.rights {
            return Some(rights.contains(&right));
        }
        if self.has_acl || account.uid == 0 {
            return None;
        }

        let digit = if account.uid == self.uid {
            self.mode >> 6
        } else if account.gids.contains(&self.gid) {
            self.mode >> 3
        } else {
            self.mode
        };
        Some(digit & right.bit() != 0)
    }
}
