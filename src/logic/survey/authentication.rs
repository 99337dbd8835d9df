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
    pub has_password: bool,
    pub has_root_role: bool,
    /// Changes with the password, the roles, and the permissions of those roles.
    pub fingerprint: Digest,
}

impl Authentication {
    /// The buckets are defined in etcd's `server/storage/schema/bucket.go`.
    pub(crate) fn read(database: &Database<'_>) -> Option<Self> {
        let state = database.read_bucket("auth")?;
        // The key is missing until authentication is first turned on.
        let is_on = state.get(b"authEnabled".as_slice()).is_some_and(|value| *value == [1]);
        Some(Self { is_on, users: read_users(database) })
    }

    /// Whether any client can have a token. True if the users are unknown.
    pub fn may_use_passwords(&self) -> bool {
        let users = self.users.as_ref();
        self.is_on && users.is_none_or(|users| users.values().any(|user| user.has_password))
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
    let (mut has_password, mut has_root_role) = (false, false);
    let mut rights = message.to_vec();

    let mut rest = message;
    while !rest.is_empty() {
        match take_field(&mut rest)? {
            (PASSWORD_FIELD, hash) => has_password = !hash.is_empty(),
            (ROLE_FIELD, role) => {
                has_root_role |= role == b"root";
                rights.extend(roles.get(role).into_iter().flatten());
            }
            _ => {}
        }
    }
    Some(User { has_password, has_root_role, fingerprint: Digest::of(&rights) })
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
