//! The edit that the answers of a change lead to.

use std::{num::NonZeroU32, path::Path};

use itertools::Itertools;
use jiff::SignedDuration;

use super::{
    fields::{Control, Fields, Mistake},
    firewall::{self, Port},
    members::{self, Found},
};
use crate::{
    app::edits::{ClusterFile, EditJob},
    base::{units::TimeStyle, words::capitalize},
    cluster::{Cluster, etcd, file::edit::Edit, secret_setting::shown},
    logic::{machine_list::Machine, steps::Request},
    pki::Validity,
    ui::screen::{
        cluster::{
            Live,
            edits::{EditKind, selector, unlisted_members},
            live::findings,
        },
        frame::Context,
    },
};

/// The longest validity of renewed certificates: ten years, like a CA that quorate creates.
const MAX_DAYS: u32 = 3650;

pub(super) enum Proposal {
    /// The edit needs the addresses and host names of these machines first.
    LogIn(Vec<Machine>),
    Edit {
        /// In the order in which they run. Each new member has a job, which also issues its
        /// certificate.
        jobs: Vec<EditJob>,
        request: Box<Request>,
        /// The warnings that only the edited file has.
        warnings: Vec<String>,
    },
}

/// What the user needs to know to answer.
pub(super) fn help(kind: EditKind, cx: &Context, live: &Live, file: &ClusterFile) -> String {
    match kind {
        EditKind::AddMember => "As you would give it to ssh. For several, use commas.".to_owned(),
        EditKind::Replace(node) => format!(
            "The successor of {}, as you would give it to ssh. Leave it empty if it has the same address, \
             or is in the cluster file already.",
            cx.run.nodes.get(node).map_or("the member", |node| node.plan.name.as_str())
        ),
        EditKind::RemoveMember => "Its data stays on its machine.".to_owned(),
        EditKind::Upgrade => format!(
            "{}The release comes from a folder on this computer or a mirror's URL; without either, \
             from etcd's release page.",
            cx.version().map_or_default(|version| format!("The cluster runs {version}. "))
        ),
        EditKind::Setting => setting_help(file),
        EditKind::Renew => format!(
            "{}The new ones keep all names, and last as long as their CA unless you type a number. The old files are renamed, with the date added.",
            findings::served_expiry(cx, live)
                .or_else(|| cx.certificate_expiry())
                .map_or_default(|(day, _)| format!("The current ones expire {day}. "))
        ),
        EditKind::Clients(_) => firewall::clients_help(live, file),
        EditKind::Monitoring => firewall::monitoring_help(live, file),
        EditKind::Schedule => format!(
            "Such as hourly, daily or 03:30; an empty schedule ends the backups. Each node keeps its \
             newest ones in {}.",
            file.cluster.backup.dir()
        ),
    }
}

fn setting_help(file: &ClusterFile) -> String {
    let help = "Any flag of etcd, such as snapshot-count. An empty value restores the default.";
    let settings = &file.cluster.etcd.settings;
    if settings.is_empty() {
        return help.to_owned();
    }

    let entry = |(flag, value): (&String, &String)| format!("{flag} = {}", shown(flag, value));
    format!("{help} The file has {}.", settings.iter().map(entry).join(", "))
}

/// Turns the answers into an edit of the cluster file.
pub(super) fn propose(
    fields: &Fields,
    found: &Found,
    cx: &Context,
    live: &Live,
    file: &ClusterFile,
) -> Result<Proposal, Mistake> {
    let mut request = Box::<Request>::default();
    let after = match fields.kind {
        EditKind::AddMember => return members::propose(fields, found, file),
        EditKind::Replace(node) => {
            let old = cx
                .run
                .nodes
                .get(node)
                .ok_or_else(|| Control::Machine.mistake("Wait for the check."))?;
            return members::propose_successor(&old.plan.name, fields, found, file);
        }
        EditKind::Renew => return renew(fields.text(Control::Days)),
        EditKind::RemoveMember => {
            let name = fields.text(Control::Member);
            check_removal(name, cx, file).map_err(|why| Control::Member.mistake(why))?;
            request.consents.remove.push(name.to_owned());
            apply(Edit::RemoveMember(name), &file.text, Control::Member)?
        }
        EditKind::Upgrade => {
            let [version, source] = [Control::Version, Control::Source].map(|id| fields.text(id));
            etcd::release(version).map_err(|error| Control::Version.mistake(sentence(&error)))?;
            apply(Edit::Release { version, source }, &file.text, Control::Source)?
        }
        EditKind::Setting => change_setting(fields, file)?,
        EditKind::Clients(_) => firewall::edit(Port::Client, fields, live, file)?,
        EditKind::Monitoring => firewall::edit(Port::Metrics, fields, live, file)?,
        EditKind::Schedule => change_schedule(fields, file)?,
    };

    // `apply` has already reported a text that does not parse.
    let warnings = new_warnings(&file.text, &after).unwrap_or_default();
    let jobs = vec![EditJob::Write { before: file.text.clone(), after, new_member: None }];
    Ok(Proposal::Edit { jobs, request, warnings })
}

/// Returns the edited text. If that is no valid cluster file, the mistake is in `field`.
pub(super) fn apply(edit: Edit<'_>, text: &str, field: Control) -> Result<String, Mistake> {
    let after = edit.apply(text).map_err(|error| field.mistake(sentence(&error.problem)))?;
    warnings(&after).map_err(|why| field.mistake(why))?;
    Ok(after)
}

fn change_setting(fields: &Fields, file: &ClusterFile) -> Result<String, Mistake> {
    let [flag, value] = [Control::Setting, Control::Value].map(|id| fields.text(id));
    if flag.is_empty() {
        return Err(Control::Setting.mistake("Type the setting's name."));
    }
    // With a harmless value, only the name can be wrong.
    apply(Edit::Setting { flag, value: "1" }, &file.text, Control::Setting)?;

    let after = apply(Edit::Setting { flag, value }, &file.text, Control::Value)?;
    if value.is_empty() && after == file.text {
        let message = format!("Type a value: the file does not set {flag}, so it has its default.");
        return Err(Control::Value.mistake(message));
    }
    Ok(after)
}

fn change_schedule(fields: &Fields, file: &ClusterFile) -> Result<String, Mistake> {
    let [schedule, keep] = [Control::Schedule, Control::Keep].map(|id| fields.text(id));
    // The wizard's settings use this word for no backups.
    let schedule = if schedule.eq_ignore_ascii_case("none") { "" } else { schedule };
    if schedule.is_empty() && file.cluster.backup.policy.is_none() {
        return Err(Control::Schedule.mistake("Type a schedule, such as daily."));
    }
    apply(Edit::Backup { schedule, keep: "" }, &file.text, Control::Schedule)?;

    if !schedule.is_empty() && keep.parse::<NonZeroU32>().is_err() {
        return Err(Control::Keep.mistake("Type how many backups to keep: 1 or more."));
    }
    // Accepting the suggestion must not end the default retention, which keeps more.
    let policy = file.cluster.backup.policy.clone().unwrap_or_default();
    let keep = if policy.keeps_week && keep.parse() == Ok(policy.keep) { "" } else { keep };
    apply(Edit::Backup { schedule, keep }, &file.text, Control::Keep)
}

fn renew(days: &str) -> Result<Proposal, Mistake> {
    let validity = match days.parse() {
        Ok(days @ 1..=MAX_DAYS) => Validity::Days(days),
        _ if days.is_empty() => Validity::default(),
        _ => {
            let message = format!("Type a number of days from 1 to {MAX_DAYS}.");
            return Err(Control::Days.mistake(message));
        }
    };
    let jobs = vec![EditJob::Renew { validity }];
    Ok(Proposal::Edit { jobs, request: Box::default(), warnings: Vec::new() })
}

/// Describes the result of a certificate renewal, which has no diff to show. `None` for all other
/// edits.
pub(super) fn outcome(jobs: &[EditJob], cx: &Context) -> Option<String> {
    let [EditJob::Renew { validity }] = jobs else { return None };
    let Validity::Days(days) = validity else {
        return Some(
            "The new certificates last as long as their CA. No member restarts.".to_owned(),
        );
    };
    let end = cx.timestamp().checked_add(SignedDuration::from_hours(i64::from(*days) * 24)).ok()?;
    let day = cx.local_time(end, TimeStyle::DayAndYear);
    Some(format!("The new certificates expire {day}. No member restarts."))
}

pub(super) fn new_warnings(before: &str, after: &str) -> Result<Vec<String>, String> {
    let old = warnings(before)?;
    let new = warnings(after)?;
    Ok(new.iter().filter(|warning| !old.contains(warning)).map(|w| sentence(w)).collect())
}

/// Parses a cluster file, and returns its warnings. No path is opened, so any base directory will
/// do.
fn warnings(text: &str) -> Result<Vec<String>, String> {
    let dir = Path::new("/");
    let cluster = Cluster::parse(text, dir, Some(dir));
    let cluster = cluster.map_err(|error| sentence(&error.problem))?;

    let mut warnings = cluster.warnings();
    warnings.extend(cluster.etcd.secret_flags().map(|flag| {
        format!("the cluster file gets the secret in {flag}; do not commit or share it")
    }));
    Ok(warnings)
}

pub(super) fn sentence(clause: &dyn ToString) -> String {
    let text = capitalize(&clause.to_string());
    if text.ends_with('?') { text } else { text + "." }
}

/// The members that can be removed, each with a remark. Those that the file lacks come first.
pub(super) fn candidates(cx: &Context, file: &ClusterFile) -> Vec<(String, String)> {
    let unlisted =
        unlisted_names(cx, file).unique().map(|name| (name, "not in the file".to_owned()));
    let listed = file.cluster.members.iter();
    unlisted
        .chain(listed.map(|member| (member.name.to_string(), member.address.to_string())))
        .collect()
}

fn check_removal(name: &str, cx: &Context, file: &ClusterFile) -> Result<(), String> {
    let members = &file.cluster.members;
    let is_listed = members.iter().any(|member| member.name.as_str() == name);
    match name {
        "" => Err("Choose the member to remove.".to_owned()),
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
    names.retain(|name| file.cluster.members.iter().all(|member| member.name.as_str() != name));
    names.into_iter()
}
