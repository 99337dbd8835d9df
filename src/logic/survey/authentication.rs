//! etcd's authentication, as a snapshot or a member's database stores it.

use std::collections::BTreeMap;

use crate::{
    base::{bolt::Database, sanitize},
    cluster::Digest,
};

/// Fields of the message `User` in etcd's `api/authpb/auth.proto`.
const PASSWORD_FIELD: u8 = 2;
const ROLE_FIELD: u8 = 3;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Authentication {
    pub is_on: bool,
    /// By name. `None`: unreadable, or too many.
    pub users: Option<BTreeMap<String, User>>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct User {
    /// Digests of the password's hashes; empty without a password. Before etcd 3.5, each member
    /// hashes it with a salt of its own.
    pub password_hashes: Vec<Digest>,
    pub has_root_role: bool,
    /// Changes with the roles, and with their permissions.
    pub rights: Digest,
}

impl User {
    pub fn has_password(&self) -> bool {
        !self.password_hashes.is_empty()
    }

    /// Whether the passwords are known to be the same.
    pub fn shares_password_with(&self, other: &Self) -> bool {
        self.password_hashes == other.password_hashes
            || self.password_hashes.iter().any(|hash| other.password_hashes.contains(hash))
    }
}

impl Authentication {
    /// The buckets are defined in etcd's `server/storage/schema/bucket.go`.
    pub(crate) fn read(database: &Database<'_>) -> Option<Self> {
        let state = database.read_bucket("auth")?;
        // The key is missing until authentication is first turned on.
        let is_on = state.get(b"authEnabled".as_slice()).is_some_and(|value| *value == [1]);
        Some(Self { is_on, users: read_users(database) })
    }

    /// Combines the states of two members. Whatever they disagree on is unknown.
    pub fn merge(self, other: &Self) -> Option<Self> {
        if self.is_on != other.is_on {
            return None;
        }

        let unknown_users = Self { is_on: self.is_on, users: None };
        let (Some(mut users), Some(others)) = (self.users, &other.users) else {
            return Some(unknown_users);
        };
        if users.len() != others.len() {
            return Some(unknown_users);
        }

        for (name, user) in &mut users {
            match others.get(name) {
                Some(theirs) if theirs.rights == user.rights => {
                    user.password_hashes.extend_from_slice(&theirs.password_hashes);
                }
                _ => return Some(unknown_users),
            }
        }
        Some(Self { is_on: self.is_on, users: Some(users) })
    }

    /// Whether any client can have a token. True if the users are unknown.
    pub fn may_use_passwords(&self) -> bool {
        let users = self.users.as_ref();
        self.is_on && users.is_none_or(|users| users.values().any(User::has_password))
    }

    /// Whether this user is known to have the role root.
    pub fn is_root(&self, name: &str) -> bool {
        self.users.as_ref().and_then(|users| users.get(name)).is_some_and(|user| user.has_root_role)
    }
}

fn read_users(database: &Database<'_>) -> Option<BTreeMap<String, User>> {
    let roles = database.read_bucket("authRoles")?;
    let mut users = BTreeMap::new();
    for (name, message) in database.read_bucket("authUsers")? {
        users.insert(sanitize::line(&name), parse_user(&message, &roles)?);
    }
    Some(users)
}

fn parse_user(message: &[u8], roles: &BTreeMap<Vec<u8>, Vec<u8>>) -> Option<User> {
    let mut password_hashes = Vec::new();
    let mut has_root_role = false;
    let mut rights = Vec::new();

    let mut rest = message;
    while !rest.is_empty() {
        match take_field(&mut rest)? {
            (PASSWORD_FIELD, hash) if !hash.is_empty() => password_hashes.push(Digest::of(hash)),
            (ROLE_FIELD, role) => {
                has_root_role |= role == b"root";
                rights.extend_from_slice(roles.get(role).map_or(role, Vec::as_slice));
            }
            _ => {}
        }
    }
    Some(User { password_hashes, has_root_role, rights: Digest::of(&rights) })
}

/// Returns the number and the content of a protobuf field. A user has only fields with a length,
/// and two bytes are enough for that.
fn take_field<'a>(message: &mut &'a [u8]) -> Option<(u8, &'a [u8])> {
    const HAS_LENGTH: u8 = 2;
    let (tag, rest) = message.split_first().filter(|(tag, _)| **tag & 7 == HAS_LENGTH)?;
    let (length, rest) = match rest {
        [length @ ..0x80, rest @ ..] => (usize::from(*length), rest),
        [low, high @ ..0x80, rest @ ..] => {
            (usize::from(low & 0x7f) | usize::from(*high) << 7, rest)
        }
        _ => return None,
    };

    let (content, rest) = rest.split_at_checked(length)?;
    *message = rest;
    Some((tag >> 3, content))
}
