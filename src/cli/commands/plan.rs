//! `quorate plan`: shows what `up` would do, with an ID that ties the reviewed plan to a run.

mod json;

use std::{
    io::{self, Write},
    path,
};

use clap::{Args, ValueEnum};
use color_eyre::eyre::Result;

use crate::{
    app::{
        Exit,
        cluster_file::LoadedCluster,
        keys::{fetch_advice, missing_with},
        plan::{PlanFiles, assumed_surveys, puppet_manifest, survey_nodes},
    },
    cli::{
        args::{GlobalArgs, Target},
        error::{finding_lines, usage_error},
        keys::{self, Need},
        plain_run::{load_cluster, plain_connector},
        stream,
    },
    cluster::Release,
    logic::{
        findings::{Diagnosis, Key, found, values},
        render::{
            plan_text::{Basis, PlanText},
            puppet::MIRROR_LOGIN_FILE,
            shell_script,
        },
    },
    pki::files::read_pem,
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
    let mut loaded = load_cluster(global, &args.target)?;
    let connector = plain_connector(global, &loaded, args.accept_new_host_keys);
    let need = if args.live { Need::All } else { Need::None };
    keys::obtain(global, &args.target, &mut loaded, &connector, need)?;

    if args.form == Some(PlanFormat::Puppet) {
        return print_manifest(&loaded, args);
    }

    let files = PlanFiles::open(&loaded, args.form.is_none())?;
    note_missing_files(&loaded, &files, args.live)?;

    let (surveys, assessed) = if args.live {
        let (surveys, assessed) = survey_nodes(&loaded, &files, &connector)?;
        (surveys, Some(assessed))
    } else {
        (assumed_surveys(&loaded, &files.node_files, args.release), None)
    };
    let basis = if args.live { Basis::Surveyed } else { Basis::Assumed(args.release) };
    let preflight = args.live.then(|| files.preflight(&loaded, surveys.clone())).flatten();
    let is_refused = preflight.as_ref().is_some_and(|all| all.iter().any(Diagnosis::is_blocker));
    let exit = if is_refused { Exit::Refused } else { Exit::Success };

    let cluster = &loaded.cluster;
    let node_files = &files.node_files;
    let text = if args.form == Some(PlanFormat::Sh) {
        let file = path::absolute(&loaded.file)?;
        let jump = loaded.cluster.jump.as_deref();
        shell_script::as_sh(&file, jump, cluster, node_files, &surveys, basis)
    } else {
        let argument = loaded.argument();
        let surveys = assessed.as_ref().map_or(&surveys, |nodes| &nodes.surveys);
        let mut plan = PlanText::new(cluster, node_files, surveys, basis)
            .for_cluster(&argument)
            .used_for(loaded.cluster.purpose.application());
        if let Some(assessment) = assessed.as_ref().map(|nodes| &nodes.assessment) {
            plan = plan.with_changes(node_files, surveys, assessment, assessment.plan());
        }
        if args.save {
            save(&loaded, &files, &plan, &argument)?;
        }
        match (global.json, &preflight) {
            (true, Some(findings)) => json::format(cluster, &plan, findings, exit),
            (true, None) => json::format(cluster, &plan, &files.local_findings(&loaded), exit),
            (false, _) => plan.text(&plan.table(), global.verbose),
        }
    };
    stream::stdout().write_all(text.as_bytes())?;

    if files.renewal.is_some() && !args.save && !global.quiet {
        let note = "`up` issues certificates with the new names, so its plan gets another number; \
                    to keep one, use --live --save";
        writeln!(stream::stderr(), "quorate: {note}")?;
    }
    for line in finding_lines(&preflight.unwrap_or_default()) {
        writeln!(stream::stderr(), "{line}")?;
    }
    Ok(exit)
}

fn warn(warning: Option<String>) -> io::Result<()> {
    warning.map_or(Ok(()), |warning| writeln!(stream::stderr(), "quorate: {warning}"))
}

/// Names the first key or certificate whose content the plan cannot show.
fn note_missing_files(loaded: &LoadedCluster, files: &PlanFiles, is_live: bool) -> io::Result<()> {
    if let Some(key) = missing_with(loaded, &read_pem).first() {
        if !is_live {
            writeln!(stream::stderr(), "quorate: {key}. {}", fetch_advice(loaded))?;
        }
    } else if let Some((what, path)) = &files.missing {
        let folder = loaded.ca_folder_argument();
        let problem = found(Key::NO_CERTIFICATES_SOME, None, values!(folder = folder));
        writeln!(
            stream::stderr(),
            "quorate: {what} {} does not exist yet, so the plan cannot show its content. {}",
            path.display(),
            problem.remedy_for(&loaded.argument())
        )?;
    }
    Ok(())
}

/// `argument` names the cluster in a command.
fn save(
    loaded: &LoadedCluster,
    files: &PlanFiles,
    plan: &PlanText<'_>,
    argument: &str,
) -> Result<()> {
    let file = files.save(loaded, plan)?;
    let message = format!(
        "quorate: saved as {}; to run it: quorate up {argument} --plan {}\n",
        file.display(),
        plan.number()
    );
    Ok(stream::stderr().write_all(message.as_bytes())?)
}

fn print_manifest(loaded: &LoadedCluster, args: &PlanArgs) -> Result<Exit> {
    if args.live {
        return Err(usage_error("a Puppet manifest is for new machines; leave out --live"));
    }
    let manifest = puppet_manifest(loaded, args.release)?;
    warn(loaded.cluster.etcd.source.mirror().and_then(|url| url.login).map(|_| {
        format!(
            "the manifest leaves out the mirror's login; on every machine, write USER:PASSWORD, as \
             it is in the URL, to {MIRROR_LOGIN_FILE}, with mode 0600"
        )
    }))?;
    stream::stdout().write_all(manifest.as_bytes())?;
    Ok(Exit::Success)
}
