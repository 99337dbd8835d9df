//! Whether a connected application's files still fit the cluster file.

use std::{collections::BTreeSet, net::SocketAddr};

use super::{Client, Connection};
use crate::logic::findings::{Diagnosis, Has, Key, Values, found, placeholder, values};

/// What the cluster file requires of a client. An empty set is unknown, and requires nothing.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Requirements {
    /// The `host:port` at which each member serves clients.
    pub hosts: BTreeSet<String>,
    /// The members' own addresses with the client port, at which they listen in any case.
    pub own_hosts: BTreeSet<String>,
    /// Like `hosts`, for the metrics port. Empty if there is none.
    pub metrics_hosts: BTreeSet<String>,
    /// The CAs that have signed the members' certificates, as PEM.
    pub member_cas: BTreeSet<String>,
    /// The CAs whose certificates the members accept from clients, as PEM.
    pub client_cas: BTreeSet<String>,
}

impl Requirements {
    fn rejects_issuer(&self, issuer: &str) -> bool {
        !self.client_cas.is_empty() && !self.client_cas.contains(issuer)
    }

    /// `false` for an older record, which has no addresses.
    fn has_other_hosts_than(&self, connection: &Connection) -> bool {
        let hosts = &connection.way_in.hosts;
        if hosts.is_empty() {
            false
        } else if connection.has_certificate() {
            !self.hosts.is_empty() && *hosts != self.hosts
        } else {
            *hosts != self.metrics_hosts
        }
    }

    /// Only an IP address can be known to be gone: a host name may resolve to any member.
    fn is_host_gone(&self, host: &str) -> bool {
        host.parse::<SocketAddr>().is_ok()
            && !self.hosts.contains(host)
            && !self.own_hosts.contains(host)
    }
}

/// The worst thing that is wrong with a client's files.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Problem {
    /// The client does not trust the members' certificates in the cluster file.
    DistrustsMembers,
    /// The client's certificate is from a CA that the cluster file no longer has.
    ForeignCertificate,
    /// The client trusts the new CA, but its certificate is from the old one, which the members
    /// keep accepting for it.
    Moving,
    /// The client's settings list other members or addresses.
    OldHosts,
}

/// A connected application, compared with the cluster file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ClientStatus {
    pub client: Client,
    pub problem: Option<Problem>,
    /// The old CA that the members have to keep accepting for this client, as PEM.
    pub kept_ca: Option<String>,
    /// When the client's certificate expires, if it has one.
    pub expires_unix: Option<i64>,
    /// No member of the cluster file listens at any address in the client's settings.
    knows_no_member: bool,
    /// The cluster file has an address that the client's settings lack. `connect` tests every address.
    lacks_address: bool,
    /// The members can move in two stages, between which the client learns their addresses.
    can_move_in_stages: bool,
    /// The cluster's argument in a command.
    cluster: String,
}

impl ClientStatus {
    /// `cluster` is the cluster's argument in a command.
    pub fn new(
        connection: &Connection,
        required: &Requirements,
        cluster: &str,
        now_unix: i64,
    ) -> Self {
        let way_in = &connection.way_in;
        let old_issuer = way_in.issuer.as_ref().filter(|issuer| required.rejects_issuer(issuer));
        let is_valid = connection.expires_unix.is_none_or(|end| end > now_unix);
        let kept_ca = if way_in.keeps_issuer && is_valid { old_issuer.cloned() } else { None };
        let distrusts_members =
            !way_in.trusted_cas.is_empty() && !required.member_cas.is_subset(&way_in.trusted_cas);
        let has_old_hosts = required.has_other_hosts_than(connection);

        let problem = if distrusts_members {
            Some(Problem::DistrustsMembers)
        } else if kept_ca.is_some() {
            Some(Problem::Moving)
        } else if old_issuer.is_some() {
            Some(Problem::ForeignCertificate)
        } else if has_old_hosts {
            Some(Problem::OldHosts)
        } else {
            None
        };

        let knows_no_member = has_old_hosts
            && connection.client.kind.keeps_data()
            && way_in.hosts.iter().all(|host| required.is_host_gone(host));
        Self {
            client: connection.client.clone(),
            problem,
            kept_ca,
            expires_unix: connection.expires_unix,
            knows_no_member,
            lacks_address: !way_in.hosts.is_empty() && !required.hosts.is_subset(&way_in.hosts),
            can_move_in_stages: way_in.hosts.len() > 1,
            cluster: cluster.to_owned(),
        }
    }

    #[cfg(test)]
    pub(crate) fn up_to_date(kind: crate::cluster::application::Application) -> Self {
        Self {
            client: Client { kind, name: None },
            problem: None,
            kept_ca: None,
            expires_unix: Some(i64::MAX),
            knows_no_member: false,
            lacks_address: false,
            can_move_in_stages: true,
            cluster: "prod".to_owned(),
        }
    }

    /// The command that brings the client's files up to date.
    pub fn command(&self) -> String {
        self.client.command(&self.cluster)
    }

    /// Whether members with the cluster file's CAs cannot talk to the client.
    pub fn needs_new_ca(&self) -> bool {
        matches!(self.problem, Some(Problem::DistrustsMembers | Problem::ForeignCertificate))
    }

    /// See [`Problem::Moving`].
    pub fn is_moving(&self) -> bool {
        self.problem == Some(Problem::Moving)
    }

    /// The state in a few words. `has_file_cas`: the members use the CAs of the cluster file.
    pub fn label(&self, has_file_cas: bool) -> &'static str {
        match self.problem {
            None => "up to date",
            Some(_) if has_file_cas && self.needs_new_ca() => "locked out",
            Some(Problem::DistrustsMembers | Problem::ForeignCertificate) => "needs the new CA",
            Some(Problem::Moving) => "needs a new certificate",
            Some(Problem::OldHosts) => "out of date",
        }
    }

    /// The problem with its remedy. `has_file_cas` is as in [`Self::label`].
    pub fn finding(&self, has_file_cas: bool) -> Option<Diagnosis> {
        let key = match self.problem? {
            _ if has_file_cas && self.needs_new_ca() => Key::APPLICATION_LOCKED_OUT,
            _ if self.needs_new_ca() && self.lacks_address => {
                Key::APPLICATION_LOCKED_OUT_TWO_CHANGES
            }
            Problem::DistrustsMembers | Problem::ForeignCertificate => {
                Key::APPLICATION_LOCKED_OUT_LATER
            }
            Problem::Moving if has_file_cas => Key::APPLICATION_OUT_OF_DATE_CERTIFICATE,
            Problem::Moving => Key::APPLICATION_OUT_OF_DATE_CA_PENDING,
            Problem::OldHosts if self.knows_no_member => Key::APPLICATION_OUT_OF_DATE_ALL_HOSTS,
            Problem::OldHosts => Key::APPLICATION_OUT_OF_DATE,
        };
        Some(found(key, None, self.finding_values()).for_cluster(&self.cluster))
    }

    /// The finding for a client that is affected by a plan that changes the members' CAs or
    /// addresses.
    pub fn cost(&self, changes_cas: bool, changes_hosts: bool) -> Option<Diagnosis> {
        let key = match self.problem? {
            _ if changes_cas && self.needs_new_ca() && changes_hosts && self.lacks_address => {
                Key::CLOSES_WAY_IN_TWO_CHANGES
            }
            _ if changes_cas && self.needs_new_ca() => Key::CLOSES_WAY_IN,
            _ if changes_hosts && self.knows_no_member => {
                if self.can_move_in_stages {
                    Key::CLOSES_WAY_IN_ALL_HOSTS
                } else {
                    Key::CLOSES_WAY_IN_ONLY_HOST
                }
            }
            Problem::OldHosts if changes_hosts => Key::CLOSES_WAY_IN_HOSTS,
            _ => return None,
        };
        Some(found(key, None, self.finding_values()).for_cluster(&self.cluster))
    }

    fn finding_values(
        &self,
    ) -> Values<
        impl Has<placeholder::client>
        + Has<placeholder::command>
        + Has<placeholder::reload>
        + Has<placeholder::learn>
        + Has<placeholder::restart>,
    > {
        values!(
            client = self.client,
            command = self.command(),
            reload = self.client.reload_step(),
            learn = self.client.learn_hosts_step(),
            restart = self.client.restart_step()
        )
    }
}

#[cfg(test)]
mod tests {
    use super::{Problem::*, *};
    use crate::{cluster::application::Application, logic::connect::ClientAccess};

    fn set(words: &str) -> BTreeSet<String> {
        words.split_whitespace().map(str::to_owned).collect()
    }

    /// A cluster with the CA `new`, at time 100.
    fn client_status(way_in: ClientAccess, expires_unix: Option<i64>) -> ClientStatus {
        let client = Client { kind: Application::Patroni, name: "db".parse().ok() };
        let connection =
            Connection { client, folder: "pg".into(), install_dir: None, expires_unix, way_in };
        let required = Requirements {
            hosts: set("a:2379"),
            own_hosts: set("10.0.0.1:2379"),
            metrics_hosts: set("a:2381"),
            member_cas: set("new"),
            client_cas: set("new"),
        };
        ClientStatus::new(&connection, &required, "'my dir'", 100)
    }

    fn way_in(hosts: &str, trusted: &str, issuer: &str, keeps_issuer: bool) -> ClientAccess {
        let issuer = set(issuer).pop_first();
        ClientAccess {
            hosts: set(hosts),
            trusted_cas: set(trusted),
            issuer,
            keeps_issuer,
            previous_expires_unix: None,
        }
    }

    #[test]
    fn the_worst_problem_is_named_and_what_is_unknown_is_none() {
        for (way_in, end, problem, kept) in [
            (way_in("a:2379", "new", "new", false), Some(200), None, None),
            (way_in("", "", "", false), Some(200), None, None),
            (way_in("b:2379", "old", "old", false), Some(200), Some(DistrustsMembers), None),
            (way_in("a:2379", "old new", "old", false), Some(200), Some(ForeignCertificate), None),
            (way_in("a:2379", "old new", "old", true), Some(200), Some(Moving), Some("old")),
            (way_in("a:2379", "old new", "old", true), Some(99), Some(ForeignCertificate), None),
            (way_in("a:2379", "old new", "new", true), Some(200), None, None),
            (way_in("a:2379 b:2379", "new", "new", false), Some(200), Some(OldHosts), None),
            (way_in("a:2379", "old new", "old", true), None, Some(Moving), Some("old")),
            (way_in("a:2381", "", "", false), None, None, None),
            (way_in("a:2379", "", "", false), None, Some(OldHosts), None),
        ] {
            let found = client_status(way_in.clone(), end);
            assert_eq!((found.problem, found.kept_ca.as_deref()), (problem, kept), "{way_in:?}");
        }
    }

    #[test]
    fn a_plan_that_takes_every_known_address_away_locks_the_application_out() {
        for (hosts, issuer, remedy) in [
            ("10.0.1.1:2379 10.0.1.2:2379", "new", Some("wait five minutes")),
            ("10.0.1.1:2379 10.0.1.2:2379", "old", Some("wait five minutes")),
            ("10.0.1.1:2379", "new", Some("restart Patroni")),
            ("10.0.0.1:2379 10.0.1.2:2379", "new", None),
            ("a:2379 10.0.1.2:2379", "new", None),
            ("etcd.example:2379", "new", None),
        ] {
            let client_status = client_status(way_in(hosts, "old new", issuer, true), Some(200));
            let cost = client_status.cost(false, true).unwrap().finding();
            assert_eq!(cost.headline.contains("locks out"), remedy.is_some(), "{hosts}: {cost:?}");
            assert!(cost.remedy.contains(remedy.unwrap_or("reload Patroni")), "{hosts}: {cost:?}");
        }
    }

    #[test]
    fn every_problem_has_the_complete_command() {
        for way_in in [
            way_in("a:2379", "old", "old", false),
            way_in("a:2379", "old new", "old", true),
            way_in("b:2379", "new", "new", false),
            way_in("10.0.1.1:2379", "new", "new", false),
            way_in("10.0.1.1:2379 10.0.1.2:2379", "new", "new", false),
        ] {
            let client_status = client_status(way_in, Some(200));
            let all = [
                client_status.finding(true),
                client_status.finding(false),
                client_status.cost(true, true),
            ];
            for finding in all.iter().flatten().map(Diagnosis::finding) {
                assert!(finding.headline.contains("Patroni (db)"), "{finding:?}");
                let command = "`quorate connect patroni 'my dir' --name db`";
                assert!(finding.remedy.contains(command), "{finding:?}");
            }
        }
    }
}
