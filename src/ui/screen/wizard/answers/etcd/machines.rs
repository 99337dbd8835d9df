//! The etcd page's table of machines, built from their surveys, and the warnings about them.

use std::collections::BTreeMap;

use super::{cluster, purpose, version};
pub use crate::logic::record::wizard::SurveySummary;
use crate::{
    base::{units::free_space, words::count},
    cluster::{Address, Cluster, EtcdVersion, Identity, MemberName, kubeadm},
    logic::{
        findings::{Diagnosis, Severity},
        steps::preflight::cross_node,
        survey::{Facts, facts::Data},
    },
    ui::screen::{
        frame::Context,
        wizard::{
            Answers,
            answers::nodes::{self, LoginResult},
        },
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
pub fn machines<'a>(cx: &Context, answers: &'a Answers) -> Vec<Machine<'a>> {
    let members = answers.nodes.valid_members();

    let login = |address: Address| answers.nodes.logins.get(&address);
    let surveys = members.iter().filter_map(|(_, address)| facts(login(*address)?));
    let median_ms = cross_node::median_ahead_ms(surveys).unwrap_or_default();
    let identity = cluster(answers).ok().map(|cluster| Identity::predict(&cluster));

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

/// Why some machine cannot install the distribution's etcd package, as a sentence.
pub(super) fn package_obstacle(answers: &Answers) -> Option<String> {
    let members = answers.nodes.members().unwrap_or_default();
    let mut surveys =
        members.iter().filter_map(|(_, address)| facts(answers.nodes.logins.get(address)?));
    let reason = surveys.find_map(|facts| {
        if facts.obstacles.lacks_apt {
            return Some("Without apt".to_owned());
        }
        if facts.package.is_some() {
            return None;
        }
        let restriction = facts.obstacles.restrictions.packages?;
        Some(format!("Because {restriction}"))
    })?;
    Some(format!("{reason}, etcd has to be an upstream release."))
}

/// Whether a machine has a member of some cluster, and not only the etcd that its package starts.
pub fn has_members(answers: &Answers) -> bool {
    let mut all = answers.nodes.logins.values().filter_map(facts);
    all.any(|facts| facts.is_foreign() || (facts.has_settings() && facts.owner().is_some()))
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
            (None, None) => "unknown".to_owned(),
        },
        free: facts.disk.as_ref().map_or_else(|| "?".to_owned(), |(kib, _)| free_space(kib << 10)),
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
        (None, _) if is_running => ("running".to_owned(), true),
        (None, _) if facts.installed.is_some() => ("installed".to_owned(), false),
        (None, _) => ("not installed".to_owned(), false),
    }
}

/// What is wrong with the machines, or with the version for them.
pub fn warnings(answers: &Answers) -> Vec<String> {
    let Ok(cluster) = cluster(answers) else { return Vec::new() };
    let state = &answers.etcd;

    let mut warnings = Vec::new();
    if let Ok(release) = version::release(state)
        && let Some(version) = release.or_else(|| package_version(answers))
        && purpose::is_for_kubeadm(state)
        && !kubeadm::accepts(version)
    {
        warnings.push(format!(
            "kubeadm would refuse etcd {version}; it needs {} or newer.",
            kubeadm::OLDEST
        ));
    }
    if purpose::is_lab(state) {
        warnings.extend(package_obstacle(answers));
    }

    warnings.extend(cross_node_warnings(&cluster, surveys(answers, &cluster)));
    let total = cluster.members.len();
    if total % 2 == 0 || total < 3 {
        warnings.push(format!("{}: {}.", count(total, "member"), nodes::describe_tolerance(total)));
    }
    warnings
}

/// The facts of each member whose machine has been surveyed.
fn surveys(answers: &Answers, cluster: &Cluster) -> BTreeMap<MemberName, Facts> {
    let surveys = cluster.members.iter().filter_map(|member| {
        let facts = facts(answers.nodes.logins.get(&member.address)?)?;
        Some((member.name.clone(), facts.clone()))
    });
    surveys.collect()
}

/// The version of the distribution's package, if all machines have or offer the same one.
pub fn package_version(answers: &Answers) -> Option<EtcdVersion> {
    let mut versions = answers.nodes.valid_members().into_iter().map(|(_, address)| {
        let facts = facts(answers.nodes.logins.get(&address)?)?;
        facts.installed.or(facts.offered)
    });
    let first = versions.next()??;
    versions.all(|version| version == Some(first)).then_some(first)
}

fn cross_node_warnings(cluster: &Cluster, surveys: BTreeMap<MemberName, Facts>) -> Vec<String> {
    let surveyed = surveys.into_iter().map(|(name, facts)| (name, facts.into())).collect();
    let diagnoses = cross_node::check_across_nodes(cluster, &surveyed);

    let warnings = diagnoses.iter().map(Diagnosis::finding).map(|finding| {
        let remedy = match finding.severity {
            Severity::Blocker => "Fix this before you continue.".to_owned(),
            Severity::Warning => finding.remedy,
        };
        format!("{} {remedy}", finding.headline)
    });
    warnings.collect()
}
