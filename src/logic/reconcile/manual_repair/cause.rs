//! Why someone else's member cannot run. The cause comes from the diagnosis that a managed member
//! gets, and the commands have the member's own unit, user and files.

use super::commands;
use crate::{
    cluster::{MemberId, MemberName},
    logic::{
        diagnose::{
            evidence::{Evidence, UnitState},
            unit,
        },
        findings::{Diagnosis, Finding, FindingId, Key, found, placeholder, values},
        script::quote,
        survey::{Facts, service::Service},
    },
};

/// The causes that an edit of etcd's settings corrects.
const IN_SETTINGS: [FindingId; 14] = [
    FindingId::AddressNotHere,
    FindingId::AdvertisedUrlDiffers,
    FindingId::DuplicateUrl,
    FindingId::ExistingButFresh,
    FindingId::FlagAndVariable,
    FindingId::ForeignAddress,
    FindingId::KeyMismatch,
    FindingId::ListenUrlNotAnIp,
    FindingId::NameNotInCluster,
    FindingId::NameQuoted,
    FindingId::PeerUrlWithoutPort,
    FindingId::RejectedSetting,
    FindingId::TemplateNotFilled,
    FindingId::WrongSetting,
];

pub(super) struct Cause<'a> {
    node: &'a str,
    service: &'a Service,
    pub(super) diagnosis: Diagnosis,
}

/// What the owner has to do about a cause.
enum Work {
    /// These commands are enough.
    Run { purpose: &'static str, commands: String },
    /// Only the owner can decide; this command shows or opens what is wrong.
    Correct { purpose: &'static str, command: String },
}

/// Why a running member is not part of the quorum, if its log has a known cause.
pub(super) fn left_out(node: &str, facts: &Facts, service: &Service) -> Option<Diagnosis> {
    let evidence = Evidence::parse_service(service.evidence.as_ref()?);
    // A member that only this computer cannot ask may serve, and have old errors in its log.
    let has_no_quorum = match facts.running() {
        Some(_) => facts.answers_without_quorum(),
        None => facts.process.is_some() && evidence.state() == UnitState::Starting,
    };
    let log: Vec<_> = evidence.log.iter().map(String::as_str).collect();
    let cause = unit::cause_in_log(&member_name(node)?, &log).filter(|_| has_no_quorum)?.finding();
    let values = values!(
        nodes = node,
        fault = as_prose(cause.headline.trim_end_matches('.')),
        reason = as_prose(&cause.cause),
        unit = quote(&service.unit),
        command = commands::apply_edit(service)
    );
    Some(found(Key::REPAIR_FIRST_LEFT_OUT, None, values).with_evidence(cause.evidence))
}

/// An import knows its first machine only by its host, which may be no valid member name.
fn member_name(node: &str) -> Option<MemberName> {
    node.parse().or_else(|_| "this-machine".parse()).ok()
}

/// A backtick would seem to begin a command.
fn as_prose(text: &str) -> String {
    text.replace('`', "'")
}

impl<'a> Cause<'a> {
    pub(super) fn find(node: &'a str, service: &'a Service) -> Option<Self> {
        let evidence = Evidence::parse_service(service.evidence.as_ref()?);
        let name = member_name(node)?;
        let diagnosis =
            unit::own_cause(&name, &evidence, &format!(" && {}", commands::start(service)))?;
        Some(Self { node, service, diagnosis })
    }

    /// Whether etcd has a process, which cannot work.
    pub(super) fn blocks_process(&self) -> bool {
        self.is(FindingId::ProcessSuspended) || self.is(FindingId::DatabaseLocked)
    }

    /// `replaceable` is the member's ID, if the others have a quorum, and so all the data.
    pub(super) fn repair(&self, replaceable: Option<MemberId>) -> Diagnosis {
        let Finding { headline, cause, .. } = self.diagnosis.finding();
        let [headline, reason] = [headline.trim_end_matches('.'), &cause].map(as_prose);
        let nodes = self.node;

        match self.work(replaceable) {
            Work::Run { purpose, commands } => {
                let values = values!(
                    nodes = nodes,
                    fault = headline,
                    reason = reason,
                    subject = purpose,
                    command = commands
                );
                found(Key::REPAIR_FIRST_DIAGNOSED, None, values)
            }
            Work::Correct { purpose, command } => {
                let start = commands::start(self.service);
                let values = values!(
                    nodes = nodes,
                    fault = headline,
                    reason = reason,
                    subject = purpose,
                    commands = command,
                    command = start
                );
                found(Key::REPAIR_FIRST_TO_CORRECT, None, values)
            }
        }
    }

    fn is(&self, id: FindingId) -> bool {
        self.diagnosis.id() == id
    }

    fn work(&self, replaceable: Option<MemberId>) -> Work {
        self.repairing_commands(replaceable).unwrap_or_else(|| self.place_to_correct())
    }

    fn repairing_commands(&self, replaceable: Option<MemberId>) -> Option<Work> {
        let Self { service, diagnosis, .. } = self;
        let (unit, start) = (quote(&service.unit), commands::start(service));
        let (purpose, commands) = match FindingId::parse(diagnosis.id())? {
            FindingId::DamagedData | FindingId::MemberForgotItsLog | FindingId::MemberWasWiped => (
                "rename its data, so that it can join again",
                commands::move_aside(service, replaceable?),
            ),
            FindingId::ProcessSuspended => (
                "let etcd continue",
                format!("systemctl thaw {unit}; systemctl kill --signal CONT {unit}"),
            ),
            FindingId::DatabaseLocked => (
                "end that process, if nobody needs it",
                format!("kill {}", quote(diagnosis.value(placeholder::pid)?)),
            ),
            // Opening a folder to etcd's group could expose other programs' keys.
            FindingId::PathDenied => {
                let path =
                    diagnosis.value(placeholder::path).filter(|path| self.is_tls_file(path))?;
                let (path, user) = (quote(path), quote(&service.user));
                let commands =
                    format!("chgrp \"$(id -g {user})\" {path} && chmod g+r {path} && {start}");
                ("let etcd's user read that file, and start etcd", commands)
            }
            FindingId::DataDirNotOurs if service.data.is_some() => {
                let (dir, user) = (quote(&service.data_dir), quote(&service.user));
                let commands = format!("chown {user} {dir} && chmod u+rwx {dir} && {start}");
                ("let etcd's user into its data directory, and start etcd", commands)
            }
            FindingId::FileImmutable | FindingId::MountForbids => {
                let [step] = <[_; 1]>::try_from(diagnosis.manual_steps()).ok()?;
                ("make that path usable, and start etcd", step.commands)
            }
            _ => return None,
        };
        Some(Work::Run { purpose, commands })
    }

    fn place_to_correct(&self) -> Work {
        let Self { service, diagnosis, .. } = self;
        let (unit, dir) = (quote(&service.unit), quote(&service.data_dir));
        let path = diagnosis.value(placeholder::path).or(diagnosis.value(placeholder::file));
        let read_log = ("read etcd's log", format!("journalctl -u {unit} -n 50"));
        let (purpose, command) = match (FindingId::parse(diagnosis.id()), path) {
            (Some(FindingId::PortTaken), _) => {
                ("see which program has the port", "ss -ltnp".to_owned())
            }
            (Some(FindingId::DataDiskFull | FindingId::NoInodes), _) => {
                ("see the disk on which to free space", format!("df -h {dir}"))
            }
            (Some(FindingId::UnitDependency), _) => {
                ("see the units that etcd depends on", format!("systemctl cat {unit}"))
            }
            (Some(FindingId::DataDirNotOurs), _) => {
                ("see who owns the data directory", format!("namei -l {dir}"))
            }
            (Some(FindingId::DamagedData | FindingId::MemberForgotItsLog), _) => read_log,
            (_, Some(path)) => ("see what is at that path", format!("namei -l {}", quote(path))),
            (Some(id), _) if IN_SETTINGS.contains(&id) => {
                ("correct etcd's settings", commands::edit_settings(service))
            }
            _ => read_log,
        };
        Work::Correct { purpose, command }
    }

    fn is_tls_file(&self, path: &str) -> bool {
        let variables = self.service.etcd.settings.keys().filter(|name| name.ends_with("_FILE"));
        variables.filter_map(|name| self.service.file(name)).any(|file| file == path)
    }
}
