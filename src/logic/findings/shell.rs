//! Reads what a command has printed in the user's shell. Some mistakes leave no other trace, such
//! as the errors of apt and etcdctl.
//!
//! The same words mean something else in etcd's log, so these rules come before the catalog's
//! patterns. A finding contains nothing that was typed.

use std::net::SocketAddr;

use super::{Diagnosis, Key, Tag, Values, found, scan_terminal, values};
use crate::cluster::MemberPlan;

/// How apt, coreutils and systemctl refuse a user without root.
const REFUSALS: [&str; 4] = [
    "Permission denied",
    "Operation not permitted",
    "Access denied",
    "Interactive authentication required",
];
/// The programs of a setup whose refusal sudo overcomes. systemctl does not name itself.
const REFUSING_PROGRAMS: [&str; 11] = [
    "cat:",
    "chgrp:",
    "chmod:",
    "chown:",
    "cp:",
    "install:",
    "mkdir:",
    "mv:",
    "rm:",
    "sed:",
    "Failed to ",
];
/// How gRPC reports that etcd has hung up on a client without TLS.
const HANG_UPS: [&str; 3] = ["connection closed", "server preface", "transport is closing"];
/// Debian 12's etcdctl gives no reason.
const NO_REASON: &str = r#"in TransientFailure""#;
/// etcdctl's endpoint if neither a flag nor the profile sets one.
const DEFAULT_ENDPOINT: &str = "127.0.0.1:2379";

/// Where a command has run.
#[derive(Clone, Debug)]
pub struct ShellContext<'a> {
    pub node: &'a MemberPlan,
    pub members: Vec<&'a MemberPlan>,
    pub is_root: bool,
    /// The node's files have the lab's names, and its member listens only on the planned address.
    pub is_lab: bool,
    /// The first thing that the checklist has found missing, of those that explain an error.
    pub lacks: Option<Prerequisite>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Prerequisite {
    PackageLists,
    Configuration,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ShellMistake {
    pub diagnosis: Diagnosis,
    /// `None` if the checklist's own command is the way on.
    pub correction: Option<Correction>,
}

/// What to type instead.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Correction {
    Install,
    /// Fetch the package lists first, although apt has some.
    UpdateAndInstall,
    SetAddress,
    ListMembers,
}

impl ShellContext<'_> {
    /// The first mistake in `lines`, or else a symptom.
    pub fn find_mistake(&self, lines: &[&str]) -> Option<ShellMistake> {
        let own = lines.iter().find_map(|line| {
            self.apt_mistake(line)
                .or_else(|| self.etcdctl_argument_mistake(line))
                .or_else(|| self.etcdctl_connection_mistake(line))
                .or_else(|| self.other_mistake(line))
        });

        own.or_else(|| {
            let known = scan_terminal(&self.node.name, lines);
            let diagnosis = known.into_iter().min_by_key(|found| found.has_tag(Tag::Symptom))?;
            Some(ShellMistake { diagnosis, correction: None })
        })
    }

    /// Whether `lines` contain this cluster's `member list`, as a table or as plain lines.
    pub fn lists_all_members(&self, lines: &[&str]) -> bool {
        self.members.iter().all(|member| {
            let id = member.id.to_string();
            let url = member.address.peer_url();
            let cells = [id.as_str(), " started", url.as_str()];
            lines.iter().any(|line| cells.iter().all(|cell| line.contains(cell)))
        })
    }

    fn apt_mistake(&self, line: &str) -> Option<ShellMistake> {
        let error = line.strip_prefix("E: ").or_else(|| line.strip_prefix("Error: "))?.trim_end();
        let is_right_name =
            self.is_lab && (error.ends_with(" etcd-server") || error.ends_with(" etcd-client"));
        let lacks_lists = self.lacks == Some(Prerequisite::PackageLists);
        // apt knows the name if a package in another list mentions it.
        let is_only_mentioned =
            error.starts_with("Package 'etcd-") && error.ends_with("has no installation candidate");
        let is_gone = error.contains(" 404 ") || error.contains("File not found");

        let mistake = if error.contains("lock file") && error.contains("Permission denied") {
            self.mistake(Key::NEEDS_ROOT_APT, values!())
        } else if error.starts_with("Failed to fetch") && error.contains(".deb ") && is_gone {
            let mistake = self.mistake(Key::PACKAGE_LISTS_STALE, values!());
            return Some(mistake.corrected_by(Correction::UpdateAndInstall));
        } else if (error.starts_with("Unable to locate package") && (lacks_lists || is_right_name))
            || (is_only_mentioned && lacks_lists)
        {
            self.mistake(Key::PACKAGE_LISTS, values!())
        } else if error == "Unable to locate package etcd"
            || error == "Package 'etcd' has no installation candidate"
        {
            self.mistake(Key::PACKAGE_SPLIT, values!())
        } else {
            return None;
        };
        Some(mistake.corrected_by(Correction::Install))
    }

    fn etcdctl_argument_mistake(&self, line: &str) -> Option<ShellMistake> {
        let error = line.strip_prefix("Error: ")?.trim();
        if let Some(flag) = error.strip_prefix("unknown flag: --")
            && ["ca-file", "cert-file", "key-file"].contains(&flag)
        {
            let mistake = self.mistake(Key::ETCDCTL_OLD_FLAGS, values!(flag = flag));
            return Some(mistake.corrected_by(Correction::ListMembers));
        }

        let (path, reason) = error.strip_prefix("open ")?.split_once(": ")?;
        let file = path.rsplit('/').next()?;
        let mistake = match (reason, file) {
            ("permission denied", _) if file.contains("key") => {
                self.mistake(Key::NEEDS_ROOT_ETCDCTL, values!())
            }
            ("permission denied", _) => return Some(self.mistake(Key::NEEDS_ROOT, values!())),
            ("no such file or directory", "etcd.pem" | "etcd-key.pem") if self.is_lab => {
                let values = values!(file = file, expected = file.replace("etcd", "kubernetes"));
                self.mistake(Key::ETCDCTL_FILE_MISSING_RENAMED, values)
            }
            ("no such file or directory", _) => self.mistake(Key::ETCDCTL_FILE_MISSING, values!()),
            _ => return None,
        };
        Some(mistake.corrected_by(Correction::ListMembers))
    }

    /// Reads the warning that etcdctl 3.4 and later print before they give up.
    fn etcdctl_connection_mistake(&self, line: &str) -> Option<ShellMistake> {
        if !self.is_lab || !line.contains("DeadlineExceeded") {
            return None;
        }
        let (target, _) = line.split_once(r#""target":""#)?.1.split_once('"')?;
        let endpoint = target.rsplit('/').next()?;
        if let Some(mistake) = self.endpoint_mistake(endpoint) {
            return Some(mistake.corrected_by(Correction::ListMembers));
        }

        let has_hung_up = HANG_UPS.iter().any(|text| line.contains(text));
        let lacks_certificates = if endpoint == DEFAULT_ENDPOINT {
            has_hung_up || line.contains(NO_REASON)
        } else {
            has_hung_up && !self.is_root
        };
        let mistake = self.mistake(Key::ETCDCTL_NO_CERTIFICATES, values!());
        lacks_certificates.then(|| mistake.corrected_by(Correction::ListMembers))
    }

    /// What is wrong with an `endpoint` that has not answered.
    fn endpoint_mistake(&self, endpoint: &str) -> Option<ShellMistake> {
        let is_member = self.members.iter().any(|member| member.address.client() == endpoint);
        let key = match endpoint.parse::<SocketAddr>() {
            Ok(socket) if !is_member && !socket.ip().is_loopback() => Key::ENDPOINT_NOT_A_MEMBER,
            Err(_) if !endpoint.contains(':') => Key::ENDPOINT_NOT_A_MEMBER_NO_PORT,
            Err(_) if endpoint.starts_with(char::is_alphabetic) => Key::ENDPOINT_NOT_A_MEMBER_NAME,
            _ => return None,
        };
        Some(self.mistake(key, values!(address = self.node.address.client())))
    }

    fn other_mistake(&self, line: &str) -> Option<ShellMistake> {
        // The second wording is that of Ubuntu's command-not-found.
        if line.contains("facter: command not found") || line.contains("'facter' not found") {
            let values = values!(address = self.node.address);
            return Some(
                self.mistake(Key::FACTER_MISSING, values).corrected_by(Correction::SetAddress),
            );
        }

        if line.starts_with("Job for etcd.service failed")
            && self.lacks == Some(Prerequisite::Configuration)
        {
            return Some(self.mistake(Key::STARTED_TOO_EARLY, values!()));
        }

        if self.is_root || !REFUSALS.iter().any(|refusal| line.contains(refusal)) {
            None
        } else if line.trim_start_matches('-').starts_with("bash: /etc/") {
            Some(self.mistake(Key::NEEDS_ROOT_REDIRECTION, values!()))
        } else if REFUSING_PROGRAMS.iter().any(|program| line.starts_with(program)) {
            Some(self.mistake(Key::NEEDS_ROOT, values!()))
        } else {
            None
        }
    }

    fn mistake<V>(&self, key: Key<V>, values: Values<V>) -> ShellMistake {
        ShellMistake { diagnosis: found(key, Some(&self.node.name), values), correction: None }
    }
}

impl ShellMistake {
    fn corrected_by(self, correction: Correction) -> Self {
        Self { correction: Some(correction), ..self }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn member() -> MemberPlan {
        MemberPlan {
            name: "n1".parse().unwrap(),
            address: "198.18.30.32".parse().unwrap(),
            id: "d0fa8ceae1b7a61".parse().unwrap(),
        }
    }

    fn student(node: &MemberPlan) -> ShellContext<'_> {
        let members = vec![node];
        ShellContext { node, members, is_root: false, is_lab: true, lacks: None }
    }

    fn key(shell: &ShellContext<'_>, line: &str) -> Option<String> {
        shell.find_mistake(&[line]).map(|mistake| mistake.diagnosis.key)
    }

    fn warning(endpoint: &str, error: &str) -> String {
        format!(
            r#"{{"target":"etcd-endpoints://0xc0/{endpoint}","error":"code = DeadlineExceeded desc = {error}"}}"#
        )
    }

    #[test]
    fn an_error_is_blamed_on_the_command_that_printed_it() {
        let node = member();
        for (line, expected) in [
            ("E: Could not open lock file /a - open (13: Permission denied)", "needs-root/apt"),
            ("Error: Unable to locate package etcd", "package-split"),
            ("E: Unable to locate package etcd-sever", "package-unknown"),
            ("E: Failed to fetch http://a/b.deb  404  Not Found", "package-lists/stale"),
            ("E: Failed to fetch http://a/b.deb  Connection failed", "no-route-to-mirror"),
            ("Command 'facter' not found, but can be installed with:", "facter-missing"),
            ("mkdir: cannot create directory '/etc/etcd': Permission denied", "needs-root"),
            ("-bash: /etc/default/etcd: Permission denied", "needs-root/redirection"),
            ("Error: unknown flag: --ca-file", "etcdctl-old-flags"),
            ("flag provided but not defined: -insecure-transport", "etcdctl-other-api"),
            ("Error: open /a/etcd.pem: no such file or directory", "etcdctl-file-missing/renamed"),
            ("etcd[7]: open /a/etcd.pem: no such file or directory", "file-missing"),
            ("Error: open /a/kubernetes-key.pem: permission denied", "needs-root/etcdctl"),
            ("etcd[7]: open /a/kubernetes-key.pem: permission denied", "key-not-readable"),
        ] {
            assert_eq!(key(&student(&node), line).as_deref(), Some(expected), "{line}");
        }

        let root = ShellContext {
            is_root: true,
            lacks: Some(Prerequisite::PackageLists),
            ..student(&node)
        };
        assert_eq!(key(&root, "rm: cannot remove 'a': Operation not permitted"), None);
        assert_eq!(key(&root, "E: Unable to locate package etcd").unwrap(), "package-lists");

        let mentioned = "E: Package 'etcd-client' has no installation candidate";
        assert_eq!(key(&root, mentioned).unwrap(), "package-lists");
        assert_eq!(key(&student(&node), mentioned).unwrap(), "no-candidate");
    }

    #[test]
    fn a_member_that_does_not_answer_is_no_wrong_endpoint() {
        let node = member();
        for (endpoint, error, expected) in [
            ("198.18.30.99:2379", "context deadline exceeded", "endpoint-not-a-member"),
            ("198.18.30.32:2379", "context deadline exceeded", "deadline"),
            ("127.0.0.1:2379", "context deadline exceeded", "deadline"),
            ("127.0.0.1:2379", "connection closed", "etcdctl-no-certificates"),
        ] {
            assert_eq!(key(&student(&node), &warning(endpoint, error)).unwrap(), expected);
        }
    }

    #[test]
    fn only_this_clusters_member_list_counts() {
        let node = member();
        let row = "|  d0fa8ceae1b7a61 | started | n1 | https://198.18.30.32:2380 |";
        assert!(student(&node).lists_all_members(&[row]));
        for other in [row.replace("d0f", "aaa"), row.replace("started", "unstarted")] {
            assert!(!student(&node).lists_all_members(&[other.as_str()]), "{other}");
        }
    }

    #[test]
    fn promise_6_findings_contain_no_typed_input() {
        let node = member();
        for line in [
            "E: Unable to locate package s3cret",
            "Error: unknown flag: --s3cret",
            "open /tmp/s3cret: no such file or directory",
            "Error: open /s3cret/etcd.pem: no such file or directory",
            "Error: open /tmp/s3cret: no such file or directory",
            "cp: cannot open 's3cret': Permission denied",
        ] {
            let found = student(&node).find_mistake(&[line]).unwrap();
            assert!(!format!("{found:?}").contains("s3cret"), "{found:?}");
        }
    }
}
