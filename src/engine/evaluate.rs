//! Evaluates the whole cluster: before the first change, and at the end of the run.

use std::{collections::BTreeMap, fmt::Display, sync::Arc};

use crate::{
    cluster::{Digest, Identity, Member, MemberName},
    engine::{
        config::RunConfig,
        diagnose::failures,
        observe::tls,
        scheduler::progress::{RunProgress, WriteProof},
        went_well,
    },
    event::{
        Ended, Finding, Intent, MemberPlan, Observation, RunEvent, RunState, Severity, StepOutcome,
        words::all,
    },
    findings,
    pki::{Bundle, Need, inspect::BadBundle},
    plan::{Kind, Plan, Reason, Rules},
    steps,
    steps::{
        Facts, NodeContext, preflight, reconcile,
        reconcile::{Assessment, FileVersion, Inputs, KnownCluster},
        render::plan_text::{Basis, PlanText, review::differences},
        verify,
    },
};

/// One survey of all nodes, and what the planner makes of it.
pub struct Overview {
    pub facts: BTreeMap<MemberName, Facts>,
    pub assessment: Assessment,
    pub plan: Plan,
    known: Option<KnownCluster>,
}

impl Overview {
    #[must_use]
    pub fn new(config: &RunConfig, mut facts: BTreeMap<MemberName, Facts>) -> Self {
        let known = config.known();
        let digest = FileVersion::digest(&config.cluster, config.vault.materials());
        let assessment = Assessment::new(inputs(config, known.as_ref(), &digest), &mut facts);
        Self { plan: assessment.plan(), facts, assessment, known }
    }

    fn inputs<'a>(&'a self, config: &'a RunConfig) -> Inputs<'a> {
        inputs(config, self.known.as_ref(), &self.assessment.file.digest)
    }

    /// The finding for a reason of the planner.
    #[must_use]
    pub fn explain(&self, config: &RunConfig, reason: Reason) -> Finding {
        let users = config.vault.materials().values().filter_map(tls::client_name);
        let users: Vec<_> = users.collect();
        let lock = config.lock.as_ref().map(|lock| lock.path());
        let local = reconcile::LocalNames { users: &users, lock: lock.as_deref() };
        let mut finding =
            reconcile::reason(self.inputs(config), &self.assessment, &self.facts, reason, local);
        if reason == Reason::NotReviewed {
            let changes = reconcile::describe(&config.cluster, &self.facts, &self.plan);
            finding.evidence.extend(changes.first().map(|next| format!("needed now: {next}")));
            let failures = self.facts.iter().flat_map(|(node, facts)| {
                facts
                    .inspection
                    .failures
                    .iter()
                    .map(move |line| format!("{node}: {}", findings::journal::message(line)))
            });
            finding.evidence.extend(failures);
        }
        finding
    }

    /// Why the plan ends early, unless other findings say so. It stops the run if nothing can be done.
    fn left(&self, config: &RunConfig, found: &[Finding]) -> Option<Finding> {
        let reason = self.plan.left?;
        let is_said = match reason {
            Reason::NotAnswering { .. } | Reason::NotReached(_) => true,
            Reason::SomeoneElses { .. } => found.iter().any(|f| f.severity == Severity::Stop),
            Reason::Unclear(Some(_)) => self.assessment.existing.is_none() || !config.changes(),
            Reason::ConfirmCluster(_) | Reason::Disconnected => !config.changes(),
            _ => false,
        };
        let finding = (!is_said).then(|| self.explain(config, reason))?;
        let stops =
            self.plan.refusal().is_some() && (config.changes() || finding.id != "cannot-change");
        Some(if stops { finding } else { finding.look() })
    }
}

fn inputs<'a>(
    config: &'a RunConfig,
    known: Option<&'a KnownCluster>,
    digest: &'a Digest,
) -> Inputs<'a> {
    Inputs { cluster: &config.cluster, request: &config.request, known, digest, rules: Rules::ALL }
}

/// When the first certificate expires, and what keeps the run from beginning or needs attention.
#[must_use]
pub fn before(config: &RunConfig, overview: &Overview) -> (Option<Observation>, Vec<Finding>) {
    let Overview { facts, assessment, plan, .. } = overview;
    let bundles = bundles(config);
    let ends = bundles.iter().filter_map(|(_, bundle)| bundle.as_ref().ok()?.ends()).min();
    let ends = ends.map(|at_unix| Observation::CertificatesEnd { at_unix });
    let mut found =
        reconcile::findings(overview.inputs(config), assessment, facts, plan, config.changes());
    match config.intent {
        Intent::Members => return (ends, Vec::new()),
        // What is reset is this cluster; an etcd of another one is not to be stopped by the way.
        Intent::Reset => {
            found.extend(overview.left(config, &found));
            found.retain(|f| matches!(f.id.as_str(), "foreign-etcd" | "unknown-cluster"));
            return (ends, found);
        }
        Intent::Up | Intent::Check => {}
    }
    let nodes = || NodeContext::all(&config.cluster, config.vault.materials(), facts);
    found.extend(nodes().flat_map(|node| preflight::node(&node)));
    found.extend(reconcile::preflight(nodes()));
    found.extend(certificates(config, &bundles, facts));
    found.extend(steps::install::tarball::findings(
        &config.cluster,
        config.vault.materials(),
        facts,
    ));
    found.extend(steps::across(&config.cluster, facts));
    (ends, overview.left(config, &found).into_iter().chain(found).collect())
}

/// The cluster that is already there, if its members or IDs are not those calculated from the file.
#[must_use]
pub fn changed_since(config: &RunConfig, overview: &Overview) -> Option<Observation> {
    let existing = overview.assessment.existing.as_ref()?;
    let calculated = Identity::predict(&config.cluster);
    let survivor = overview.plan.survivor().and_then(|at| config.cluster.members.get(at));
    let removes =
        |id| overview.plan.changes.iter().any(|c| c.kind == Kind::Remove && c.about == Some(id));
    let members = config.cluster.members.iter().filter_map(|m| {
        let id = match existing.role(&m.name).entry() {
            _ if survivor.is_some_and(|survivor| survivor.name != m.name) => return None,
            // It comes back as a new member.
            Some(id) if config.changes() && removes(id) => return None,
            Some(id) => id,
            None if existing.members.is_some() => return None,
            // Without a quorum nobody says who is in it.
            None => *calculated.members.get(&m.name)?,
        };
        Some(MemberPlan { name: m.name.clone(), address: m.address, id })
    });
    let members: Vec<_> = members.collect();
    let same = existing.id == calculated.cluster
        && members.len() == calculated.members.len()
        && members.iter().all(|m| calculated.members.get(&m.name) == Some(&m.id));
    (!same).then_some(Observation::Existing { cluster: existing.id, members })
}

/// The plan with its number, as `quorate plan --live` shows it for a review.
#[must_use]
pub fn numbered(config: &RunConfig, overview: &Overview) -> RunEvent {
    current_plan(config, overview, |plan| RunEvent::Numbered {
        plan: plan.number(),
        text: plan.ticket(),
        files: plan.files().to_vec(),
    })
}

/// Stops the run if the plan has changed since it was reviewed.
#[must_use]
pub fn differs_from_review(config: &RunConfig, overview: &Overview) -> Option<Finding> {
    let reviewed = config.reviewed.as_ref()?;
    current_plan(config, overview, |plan| {
        let number = plan.number();
        let evidence = match &reviewed.text {
            _ if number == reviewed.number => return None,
            Some(text) => differences(text, &plan.ticket()),
            None => {
                let file = reviewed.file.display();
                vec![format!("There is no {file}, so quorate cannot show what has changed.")]
            }
        };
        let name = &config.cluster.name;
        let values: [(&str, &dyn Display); 3] =
            [("number", &number), ("reviewed", &reviewed.number), ("name", name)];
        Some(Finding { evidence, ..findings::found("plan-changed", None, &values) })
    })
}

fn current_plan<T>(
    config: &RunConfig,
    overview: &Overview,
    read: impl FnOnce(&PlanText<'_>) -> T,
) -> T {
    // A reviewed plan covers only the file, not what the user asked for on top of it.
    let reviewed =
        |facts: &Facts| Facts { aside_agreed: false, request: Arc::default(), ..facts.clone() };
    let facts =
        overview.facts.iter().map(|(name, facts)| (name.clone(), reviewed(facts))).collect();
    let materials = config.vault.materials();
    let text = PlanText::new(&config.cluster, materials, &facts, Basis::Asked);
    read(&text.with_changes(materials, &facts, &overview.assessment, overview.plan.clone()))
}

/// What is wrong with the certificates, by each node's own clock. What is the same for several
/// members is said once.
fn certificates(
    config: &RunConfig,
    bundles: &[Read<'_>],
    facts: &BTreeMap<MemberName, Facts>,
) -> Vec<Finding> {
    let mut found: Vec<(Finding, Vec<&str>)> = Vec::new();
    for read in bundles {
        let name = &read.0.name;
        let ahead = facts.get(name).map_or(0, |f| f.ahead_ms / 1000);
        for finding in certificate(config, read, config.at_unix + ahead) {
            let name = name.as_str();
            match found.iter_mut().find(|(known, _)| known.says == finding.says) {
                Some((_, names)) => names.push(name),
                None => found.push((finding, vec![name])),
            }
        }
    }
    let clients = client_certificate(config).into_iter();
    found.extend(clients.map(|finding| (finding, vec!["the operator"])));
    found
        .into_iter()
        .map(|(finding, names)| {
            let whose = match names.len() {
                n if n > 1 && n == config.cluster.members.len() => all(n, "member"),
                _ => names.join(", "),
            };
            let says = format!("The certificate for {whose}: {}.", finding.says);
            let node = finding.node.filter(|_| names.len() == 1);
            Finding { node, says, ..finding }
        })
        .collect()
}

/// What is wrong with the certificate with which the nodes connect, where clients have a CA of their
/// own.
fn client_certificate(config: &RunConfig) -> Vec<Finding> {
    let first = config.cluster.members.first().map(|member| &member.name);
    let Some((name, (client, key))) = first.and_then(|n| Some((n, config.vault.client(n)?))) else {
        return Vec::new();
    };
    let found = match Bundle::read(client.ca.as_bytes(), client.cert.as_bytes(), key) {
        Ok(bundle) => {
            let rows = bundle.inspect_client(config.at_unix).into_iter();
            rows.filter_map(|row| failures::certificate(name, row)).collect()
        }
        Err(error) => vec![failures::unreadable(name, error.to_string())],
    };
    let cause = "The nodes connect to etcd with it.";
    found.into_iter().map(|f| Finding { node: None, cause: cause.to_owned(), ..f }).collect()
}

/// A member's certificate files, read, or why they cannot be.
type Read<'a> = (&'a Member, Result<Bundle, BadBundle>);

fn bundles(config: &RunConfig) -> Vec<Read<'_>> {
    let read = config.cluster.members.iter().filter_map(|member| {
        let (files, key) = config.vault.tls(&member.name)?;
        Some((member, Bundle::read(files.ca.as_bytes(), files.cert.as_bytes(), key)))
    });
    read.collect()
}

fn certificate(config: &RunConfig, (member, bundle): &Read<'_>, now_unix: i64) -> Vec<Finding> {
    let name = &member.name;
    let bundle = match bundle {
        Ok(bundle) => bundle,
        Err(error) => return vec![failures::unreadable(name, error.to_string())],
    };
    let soon_days = config.soon_days;
    let need = Need { soon_days, ..Need::member(name.clone(), member.address.ip()) };
    let rows = bundle.inspect(&need, now_unix).into_iter();
    rows.filter_map(|row| failures::certificate(name, row)).collect()
}

/// How the run ended, and what its proofs found wrong.
#[must_use]
pub fn after(config: &RunConfig, run: &RunProgress, state: &RunState) -> (Vec<Finding>, Ended) {
    let asked = run.nodes.values().any(|progress| progress.proved);
    let mut found = if asked { verify::findings(state) } else { Vec::new() };
    if config.intent == Intent::Up && run.cleared && !run.reconciles {
        found.extend(reconcile::ignored_settings(
            run.nodes.values().filter_map(|node| node.facts.as_ref()),
        ));
    }
    let stopped = run.nodes.values().any(|s| s.ended.values().any(|o| *o == StepOutcome::Stopped));
    let last = config.steps().last();
    let inside = run.nodes.iter().filter(|(name, _)| config.changes() || !run.is_outside(name));
    let at_end = inside.map(|(_, progress)| progress).all(|progress| {
        last.and_then(|step| progress.ended.get(step)).is_some_and(|o| went_well(config.intent, *o))
    });
    // What was told while members were asked counts as much as what is judged from their answers.
    let refuted = |f: &Finding| matches!(f.id.as_str(), "no-answer" | "restarted");
    let agree = state.nodes.iter().all(|n| n.is_outside() || n.member.is_some())
        && !state.findings.iter().any(refuted)
        && !found.iter().any(|f| f.severity == Severity::Stop);
    // With etcd's own users, a healthy cluster refuses to write for us.
    let proved = state.read_by.as_ref().is_some_and(|(_, same)| *same) || !verify::sees_all(state);
    let note = |f: &Finding| matches!(f.id.as_str(), "etcd-users" | "release-kept");
    let to_look_at = found.iter().chain(&state.findings).any(|f| !note(f));
    let differs = run.nodes.values().any(|s| s.ended.values().any(|o| *o == StepOutcome::Differs));
    if differs && run.reconciles && agree && at_end {
        let wrong = "a node differs from the file in a way that was not in the plan";
        let right = format!("Run `quorate check {}` to see how.", config.cluster.name);
        found.push(findings::found("cannot-change", None, &[("wrong", &wrong), ("right", &right)]));
    }
    let ended = match config.intent {
        _ if !run.cleared && config.changes() && !state.stopping => Ended::Refused,
        _ if run.came_second() => Ended::Refused,
        Intent::Up
            if run.write_proof == WriteProof::Over && at_end && agree && proved && !differs =>
        {
            Ended::Well
        }
        Intent::Reset if at_end => Ended::Well,
        Intent::Up | Intent::Reset if stopped || state.stopping => Ended::Stopped,
        Intent::Up | Intent::Reset => Ended::Incomplete,
        Intent::Check | Intent::Members if stopped => Ended::Stopped,
        Intent::Check | Intent::Members if !asked || !at_end || !agree => Ended::Incomplete,
        Intent::Check if differs || to_look_at => Ended::WithFindings,
        Intent::Check | Intent::Members => Ended::Well,
    };
    (found, ended)
}
