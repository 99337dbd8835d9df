//! Preflight checks of the certificates on this computer.

pub(super) mod disallowed;
mod postdated;

use std::collections::{BTreeMap, BTreeSet};

use itertools::Itertools;

use crate::{
    base::{
        units::{TimeStyle, utc_time},
        words::all,
    },
    cluster::{Member, MemberName},
    logic::{
        findings::{Diagnosis, Key, Variant, found, values, warning},
        steps::{NodeContext, SurveyedNode, preflight::network},
    },
    pki::{Bundle, Check, Need, Requirement, Verdict, extra_names, inspect::BadBundle},
    runtime::engine::config::RunConfig,
};

/// A member and the result of parsing its certificate files.
pub(super) type MemberBundle<'a> = (&'a Member, Result<Bundle, BadBundle>);

pub(super) fn bundles(config: &RunConfig) -> Vec<MemberBundle<'_>> {
    let contents = |member: &Member| {
        let (files, key) = config.vault.tls(&member.name)?;
        Some((&files.ca, &files.cert, key.reveal()))
    };

    let mut parsed: Vec<MemberBundle<'_>> = Vec::new();
    for member in &config.cluster.members {
        let Some((files, key)) = config.vault.tls(&member.name) else { continue };
        // Members usually share their files, and OpenSSL 3 takes milliseconds to parse them.
        let bundle = match parsed.iter().find(|(other, _)| contents(other) == contents(member)) {
            Some((_, shared)) => shared.clone(),
            None => Bundle::read(files.ca.as_bytes(), files.cert.as_bytes(), key),
        };
        parsed.push((member, bundle));
    }
    parsed
}

/// Checks each member's certificate against its node's clock, merging identical problems. The
/// catalog of findings is parsed only if there is a problem.
pub(super) fn check(
    config: &RunConfig,
    bundles: &[MemberBundle<'_>],
    surveys: &BTreeMap<MemberName, SurveyedNode>,
) -> Vec<Diagnosis> {
    let ca = postdated::finding(config.started_unix, bundles, surveys)
        .or_else(|| ca_expiry(config, bundles));
    let members = member_findings(config, bundles, surveys, ca.as_ref());
    let client = client_problems(config).into_iter();
    let client = client.map(|problem| problem.finding(Usage::Client, None, ""));

    let others = [
        missing_extra_names(config),
        missing_client_addresses(config),
        disallowed::finding(config, surveys),
    ];
    let others = others.into_iter().flatten().chain(refused_sources(config, bundles, surveys));
    ca.into_iter().chain(members).chain(client).chain(others).collect()
}

/// One finding for each problem, which names all members that have it. `ca` is the finding about the
/// CA's dates, if any.
fn member_findings(
    config: &RunConfig,
    bundles: &[MemberBundle<'_>],
    surveys: &BTreeMap<MemberName, SurveyedNode>,
    ca: Option<&Diagnosis>,
) -> Vec<Diagnosis> {
    let mut merged: Vec<(Problem, Vec<&MemberName>)> = Vec::new();
    for bundle @ (Member { name, .. }, _) in bundles {
        let skew_secs = surveys.get(name).map_or(0, |node| node.facts.ahead_ms / 1000);
        for problem in member_problems(config, bundle, config.started_unix + skew_secs) {
            if ca.is_some_and(|ca| problem.is_covered_by(ca)) {
                continue;
            }
            match merged.iter_mut().find(|(earlier, _)| earlier.reason == problem.reason) {
                Some((_, names)) => names.push(name),
                None => merged.push((problem, vec![name])),
            }
        }
    }

    let findings = merged.into_iter().map(|(problem, names)| {
        let owners = match names.len() {
            n if n > 1 && n == config.cluster.members.len() => all(n, "member"),
            _ => names.iter().map(|name| name.as_str()).join(", "),
        };
        let node = if names.len() == 1 { names.first().copied() } else { None };
        problem.finding(Usage::Member, node, &owners)
    });
    findings.collect()
}

fn refused_sources(
    config: &RunConfig,
    bundles: &[MemberBundle<'_>],
    surveys: &BTreeMap<MemberName, SurveyedNode>,
) -> Vec<Diagnosis> {
    let check = |node: NodeContext<'_>| {
        let (_, bundle) = bundles.iter().find(|(member, _)| member.name == node.member.name)?;
        let names = bundle.as_ref().ok()?.names();
        network::check_source(&node, &names.ips, &names.dns)
    };
    NodeContext::all(&config.cluster, config.vault.node_files(), surveys)
        .filter_map(check)
        .collect()
}

/// Reports a CA that has expired or soon will, by this computer's clock.
fn ca_expiry(config: &RunConfig, bundles: &[MemberBundle<'_>]) -> Option<Diagnosis> {
    let end = bundles.iter().filter_map(|(_, bundle)| bundle.as_ref().ok()?.ca_ends()).min()?;
    let days = (end - config.started_unix).div_euclid(86_400);
    let day = utc_time(jiff::Timestamp::from_second(end).ok()?, TimeStyle::IsoDay);
    let key = if days < 0 { Key::CA_EXPIRED } else { Key::CA_EXPIRES };
    let is_due = days < i64::from(config.expiry_warning_days);
    is_due.then(|| found(key, None, values!(day = day)))
}

/// `up` adds the names by itself if it has the CA's key, so it gets here only without the key.
fn missing_extra_names(config: &RunConfig) -> Option<Diagnosis> {
    let wanted = &config.cluster.extra_names;
    let files = config.vault.node_files().values();
    let missing = files.flat_map(|files| extra_names::missing_in(files.cert.as_bytes(), wanted));
    let names: Vec<_> = missing.collect::<BTreeSet<_>>().iter().map(ToString::to_string).collect();
    let key = if config.applies_file() {
        Key::EXTRA_NAMES_MISSING_NO_KEY
    } else {
        Key::EXTRA_NAMES_MISSING
    };
    let values = values!(names = names.join(", "));
    (!names.is_empty()).then(|| found(key, None, values))
}

/// A member must not advertise an address at which its clients would refuse it.
fn missing_client_addresses(config: &RunConfig) -> Option<Diagnosis> {
    let addresses = config.vault.uncertified_client_addresses()?;
    let values = values!(addresses = addresses);
    Some(found(Key::CLIENT_ADDRESS_NOT_CERTIFIED, None, values))
}

fn member_problems(
    config: &RunConfig,
    (member, bundle): &MemberBundle<'_>,
    now_unix: i64,
) -> Vec<Problem> {
    let bundle = match bundle {
        Ok(bundle) => bundle,
        Err(error) => return vec![Problem::unreadable(error.to_string())],
    };

    let soon_days = config.expiry_warning_days;
    let need = Need { soon_days, ..Need::member(member.name.clone(), member.address.ip()) };
    let path = config.cluster.tls.cert_of(&member.name);
    let mut requirements = bundle.inspect_at(&path, &need, now_unix);
    // A cluster is healthy without the names that only some clients need.
    requirements.retain(|row| {
        row.verdict == Verdict::Wrong || !matches!(row.check, Check::Address | Check::Loopback)
    });

    // Use the local clock, so that a wrong clock on a node does not trigger a renewal.
    let is_due = bundle
        .ends()
        .is_some_and(|end| (end - config.started_unix).div_euclid(86_400) < i64::from(soon_days));
    let problems = requirements.into_iter().filter_map(Problem::unmet);
    problems.map(|problem| Problem { is_due, ..problem }).collect()
}

/// Checks the nodes' client certificate, if clients have a separate CA.
fn client_problems(config: &RunConfig) -> Vec<Problem> {
    let first = config.cluster.members.first();
    let Some((client, key)) = first.and_then(|member| config.vault.client(&member.name)) else {
        return Vec::new();
    };
    match Bundle::read(client.ca.as_bytes(), client.cert.as_bytes(), key) {
        Ok(bundle) => {
            let requirements = bundle.inspect_client(config.started_unix);
            requirements.into_iter().filter_map(Problem::unmet).collect()
        }
        Err(error) => vec![Problem::unreadable(error.to_string())],
    }
}

/// What a certificate is used for.
#[derive(Clone, Copy)]
enum Usage {
    Member,
    Client,
}

/// A failed check, with the reason and remedy that `certs inspect` prints.
struct Problem {
    /// `None` if the files cannot be parsed.
    check: Option<Check>,
    reason: String,
    remedy: String,
    is_warning: bool,
    /// The certificate has expired, or soon will.
    is_due: bool,
}

impl Problem {
    /// Returns `None` if the requirement is met.
    fn unmet(requirement: Requirement) -> Option<Self> {
        let is_warning = match requirement.verdict {
            Verdict::Ok => return None,
            Verdict::Warning => true,
            Verdict::Wrong => false,
        };
        let remedy = requirement.remedy.unwrap_or_default();
        Some(Self {
            check: Some(requirement.check),
            reason: requirement.message,
            remedy,
            is_warning,
            is_due: false,
        })
    }

    /// The files cannot be parsed. The catalog has the remedy.
    fn unreadable(reason: String) -> Self {
        Self { check: None, reason, remedy: String::new(), is_warning: false, is_due: false }
    }

    /// A new CA brings new certificates. Only an expired one is more urgent than a CA that expires.
    fn is_covered_by(&self, ca: &Diagnosis) -> bool {
        self.check == Some(Check::Dates) && (self.is_warning || ca.is_blocker())
    }

    /// Only the finding about a member's certificate names the `owners`.
    fn finding(&self, usage: Usage, node: Option<&MemberName>, owners: &str) -> Diagnosis {
        let (member_key, client_key) = match self.check {
            Some(Check::Chain) => (Key::CERTIFICATE_CHAIN_MEMBER, Key::CERTIFICATE_CHAIN_CLIENT),
            Some(Check::Key) => (Key::CERTIFICATE_KEY_MEMBER, Key::CERTIFICATE_KEY_CLIENT),
            Some(Check::Dates) => (Key::CERTIFICATE_DATES_MEMBER, Key::CERTIFICATE_DATES_CLIENT),
            Some(Check::Address | Check::Loopback) => {
                (Key::CERTIFICATE_NAMES_MEMBER, Key::CERTIFICATE_NAMES_CLIENT)
            }
            Some(Check::Server | Check::Client) => {
                (Key::CERTIFICATE_USAGE_MEMBER, Key::CERTIFICATE_USAGE_CLIENT)
            }
            Some(Check::Strength) => (Key::CERTIFICATE_WEAK_MEMBER, Key::CERTIFICATE_WEAK_CLIENT),
            None => (Key::CERTIFICATE_UNUSABLE_MEMBER, Key::CERTIFICATE_UNUSABLE_CLIENT),
        };
        let key = match usage {
            Usage::Member => member_key,
            Usage::Client => client_key,
        };

        let report = if self.is_warning { warning } else { found };
        let finding =
            report(key, node, values!(owners = owners, reason = self.reason, remedy = self.remedy));
        if self.is_due && self.check == Some(Check::Dates) {
            finding.with_variant(Variant::CERTIFICATE_DATES_DUE, values!())
        } else {
            finding
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        logic::{findings::explain, survey::Facts},
        runtime::engine::tests::fake_host::config,
    };

    #[test]
    fn the_catalog_words_every_problem_for_members_and_clients() {
        use Check::{Address, Chain, Client, Dates, Key, Loopback, Server, Strength};
        let failed =
            [Chain, Key, Dates, Address, Loopback, Server, Client, Strength].map(|check| {
                let says = "it is bad".to_owned();
                let remedy = Some("replace it".to_owned());
                let requirement = Requirement {
                    check,
                    verdict: Verdict::Wrong,
                    brief: String::new(),
                    message: says,
                    remedy,
                };
                (Problem::unmet(requirement).unwrap(), "replace it")
            });
        let unreadable = (
            Problem::unreadable("it is bad".to_owned()),
            "Run `quorate certs inspect CLUSTER` to see what each file is.",
        );

        for (problem, remedy) in failed.into_iter().chain([unreadable]) {
            for (usage, owner, cause) in [
                (
                    Usage::Member,
                    "n1",
                    "Members identify themselves with this certificate, both as server and as client.",
                ),
                (
                    Usage::Client,
                    "the operator",
                    "Commands on the nodes use this certificate to connect to etcd.",
                ),
            ] {
                let finding = problem.finding(usage, None, "n1");
                assert_eq!(
                    finding.finding().headline,
                    format!("The certificate for {owner}: it is bad.")
                );
                assert_eq!(finding.finding().cause, cause);
                assert!(finding.finding().remedy.starts_with(remedy), "{finding:?}");
                assert!(finding.is_blocker());
                assert!(explain(finding.id()).is_some());
            }
        }
    }

    #[test]
    fn a_member_that_its_certificate_does_not_name_is_told_how_to_get_one() {
        let dir = tempfile::tempdir().unwrap();
        let mut config = config(dir.path());
        std::sync::Arc::make_mut(&mut config.cluster).members[3].address =
            "192.0.2.4".parse().unwrap();
        let [finding] = &check(&config, &bundles(&config), &BTreeMap::new())[..] else {
            panic!("one")
        };
        let remedy = "IP:192.0.2.4. If you have the CA's key, run: quorate certs renew CLUSTER";
        assert!(finding.finding().remedy.ends_with(remedy), "{}", finding.finding().remedy);
    }

    #[test]
    fn a_ca_from_the_future_is_blamed_on_the_clock_that_differs() {
        const HOUR: i64 = 3600;
        // This computer and the nodes, in hours after the CA was created.
        for (here, nodes, expected) in [
            (0, [-2; 5], "certificate-postdated/ca-by-clock"),
            (-2, [-2; 5], "certificate-postdated/ca"),
            (0, [0, 0, 0, 0, -2], "certificate-dates/member"),
        ] {
            let dir = tempfile::tempdir().unwrap();
            let mut config = config(dir.path());
            config.expiry_warning_days = 1;
            config.started_unix += here * HOUR;
            let surveys = config.cluster.members.iter().zip(nodes).map(|(member, hours)| {
                let facts = Facts { ahead_ms: (hours - here) * HOUR * 1000, ..Facts::default() };
                (member.name.clone(), facts.into())
            });

            let found = check(&config, &bundles(&config), &surveys.collect());
            assert_eq!(found.iter().map(|f| f.key.as_str()).collect::<Vec<_>>(), [expected]);
        }
    }

    #[test]
    fn members_with_the_same_problem_share_a_finding() {
        let dir = tempfile::tempdir().unwrap();
        let config = config(dir.path());
        let members = &config.cluster.members;
        let with_fast_clocks = |count: usize| {
            let facts = Facts { ahead_ms: 31 * 86_400_000, ..Facts::default() };
            let surveys = members[..count].iter().map(|m| (m.name.clone(), facts.clone().into()));
            check(&config, &bundles(&config), &surveys.collect())
        };
        assert_eq!(with_fast_clocks(0), []);
        for (count, owners) in
            [(1, "icc-etcd-1"), (2, "icc-etcd-1, icc-etcd-2"), (5, "all five members")]
        {
            let [finding] = &with_fast_clocks(count)[..] else { panic!("one finding") };
            assert!(
                finding.finding().headline.starts_with(&format!("The certificate for {owners}: "))
            );
            assert_eq!(finding.node.as_ref(), (count == 1).then_some(&members[0].name));
        }
    }
}
