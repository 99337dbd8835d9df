//! What a restore or recovery changes for clients that log in: authentication, users and tokens.
//!
//! etcd's default token ends with the Raft index of its login, and a member waits for that index
//! (`isValidSimpleToken` in `auth/simple_token.go`). No flag raises the index after a restore.
//! `recover` could keep it by not raising the revision, but then caches would go stale without any
//! error. Authentication is read from the database file, because asking etcd needs a quorum and the
//! role root.

use crate::{
    base::words::list,
    cluster::Etcd,
    logic::{
        findings::{Diagnosis, Key, found, values},
        steps::configure::env_file,
        survey::{
            Facts,
            authentication::{Authentication, User},
        },
    },
};

/// A longer list of users ends with the number of the others.
const MAX_NAMES: usize = 10;

/// etcd's authentication on both sides of a restore. `None` is unknown.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LoginChange {
    pub before: Option<Authentication>,
    pub after: Option<Authentication>,
    /// etcd rejects an old JWT at once, or accepts it. With one of its default tokens, it first
    /// waits for the Raft index of the login, and a restore starts that index again.
    pub uses_jwt: bool,
}

impl LoginChange {
    /// `members` are the nodes with data of the cluster that is replaced.
    pub fn new(members: &[&Facts], after: Option<Authentication>, etcd: &Etcd) -> Self {
        let is_jwt = |value: Option<&str>| value.is_some_and(|value| value.starts_with("jwt"));
        let uses_jwt = is_jwt(etcd.settings.get("auth-token").map(String::as_str))
            && members.iter().all(|facts| is_jwt(env_file::value(facts, "ETCD_AUTH_TOKEN")));
        Self { before: newest(members), after, uses_jwt }
    }

    /// How authentication and the users change.
    pub fn differences(&self) -> Vec<Diagnosis> {
        self.switch().into_iter().chain(self.users()).collect()
    }

    fn switch(&self) -> Option<Diagnosis> {
        let is_on = |side: &Option<Authentication>| side.as_ref().map(|side| side.is_on);
        let before = match is_on(&self.before) {
            Some(true) => "on",
            Some(false) => "off",
            None => "unknown",
        };

        let key = match (is_on(&self.before), is_on(&self.after)) {
            (Some(true), Some(true)) | (Some(false), Some(false)) => return None,
            (_, None) => Key::AUTHENTICATION_CHANGES_UNKNOWN,
            (_, Some(true)) => Key::AUTHENTICATION_CHANGES_ON,
            (Some(true), Some(false)) => Key::AUTHENTICATION_CHANGES,
            (None, Some(false)) => Key::AUTHENTICATION_CHANGES_FROM_UNKNOWN,
        };
        Some(found(key, None, values!(before = before)))
    }

    fn users(&self) -> Option<Diagnosis> {
        let report = |key, users: String| found(key, None, values!(users = users));
        let Some(after) = &self.after.as_ref()?.users else {
            return Some(report(Key::USERS_CHANGE_UNCOMPARED, "unknown".to_owned()));
        };
        let Some(before) = self.before.as_ref().and_then(|before| before.users.as_ref()) else {
            return Some(report(Key::USERS_CHANGE_UNCOMPARED, names(after.keys())?));
        };

        let changed = |differs: fn(&User, &User) -> bool| {
            let users = after
                .iter()
                .filter(|(name, new)| before.get(*name).is_some_and(|old| differs(old, new)));
            names(users.map(|(name, _)| name))
        };
        let groups = [
            ("lost", names(before.keys().filter(|name| !after.contains_key(*name)))),
            ("returning", names(after.keys().filter(|name| !before.contains_key(*name)))),
            ("with earlier permissions", changed(|old, new| old.rights != new.rights)),
            (
                "perhaps with an earlier password",
                changed(|old, new| !old.shares_password_with(new)),
            ),
        ];

        let groups: Vec<_> = groups
            .into_iter()
            .filter_map(|(label, names)| Some(format!("{label}: {}", names?)))
            .collect();
        if groups.is_empty() {
            return None;
        }
        Some(report(Key::USERS_CHANGE, groups.join("; ")))
    }

    /// Who has to log in again. `applications` are the connected ones that need a password for that.
    pub fn restart(&self, applications: &[String], is_recovery: bool) -> Option<Diagnosis> {
        let sides = || self.before.iter().chain(&self.after);
        let keeps_logins = self.uses_jwt && sides().all(|side| side.is_on);
        if keeps_logins || !sides().any(Authentication::may_use_passwords) {
            return None;
        }

        let clients = if applications.is_empty() {
            "Every client".to_owned()
        } else {
            format!("{} and every other client", applications.join(", "))
        };
        let key = if is_recovery { Key::LOG_IN_AGAIN_RECOVERY } else { Key::LOG_IN_AGAIN };
        Some(found(key, None, values!(clients = clients)))
    }
}

/// The authentication in the newest data. Changing a user raises no revision, so members with the
/// same revision can disagree.
fn newest(members: &[&Facts]) -> Option<Authentication> {
    let serves = |facts: &Facts| facts.has_quorum();
    let has_quorum = members.iter().any(|facts| serves(facts));
    let highest = members.iter().map(|facts| facts.revision()).max()?;
    let is_newest =
        |facts: &&&Facts| if has_quorum { serves(facts) } else { facts.revision() == highest };

    let mut states =
        members.iter().filter(is_newest).filter_map(|facts| facts.queries.authentication.found());
    let first = states.next()?.clone();
    states.try_fold(first, Authentication::merge)
}

fn names<'a>(users: impl Iterator<Item = &'a String>) -> Option<String> {
    let mut names: Vec<_> = users.cloned().collect();
    if names.len() > MAX_NAMES {
        let others = names.split_off(MAX_NAMES).len();
        names.push(format!("{others} more"));
    }
    if names.is_empty() { None } else { Some(list(&names)) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{cluster::Digest, logic::survey::Answer};

    /// `users` are `NAME:PASSWORD`, with spaces between them.
    fn state(is_on: bool, users: &str) -> Authentication {
        let users = users.split(' ').filter_map(|user| user.split_once(':'));
        let users = users.map(|(name, password)| {
            let password_hashes = if password.is_empty() {
                Vec::new()
            } else {
                vec![Digest::of(password.as_bytes())]
            };
            (
                name.to_owned(),
                User { password_hashes, has_root_role: false, rights: Digest::of(b"") },
            )
        });
        Authentication { is_on, users: Some(users.collect()) }
    }

    #[test]
    fn every_difference_is_named_and_unknown_stays_unknown() {
        let (on, off) = (|users| Some(state(true, users)), |users| Some(state(false, users)));
        let unread = Some(Authentication { is_on: true, users: None });
        for (before, after, expected) in [
            (off("a:1"), off("a:1"), &[][..]),
            (on("a:"), on("a:"), &[]),
            (on("a:1"), on("a:1"), &["must restart"]),
            (on("a:1"), off(""), &["on → off", "lost: a", "must restart"]),
            (off(""), on("a:"), &["off → on", "returning: a"]),
            (off("a:1 b:1"), off("a:1 b:2"), &["earlier password: b"]),
            // Two members have salted the same password differently.
            (state(false, "a:1").merge(&state(false, "a:2")), off("a:2"), &[]),
            (
                state(true, "a:").merge(&state(true, "b:")),
                off("a:"),
                &["on → off", "afterwards: a", "must restart"],
            ),
            (None, off(""), &["unknown → off"]),
            (None, on("a:1"), &["unknown → on", "afterwards: a", "must restart"]),
            (off(""), None, &["off → unknown"]),
            (on("a:"), unread, &["afterwards: unknown", "must restart"]),
        ] {
            let change = LoginChange { before, after, uses_jwt: false };
            let found = change.differences().into_iter().chain(change.restart(&[], false));
            let says: Vec<_> = found.map(|found| found.finding().headline).collect();
            assert_eq!(says.len(), expected.len(), "{says:?}");
            assert!(says.iter().zip(expected).all(|(says, part)| says.contains(part)), "{says:?}");
        }
    }

    #[test]
    fn only_the_newest_data_shows_the_current_state() {
        let member = |revision, is_on: Option<bool>| {
            let authentication = is_on.map(|is_on| state(is_on, ""));
            let mut facts = Facts::default();
            facts.queries.authentication = Answer::or_unknown(authentication);
            facts.queries.inspection.revision = Some(revision);
            facts
        };
        let older = member(5, Some(false));
        assert_eq!(newest(&[&older, &member(6, Some(true))]), Some(state(true, "")));
        assert_eq!(newest(&[&older, &member(5, Some(true))]), None);
        assert_eq!(newest(&[&older, &member(6, None)]), None);
    }
}
