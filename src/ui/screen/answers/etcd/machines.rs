//! The etcd page's table of machines, built from their surveys, with notes on what to expect.

use std::collections::{BTreeMap, BTreeSet};

use super::{VersionChoice, cluster, purpose, version};
pub use crate::logic::record::wizard::SurveySummary;
use crate::{
    cluster::{Address, Cluster, EtcdVersion, Identity, MemberName, kubeadm},
    event::{
        Severity,
        observation::room,
        words::{all, capitalize, count},
    },
    logic::{
        findings::Diagnosis,
        steps::preflight::cross_node,
        survey::{Facts, facts::Data},
    },
    pki::Verdict,
    ui::screen::{
        Context,
        answers::nodes::{self, LoginResult},
    },
};

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Machine<'a> {
    pub name: MemberName,
    pub survey: SurveyState<'a>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SurveyState<'a> {
    Pending,
    /// The survey is unavailable, for the given reason.
    Unknown(&'a str),
    Done(Box<SurveySummary>),
}

/// One entry per valid row, in row order.
pub fn machines(cx: &Context) -> Vec<Machine<'_>> {
    let form = &cx.answers.nodes.form;
    let members = (0..nodes::rows(form)).filter_map(|row| nodes::member(form, row).ok());
    let members: Vec<_> = members.collect();

    let login = |address: Address| cx.answers.nodes.logins.get(&address);
    let surveys = members.iter().filter_map(|(_, address)| facts(login(*address)?));
    let median_ms = cross_node::median_ahead_ms(surveys).unwrap_or_default();
    let identity = cluster(cx).ok().map(|cluster| Identity::predict(&cluster));

    members
        .into_iter()
        .map(|(name, address)| {
            if let Some(survey) = cx.run.wizard.as_ref().and_then(|logged| logged.survey(address)) {
                return Machine { name, survey: SurveyState::Done(Box::new(survey.clone())) };
            }
            let survey = match login(address) {
                None | Some(LoginResult::Pending) => SurveyState::Pending,
                Some(LoginResult::Failed { reason, .. }) => SurveyState::Unknown(reason),
                Some(LoginResult::LoggedIn { facts: None, .. }) => {
                    SurveyState::Unknown("no answer")
                }
                Some(LoginResult::LoggedIn { facts: Some(facts), .. }) => SurveyState::Done(
                    Box::new(summarize(&name, facts, median_ms, identity.as_ref())),
                ),
            };
            Machine { name, survey }
        })
        .collect()
}

/// Why some machine cannot install the distribution's etcd package, as the start of a sentence.
pub(super) fn package_obstacle(cx: &Context) -> Option<String> {
    let members = nodes::members(&cx.answers.nodes.form).unwrap_or_default();
    let mut surveys =
        members.iter().filter_map(|(_, address)| facts(cx.answers.nodes.logins.get(address)?));
    surveys.find_map(|facts| {
        if facts.obstacles.lacks_apt {
            return Some("Without apt".to_owned());
        }
        if facts.package.is_some() {
            return None;
        }
        let restriction = facts.obstacles.restrictions.packages?;
        Some(format!("Because {restriction}"))
    })
}

/// Whether every machine was surveyed, and passes the `test`.
pub(super) fn all_surveyed(cx: &Context, test: fn(&Facts) -> bool) -> bool {
    let passes = |address| cx.answers.nodes.logins.get(address).and_then(facts).is_some_and(test);
    let members = nodes::members(&cx.answers.nodes.form).unwrap_or_default();
    members.iter().all(|(_, address)| passes(address))
}

fn facts(login: &LoginResult) -> Option<&Facts> {
    match login {
        LoginResult::LoggedIn { facts, .. } => facts.as_deref(),
        _ => None,
    }
}

fn summarize(
    name: &MemberName,
    facts: &Facts,
    median_ms: i64,
    identity: Option<&Identity>,
) -> SurveySummary {
    let offset_ms = facts.ahead_ms - median_ms;
    let (existing, foreign) = existing_etcd(name, facts, identity);
    SurveySummary {
        system: facts.system(),
        etcd: match (facts.installed, facts.offered) {
            (Some(version), _) => format!("{version} here"),
            (None, Some(version)) => version.to_string(),
            (None, None) if facts.obstacles.lacks_apt => "no apt".to_owned(),
            (None, None) if !facts.has_apt_lists => "no lists yet".to_owned(),
            (None, None) => "no etcd".to_owned(),
        },
        free: facts.disk.as_ref().map_or_else(|| "?".to_owned(), |(kib, _)| room(kib << 10)),
        clock: format!("{}.{} s", offset_ms.abs() / 1000, offset_ms.abs() % 1000 / 100),
        skewed: offset_ms.abs() > 1000,
        firewall: facts.firewall.as_ref().map(|firewall| firewall.tool.clone()),
        existing,
        foreign,
    }
}

/// Returns a label for any etcd already on the machine, and whether that etcd is foreign: it runs
/// or has data, but is not known to be the planned member.
fn existing_etcd(name: &MemberName, facts: &Facts, identity: Option<&Identity>) -> (String, bool) {
    let is_running = facts.etcd_runs();
    match (&facts.data, identity) {
        (Some(Data::Member(member, cluster)), Some(planned)) => {
            let same = *cluster == planned.cluster && planned.members.get(name) == Some(member);
            if same {
                (format!("this member{}", if is_running { ", up" } else { "" }), false)
            } else {
                ("another cluster".to_owned(), true)
            }
        }
        (Some(_), _) => ("data".to_owned(), true),
        (None, _) if is_running => ("etcd running".to_owned(), true),
        (None, _) if facts.installed.is_some() => ("packages".to_owned(), false),
        (None, _) => ("nothing".to_owned(), false),
    }
}

/// Notes derived from the surveys, with warnings last.
pub fn notes(cx: &Context) -> Vec<(Verdict, String)> {
    let Ok(cluster) = cluster(cx) else { return Vec::new() };
    let surveys = surveys(cx, &cluster);
    let total = cluster.members.len();
    let release = version::current(&cx.answers.etcd).ok().and_then(VersionChoice::version);

    let mut notes = Vec::new();
    if let Some(version) = release.or_else(|| common_package_version(&surveys, total)) {
        notes.push(version_note(cx, version, release.is_none(), total));
    }
    if purpose::is_lab(&cx.answers.etcd) {
        let message = "This is the lab's cluster. For real use, change \"Used for\".";
        notes.push((Verdict::Ok, message.to_owned()));
    }
    if let Some(reason) = package_obstacle(cx) {
        notes.push((Verdict::Ok, format!("{reason}, etcd has to be an upstream release.")));
    }
    let lacks_apt_lists =
        surveys.values().any(|facts| !facts.has_apt_lists && facts.installed.is_none());
    if release.is_none() && lacks_apt_lists {
        let message = "Install first fetches apt's package lists, where they are missing.";
        notes.push((Verdict::Ok, message.to_owned()));
    }

    notes.extend(cross_node_warnings(&cluster, surveys));
    if total % 2 == 0 || total < 3 {
        let tolerance = nodes::describe_tolerance(total);
        notes.push((Verdict::Look, format!("{}: {tolerance}.", count(total, "member"))));
    }
    notes
}

/// The facts of each member whose machine has been surveyed.
fn surveys(cx: &Context, cluster: &Cluster) -> BTreeMap<MemberName, Facts> {
    let surveys = cluster.members.iter().filter_map(|member| {
        let facts = facts(cx.answers.nodes.logins.get(&member.address)?)?;
        Some((member.name.clone(), facts.clone()))
    });
    surveys.collect()
}

/// The version of the distribution's package, if all `total` machines have or offer the same one.
fn common_package_version(
    surveys: &BTreeMap<MemberName, Facts>,
    total: usize,
) -> Option<EtcdVersion> {
    let versions: BTreeSet<_> =
        surveys.values().map(|facts| facts.installed.or(facts.offered)).collect();
    let all_agree = surveys.len() == total && versions.len() == 1;
    if all_agree { versions.first().copied().flatten() } else { None }
}

fn version_note(
    cx: &Context,
    version: EtcdVersion,
    is_package: bool,
    total: usize,
) -> (Verdict, String) {
    let is_for_kubeadm = purpose::is_for_kubeadm(&cx.answers.etcd);
    let (verdict, remark) = match (is_for_kubeadm, kubeadm::accepts(version)) {
        (true, true) => (Verdict::Ok, ", which kubeadm accepts.".to_owned()),
        (true, false) => {
            (Verdict::Look, format!(". kubeadm would refuse it: \"{}\".", kubeadm::refusal()))
        }
        _ if is_package => (Verdict::Ok, ", the distribution's package.".to_owned()),
        _ => (Verdict::Ok, ".".to_owned()),
    };

    let machines = capitalize(&all(total, "machine"));
    (verdict, format!("{machines} will run etcd {version}{remark}"))
}

fn cross_node_warnings(
    cluster: &Cluster,
    surveys: BTreeMap<MemberName, Facts>,
) -> Vec<(Verdict, String)> {
    let surveyed = surveys.into_iter().map(|(name, facts)| (name, facts.into())).collect();
    let diagnoses = cross_node::check_across_nodes(cluster, &surveyed);

    let warnings = diagnoses.iter().map(Diagnosis::finding).map(|finding| {
        let remedy = match finding.severity {
            Severity::Stop => "Fix this before you continue.".to_owned(),
            Severity::Look => finding.remedy,
        };
        (Verdict::Look, format!("{} {remedy}", finding.says))
    });
    warnings.collect()
}
