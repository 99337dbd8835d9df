//! `quorate plan`: shows what `up` would do, with an ID that ties the reviewed plan to a run.

use std::{
    collections::BTreeMap,
    io::{self, Write},
    path::PathBuf,
    sync::Arc,
};

use clap::{Args, ValueEnum};
use color_eyre::eyre::Result;

use crate::{
    cli::{
        args::{GlobalArgs, Target},
        error::{refusal_error, usage_error},
        exit::Exit,
        support::{
            artifacts,
            find::LoadedCluster,
            launch::{load_cluster, open_renewed_vault, open_vault, run_config, write_renewals},
            lock_file,
            machines::ssh_connector,
            renewal,
        },
    },
    cluster::{Cluster, Identity, MemberName, Release},
    event::{Finding, Intent, Severity},
    logic::{
        plan::Rules,
        reconcile::{Assessment, Inputs},
        render::{
            plan_text::{Basis, PlanText},
            puppet, shell_script,
        },
        steps::{NodeContext, NodeFiles, Request, SurveyedNode, firewall::FirewallPlan},
        survey::{Facts, records::FileVersion},
    },
    runtime::engine::{RunConfig, Vault, VaultError, evaluate, observe},
    ui::plain::{ask, lines},
};

#[derive(Debug, Args)]
pub(crate) struct PlanArgs {
    #[command(flatten)]
    pub target: Target,
    /// Print the plan as a shell script or a Puppet manifest
    #[arg(long = "as", value_name = "FORM")]
    pub form: Option<PlanFormat>,
    /// Check the machines first, instead of assuming that they are new
    #[arg(long)]
    pub live: bool,
    /// Save the plan next to the cluster file; `up --plan` runs only that plan
    #[arg(long, requires = "live", conflicts_with = "form")]
    pub save: bool,
    /// The release to assume for the machines
    #[arg(long, default_value = "bookworm")]
    pub release: Release,
    /// Accept the host keys of new machines, but never a changed key
    #[arg(long)]
    pub accept_new_host_keys: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum PlanFormat {
    /// A POSIX shell script
    Sh,
    /// A Puppet manifest for a new cluster
    Puppet,
}

pub(crate) fn plan(global: &GlobalArgs, args: &PlanArgs) -> Result<Exit> {
    let loaded = load_cluster(global, &args.target)?;
    let cluster = &loaded.cluster;
    if args.form == Some(PlanFormat::Puppet) {
        return print_manifest(&loaded, args);
    }
    let mut vault = open_vault(&loaded).ok();
    // A script refers to the keys on this computer, so it cannot have one that is not written yet.
    let renewable = vault.as_ref().filter(|_| args.form.is_none());
    let renewal = renewable.and_then(|vault| renewal::add_extra_names(&loaded, vault));
    let renewals = renewal.as_slice();
    if renewal.is_some() {
        vault = Some(open_renewed_vault(&loaded, renewals)?);
    }
    let node_files = match &vault {
        Some(vault) => vault.node_files().clone(),
        None => load_node_files(&loaded)?,
    };
    let (surveys, assessment, basis) = if args.live {
        let (surveys, assessment) =
            survey(&loaded, &node_files, vault.as_deref(), args.accept_new_host_keys)?;
        (surveys, Some(assessment), Basis::Surveyed)
    } else {
        (assumed_surveys(&loaded, args.release), None, Basis::Assumed(args.release))
    };
    let text = if args.form == Some(PlanFormat::Sh) {
        shell_script::as_sh(cluster, &node_files, &surveys, basis)
    } else {
        let mut plan = PlanText::new(cluster, &node_files, &surveys, basis);
        if let Some(assessment) = &assessment {
            plan = plan.with_changes(&node_files, &surveys, assessment, assessment.plan());
        }
        if args.save {
            write_renewals(renewals)?;
            let plan_id = plan.number();
            let file = artifacts::save_plan(&loaded, &plan_id, &plan.ticket())
                .map_err(|error| refusal_error(format!("not saved: {error}")))?;
            let message = format!(
                "quorate: saved as {}; to run it: quorate up {} --plan {plan_id}\n",
                file.display(),
                cluster.name
            );
            io::stderr().write_all(message.as_bytes())?;
        }
        if global.json { json(cluster, &plan)? } else { plan.text(&plan.table(), global.verbose) }
    };
    io::stdout().write_all(text.as_bytes())?;
    if renewal.is_some() && !args.save && !global.quiet {
        let note = "`up` issues certificates with the extra names, so its plan gets another number; \
                    to keep one, use --live --save";
        writeln!(io::stderr(), "quorate: {note}")?;
    }
    match vault.filter(|_| args.live) {
        Some(vault) => report_preflight(&loaded, &surveys, vault),
        None => Ok(Exit::Success),
    }
}

fn assumed_surveys(loaded: &LoadedCluster, release: Release) -> BTreeMap<MemberName, SurveyedNode> {
    let assumed = SurveyedNode::new(Facts::assumed(release), &loaded.etcd);
    let members = loaded.cluster.members.iter();
    let mut surveys: BTreeMap<_, _> =
        members.map(|member| (member.name.clone(), assumed.clone())).collect();
    FirewallPlan::new(&loaded.cluster, loaded.firewall.as_ref(), &surveys, &[]).share(&mut surveys);
    surveys
}

fn print_manifest(loaded: &LoadedCluster, args: &PlanArgs) -> Result<Exit> {
    let cluster = &loaded.cluster;
    if args.live {
        return Err(usage_error("a Puppet manifest is for new machines; leave out --live"));
    }
    if lock_file::open(loaded)?.and_then(|lock| lock.read()).is_some() {
        return Err(refusal_error(format!(
            "{0} already exists, and a Puppet manifest is for a new cluster; to change it: quorate up {0}",
            cluster.name
        )));
    }
    let (vault, surveys) = (open_vault(loaded)?, assumed_surveys(loaded, args.release));
    let nodes: Vec<_> = NodeContext::all(cluster, vault.node_files(), &surveys).collect();
    let manifest = puppet::manifest(cluster, &nodes, Basis::Assumed(args.release));
    io::stdout().write_all(manifest.as_bytes())?;
    Ok(Exit::Success)
}

/// Prints the preflight findings, and returns [`Exit::Refused`] if any would stop `up`.
fn report_preflight(
    loaded: &LoadedCluster,
    surveys: &BTreeMap<MemberName, SurveyedNode>,
    vault: Arc<Vault>,
) -> Result<Exit> {
    let Ok(config) = run_config(loaded, Intent::Up) else { return Ok(Exit::Success) };
    let config = RunConfig { vault, ..config };
    let (_, findings) =
        evaluate::before_run(&config, &evaluate::Overview::new(&config, surveys.clone()));
    for line in findings
        .iter()
        .flat_map(|finding| lines::format_finding(&finding.finding(), lines::Paint(false)))
    {
        writeln!(io::stderr(), "{line}")?;
    }
    let blocked = findings.iter().any(|finding| finding.severity == Severity::Stop);
    Ok(if blocked { Exit::Refused } else { Exit::Success })
}

/// Loads the files for each node. If one is missing, warns and uses placeholders.
fn load_node_files(loaded: &LoadedCluster) -> Result<BTreeMap<MemberName, NodeFiles>> {
    match Vault::open(&loaded.spec) {
        Ok(vault) => Ok(vault.node_files().clone()),
        Err(VaultError::Unreadable { what, path, error })
            if error.kind() == io::ErrorKind::NotFound =>
        {
            let note = format!(
                "quorate: {what} {} does not exist yet, so the plan cannot show its content. To \
                 create it: quorate certs issue\n",
                path.display()
            );
            io::stderr().write_all(note.as_bytes())?;
            let key = |name: &MemberName| -> PathBuf { loaded.cluster.tls.key_of(name) };
            let members = loaded.cluster.members.iter();
            Ok(members
                .map(|m| {
                    (m.name.clone(), NodeFiles::placeholder(key(&m.name), Arc::clone(&loaded.etcd)))
                })
                .collect())
        }
        // Reopen the vault to get the same error message as the other commands.
        Err(_) => open_vault(loaded).map(|vault| vault.node_files().clone()),
    }
}

fn survey(
    loaded: &LoadedCluster,
    node_files: &BTreeMap<MemberName, NodeFiles>,
    vault: Option<&Vault>,
    accept_new: bool,
) -> Result<(BTreeMap<MemberName, SurveyedNode>, Assessment)> {
    let prompter = Arc::new(ask::TerminalPrompter);
    let lock = lock_file::open(loaded)?;
    let known = lock.as_ref().and_then(|lock| lock.read());
    let connector = ssh_connector(loaded, prompter, accept_new);
    let mut surveys =
        observe::survey_all(&loaded.cluster, node_files, vault, &connector, known.as_ref())
            .map_err(|findings| {
                let describe =
                    |f: &Finding| lines::format_finding(f, lines::Paint(false)).join("\n");
                let details: Vec<_> =
                    findings.iter().map(|found| describe(&found.finding())).collect();
                refusal_error(format!("some machines could not be checked\n{}", details.join("\n")))
            })?;
    let inputs = Inputs {
        cluster: &loaded.cluster,
        firewall: loaded.firewall.as_ref(),
        request: &Request::default(),
        known: known.as_ref(),
        keeps_lock: lock.is_some(),
        digest: &FileVersion::digest(&loaded.cluster, loaded.firewall.as_ref(), node_files),
        now_unix: jiff::Timestamp::now().as_second(),
        rules: Rules::ALL,
    };
    let assessment = Assessment::new(inputs, &mut surveys);
    Ok((surveys, assessment))
}

fn json(cluster: &Cluster, plan: &PlanText<'_>) -> Result<String> {
    let identity = Identity::predict(cluster);
    let value = serde_json::json!({
        "plan": plan.number(),
        "cluster": cluster.name,
        "cluster_id": identity.cluster,
        "members": identity.members,
        "changes": plan.change_lines(),
        "files": plan.files(),
        "steps": plan.steps(),
    });
    Ok(format!("{}\n", serde_json::to_string_pretty(&value)?))
}
