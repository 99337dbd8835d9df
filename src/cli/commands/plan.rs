//! What `up` would do, and the number that ties a review to a run.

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
        args::{How, Target},
        error::refused,
        support::{
            artifacts,
            find::Found,
            launch::{opened, planned, vault},
            lock_file,
            machines::over_ssh,
        },
    },
    cluster::{Cluster, Identity, MemberName, Release},
    engine::{Vault, VaultError, evaluate, observe},
    event::{Finding, Intent, Severity},
    exit::Exit,
    plain::{ask, lines},
    plan::Rules,
    steps::{
        Facts, Material, Request,
        reconcile::{Assessment, FileVersion, Inputs},
        render::{
            plan_text::{Basis, PlanText},
            shell_script,
        },
    },
};

#[derive(Debug, Args)]
pub(crate) struct Plan {
    #[command(flatten)]
    pub target: Target,
    /// Print the plan as a script that needs only ssh
    #[arg(long = "as", value_name = "FORM")]
    pub form: Option<Form>,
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
pub(crate) enum Form {
    /// A POSIX shell script
    Sh,
}

pub(crate) fn plan(how: &How, args: &Plan) -> Result<Exit> {
    let found = opened(how, &args.target)?;
    let cluster = &found.cluster;
    let materials = materials(&found)?;
    let (facts, assessment, basis) = if args.live {
        let (facts, assessment) = survey(&found, &materials, args.accept_new_host_keys)?;
        (facts, Some(assessment), Basis::Asked)
    } else {
        let assumed = Facts::assumed(args.release).wanting(&found.etcd);
        let names = cluster.members.iter().map(|m| m.name.clone());
        let facts = names.map(|name| (name, assumed.clone())).collect();
        (facts, None, Basis::Assumed(args.release))
    };
    let text = if args.form == Some(Form::Sh) {
        shell_script::as_sh(cluster, &materials, &facts, basis)
    } else {
        let mut plan = PlanText::new(cluster, &materials, &facts, basis);
        if let Some(assessment) = &assessment {
            plan = plan.with_changes(&materials, &facts, assessment, assessment.plan());
        }
        if args.save {
            let number = plan.number();
            let file = artifacts::ticket(&found, &number, &plan.ticket())
                .map_err(|error| refused(format!("not saved: {error}")))?;
            let told = format!(
                "quorate: saved as {}; to run it: quorate up {} --plan {number}\n",
                file.display(),
                cluster.name
            );
            io::stderr().write_all(told.as_bytes())?;
        }
        if how.json { json(cluster, &plan)? } else { plan.text(&plan.table(), how.verbose) }
    };
    io::stdout().write_all(text.as_bytes())?;
    if args.live { in_the_way(&found, &facts) } else { Ok(Exit::Success) }
}

/// Says why `up` would refuse, if it would.
fn in_the_way(found: &Found, facts: &BTreeMap<MemberName, Facts>) -> Result<Exit> {
    let Ok(plan) = planned(found, Intent::Up) else { return Ok(Exit::Success) };
    let (_, findings) = evaluate::before(&plan, &evaluate::Overview::new(&plan, facts.clone()));
    for line in findings.iter().flat_map(|finding| lines::told(finding, lines::Paint(false))) {
        writeln!(io::stderr(), "{line}")?;
    }
    let stops = findings.iter().any(|finding| finding.severity == Severity::Stop);
    Ok(if stops { Exit::Refused } else { Exit::Success })
}

/// What is copied. Where there are no files yet, that is said, and stands in.
fn materials(found: &Found) -> Result<BTreeMap<MemberName, Material>> {
    match Vault::open(&found.cluster, &found.etcd) {
        Ok(vault) => Ok(vault.materials().clone()),
        Err(VaultError::Unreadable { what, path, error })
            if error.kind() == io::ErrorKind::NotFound =>
        {
            let note = format!(
                "quorate: {what} {} does not exist yet, so the plan cannot show its content. To \
                 create it: quorate certs issue\n",
                path.display()
            );
            io::stderr().write_all(note.as_bytes())?;
            let key = |name: &MemberName| -> PathBuf { found.cluster.tls.key_of(name) };
            let members = found.cluster.members.iter();
            Ok(members
                .map(|m| (m.name.clone(), Material::assumed(key(&m.name), Arc::clone(&found.etcd))))
                .collect())
        }
        // Told in the same words as everywhere.
        Err(_) => vault(found).map(|vault| vault.materials().clone()),
    }
}

fn survey(
    found: &Found,
    materials: &BTreeMap<MemberName, Material>,
    accept_new: bool,
) -> Result<(BTreeMap<MemberName, Facts>, Assessment)> {
    let prompter = Arc::new(ask::OnTerminal);
    let known = lock_file::open(found)?.and_then(|lock| lock.read());
    let connect = over_ssh(found, prompter, accept_new);
    let mut facts = observe::survey_all(
        &found.cluster,
        materials,
        Vault::open(&found.cluster, &found.etcd).ok().as_ref(),
        &connect,
        known.as_ref(),
    )
    .map_err(|findings| {
        let told = |f: &Finding| lines::told(f, lines::Paint(false)).join("\n");
        let told: Vec<_> = findings.iter().map(told).collect();
        refused(format!("some machines could not be checked\n{}", told.join("\n")))
    })?;
    let inputs = Inputs {
        cluster: &found.cluster,
        request: &Request::default(),
        known: known.as_ref(),
        digest: &FileVersion::digest(&found.cluster, materials),
        rules: Rules::ALL,
    };
    let assessment = Assessment::new(inputs, &mut facts);
    Ok((facts, assessment))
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
