//! The questions of each change, and the edit that their answers lead to.

use std::{num::NonZeroU32, path::Path};

use itertools::Itertools;
use jiff::SignedDuration;

use super::firewall::{self, Port};
use crate::{
    app::edits::{ClusterFile, EditJob},
    base::units::TimeStyle,
    cluster::{
        EtcdVersion, MemberName,
        backup::DEFAULT_DIR,
        etcd,
        file::edit::{Edit, written_source},
    },
    event::words::capitalize,
    logic::{spec::Spec, steps::Request},
    ui::screen::{
        Context,
        edits::{EditKind, selector, unlisted_members},
        input::questions::Questions,
    },
};

/// The longest validity of renewed certificates: ten years, like a CA that quorate creates.
const MAX_DAYS: u32 = 3650;

pub(super) struct Proposal {
    /// The jobs, in the order in which they run. Each new member has a job, which also issues its
    /// certificate.
    pub(super) jobs: Vec<EditJob>,
    pub(super) request: Request,
    /// The warnings that only the edited file has.
    pub(super) warnings: Vec<String>,
}

pub(super) fn questions(kind: EditKind, cx: &Context, file: &ClusterFile) -> Questions {
    match kind {
        EditKind::AddMember => add_member_questions(file),
        EditKind::RemoveMember => Questions::new([("Type its name", "")]),
        EditKind::Upgrade => upgrade_questions(cx, file),
        EditKind::Setting => Questions::new([("Setting", ""), ("Value", "")]),
        EditKind::Renew => {
            // The suggestion must not shorten the certificates' life.
            let days = cx.certificate_expiry().map_or(0, |(_, days_left)| days_left + 1).max(365);
            Questions::new([("Days valid", days.to_string().as_str())])
        }
        // Two fields, instead of one that is filled with the current addresses: the first character
        // typed replaces a field's text, which would drop them all.
        EditKind::Clients(_) | EditKind::Monitoring => {
            Questions::new([("Add", ""), ("Remove", "")]).alternatives()
        }
        EditKind::Schedule => {
            let policy = file.spec.etcd.backup.clone().unwrap_or_default();
            let keep = policy.keep.to_string();
            Questions::new([("Schedule", policy.schedule.as_str()), ("Keep", keep.as_str())])
        }
    }
}

fn add_member_questions(file: &ClusterFile) -> Questions {
    let members = &file.spec.cluster.members;
    let name = members.last().and_then(|last| next_name(last.name.as_str(), file));
    let name = name.unwrap_or_default();

    let mut fields = vec![("Name", name.as_str()), ("Address", "")];
    if members.iter().any(|member| member.ssh_host.is_some()) {
        fields.push(("SSH host", ""));
    }
    Questions::new(fields)
}

fn upgrade_questions(cx: &Context, file: &ClusterFile) -> Questions {
    let next = cx.version().and_then(EtcdVersion::next_release).map(|next| next.to_string());
    let next = next.unwrap_or_default();

    let mut source = written_source(&file.text).unwrap_or_default();
    // A folder that is named after the running release does not have the next one.
    if let Some(running) = cx.version().map(|running| running.to_string())
        && source.contains(&running)
    {
        source = if next.is_empty() { String::new() } else { source.replace(&running, &next) };
    }
    Questions::new([("Version", next.as_str()), ("Release from", source.as_str())])
}

/// What the user needs to know to answer.
pub(super) fn help(kind: EditKind, cx: &Context, file: &ClusterFile) -> String {
    match kind {
        EditKind::AddMember => {
            "The machine needs the same SSH login as the others. If it has no certificate, quorate \
             issues one with the CA's key. To add several members, separate their addresses with commas."
                .to_owned()
        }
        EditKind::RemoveMember => {
            let listed = file.spec.cluster.members.iter().map(|member| member.name.to_string());
            let unlisted = unlisted_names(cx, file).map(|name| name + " (not in the file)");
            format!("The members are {}.", unlisted.chain(listed).join(", "))
        }
        EditKind::Upgrade => format!(
            "{}The release comes from a folder on this computer or a mirror's URL; without either, \
             from etcd's release page.",
            cx.version().map(|version| format!("The cluster runs {version}. ")).unwrap_or_default()
        ),
        EditKind::Setting => setting_help(file),
        EditKind::Renew => format!(
            "{}The new ones keep all names. The old files are renamed, with the date added.",
            cx.certificate_expiry()
                .map(|(day, _)| format!("The current ones expire {day}. "))
                .unwrap_or_default()
        ),
        EditKind::Clients(application) => firewall::clients_help(application, cx, file),
        EditKind::Monitoring => firewall::monitoring_help(cx, file),
        EditKind::Schedule => format!(
            "Such as hourly, daily or 03:30; an empty schedule ends the backups. Each node keeps its \
             newest ones in {}.",
            file.spec.etcd.backup.as_ref().map_or(DEFAULT_DIR, |policy| &policy.dir)
        ),
    }
}

fn setting_help(file: &ClusterFile) -> String {
    let help = "Any flag of etcd, such as snapshot-count. An empty value restores etcd's default.";
    let settings = &file.spec.etcd.settings;
    if settings.is_empty() {
        return help.to_owned();
    }

    let list = settings.iter().map(|(flag, value)| format!("{flag} = {value}")).join(", ");
    format!("{help} The file has {list}.")
}

/// Turns the answers into an edit of the cluster file. The error is a sentence.
pub(super) fn propose(
    kind: EditKind,
    questions: &Questions,
    cx: &Context,
    file: &ClusterFile,
) -> Result<Proposal, String> {
    let [first, second, third] = [0, 1, 2].map(|index| questions.answer(index));
    let mut request = Request::default();

    let edit = match kind {
        EditKind::AddMember => return add_members([first, second, third], file),
        EditKind::RemoveMember => {
            check_removal(first, cx, file)?;
            request.consents.remove.push(first.to_owned());
            Edit::RemoveMember(first)
        }
        EditKind::Upgrade => {
            etcd::release(first).map_err(|error| sentence(&error))?;
            Edit::Release { version: first, source: second }
        }
        EditKind::Setting if first.is_empty() => return Err("Type the setting's name.".to_owned()),
        EditKind::Setting => Edit::Setting { flag: first, value: second },
        EditKind::Clients(_) | EditKind::Monitoring => {
            let port = if kind == EditKind::Monitoring { Port::Metrics } else { Port::Client };
            return rewrite(file, firewall::edit(port, [first, second], cx, file)?, request);
        }
        EditKind::Schedule if first.is_empty() && file.spec.etcd.backup.is_none() => {
            return Err("Type a schedule, such as daily.".to_owned());
        }
        EditKind::Schedule if !first.is_empty() && second.parse::<NonZeroU32>().is_err() => {
            return Err("Type how many backups to keep: 1 or more.".to_owned());
        }
        EditKind::Schedule => Edit::Backup { schedule: first, keep: second },
        EditKind::Renew => return renew(first),
    };

    let after = edit.apply(&file.text).map_err(|error| sentence(&error.problem))?;
    if kind == EditKind::Setting && second.is_empty() && after == file.text {
        return Err(format!("Type a value: the file does not set {first}, so it has its default."));
    }
    rewrite(file, after, request)
}

fn renew(days: &str) -> Result<Proposal, String> {
    let days = days.parse().ok().filter(|days| (1..=MAX_DAYS).contains(days));
    let days = days.ok_or(format!("Type a number of days from 1 to {MAX_DAYS}."))?;
    let jobs = vec![EditJob::Renew { days }];
    Ok(Proposal { jobs, request: Request::default(), warnings: Vec::new() })
}

fn rewrite(file: &ClusterFile, after: String, request: Request) -> Result<Proposal, String> {
    let warnings = new_warnings(&file.text, &after)?;
    let jobs = vec![EditJob::Write { before: file.text.clone(), after, new_member: None }];
    Ok(Proposal { jobs, request, warnings })
}

/// Each answer is a list. Members without a name continue the numbering of the one before.
fn add_members(answers: [&str; 3], file: &ClusterFile) -> Result<Proposal, String> {
    let [names, addresses, ssh_hosts] = answers
        .map(|answer| answer.split([',', ' ']).filter(|word| !word.is_empty()).collect::<Vec<_>>());

    let mut text = file.text.clone();
    let mut name = String::new();
    let mut jobs = Vec::new();
    for index in 0..names.len().max(addresses.len()).max(ssh_hosts.len()).max(1) {
        let given = names.get(index).map(|name| (*name).to_owned());
        name = given.or_else(|| next_name(&name, file)).unwrap_or_default();
        let [address, ssh_host] =
            [&addresses, &ssh_hosts].map(|list| list.get(index).copied().unwrap_or_default());

        let edit = Edit::AddMember { name: &name, address, ssh_host };
        let after = edit.apply(&text).map_err(|error| sentence(&error.problem))?;
        let before = std::mem::replace(&mut text, after.clone());
        jobs.push(EditJob::Write { before, after, new_member: name.parse().ok() });
    }
    Ok(Proposal { jobs, request: Request::default(), warnings: new_warnings(&file.text, &text)? })
}

/// Describes the result of a certificate renewal, which has no diff to show. `None` for all other
/// edits.
pub(super) fn outcome(proposal: &Proposal, cx: &Context) -> Option<String> {
    let [EditJob::Renew { days }] = proposal.jobs.as_slice() else { return None };
    let end = cx.timestamp().checked_add(SignedDuration::from_hours(i64::from(*days) * 24)).ok()?;
    let day = cx.local_time(end, TimeStyle::DayAndYear);
    Some(format!("The new certificates expire {day}. No member restarts."))
}

fn new_warnings(before: &str, after: &str) -> Result<Vec<String>, String> {
    let old = warnings(before)?;
    let new = warnings(after)?;
    Ok(new.iter().filter(|warning| !old.contains(warning)).map(|w| sentence(w)).collect())
}

/// Parses a cluster file, and returns its warnings. No path is opened, so any base directory will
/// do.
fn warnings(text: &str) -> Result<Vec<String>, String> {
    let dir = Path::new("/");
    let spec = Spec::parse(text, dir, Some(dir));
    spec.map(|spec| spec.warnings()).map_err(|error| sentence(&error.problem))
}

pub(super) fn sentence(clause: &dyn ToString) -> String {
    let text = capitalize(&clause.to_string());
    if text.ends_with('?') { text } else { text + "." }
}

fn check_removal(name: &str, cx: &Context, file: &ClusterFile) -> Result<(), String> {
    let members = &file.spec.cluster.members;
    let is_listed = members.iter().any(|member| member.name.as_str() == name);
    match name {
        "" => Err("Type the name of the member to remove.".to_owned()),
        _ if is_listed && members.len() == 1 => {
            let reset = format!("quorate reset {}", cx.cluster_arg());
            Err(format!("The last member cannot be removed. `{reset}` ends the cluster."))
        }
        _ if is_listed || unlisted_names(cx, file).any(|unlisted| unlisted == name) => Ok(()),
        _ => Err(format!("The cluster has no member {name}.")),
    }
}

/// The members that are missing from the file, which may have been edited since the run.
fn unlisted_names(cx: &Context, file: &ClusterFile) -> impl Iterator<Item = String> {
    let nodes = cx.run.nodes.iter().filter(|node| !node.is_outside());
    let nodes = nodes.map(|node| node.plan.name.to_string());
    let mut names: Vec<_> = unlisted_members(cx).iter().map(selector).chain(nodes).collect();
    names
        .retain(|name| file.spec.cluster.members.iter().all(|member| member.name.as_str() != name));
    names.into_iter()
}

/// Continues the numbering of `last`, with its leading zeros.
fn next_name(last: &str, file: &ClusterFile) -> Option<String> {
    let prefix = last.trim_end_matches(|c: char| c.is_ascii_digit());
    let digits = last.get(prefix.len()..)?;
    let number = digits.parse::<u32>().ok()?;
    let width = digits.len();
    let mut names =
        (number.checked_add(1)?..=u32::MAX).map(|number| format!("{prefix}{number:0width$}"));
    names.find(|name| {
        name.parse::<MemberName>().ok().and_then(|n| file.spec.cluster.member(&n)).is_none()
    })
}
