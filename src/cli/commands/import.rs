//! `quorate import`: writes the cluster file of a cluster that is already running.

use std::{
    io::Write,
    path::{self, PathBuf},
};

use clap::Args;
use color_eyre::eyre::Result;
use serde_json::json;

use crate::{
    app::{
        self, Exit,
        connector::new_connector,
        importing::{self, PendingImport},
    },
    base::input_file::{self, FileKind},
    cli::{
        args::GlobalArgs,
        error::usage_error,
        output::{print_note, terminal_width},
        stream,
    },
    logic::script::quote,
    runtime::{import::Entry, ssh::Cancel},
    ui::plain::{ask, lines::Paint, wrap::for_terminal},
};

#[derive(Debug, Args)]
pub(crate) struct ImportArgs {
    /// Any machine of the cluster whose member is up
    #[arg(value_name = "[USER@]HOST[:PORT]")]
    pub host: String,
    /// The folder for the cluster file; its name becomes the cluster's
    #[arg(long, value_name = "DIR")]
    pub into: PathBuf,
    /// Copy the members' private keys to this computer without asking; `status` needs them
    #[arg(long)]
    pub copy_keys: bool,
    /// The SSH port of all machines
    #[arg(long, value_parser = clap::value_parser!(u16).range(1..))]
    pub port: Option<u16>,
    /// The private SSH key for all machines
    #[arg(long, value_name = "FILE")]
    pub identity: Option<PathBuf>,
    /// The file with the machines' host keys
    #[arg(long, value_name = "FILE")]
    pub known_hosts: Option<PathBuf>,
    /// Accept the host keys of new machines, but never a changed key
    #[arg(long)]
    pub accept_new_host_keys: bool,
}

/// Refuses a wrong file before any connection. A missing one is left to the login.
fn check_file(path: Option<&path::Path>, kind: FileKind) -> Result<()> {
    let Some(path) = path.filter(|path| path.exists()) else { return Ok(()) };
    match input_file::open(path, kind) {
        Ok(_) => Ok(()),
        Err(error) => Err(usage_error(format!("failed to read {}: {error}", path.display()))),
    }
}

pub(crate) fn import(global: &GlobalArgs, args: &ImportArgs) -> Result<Exit> {
    check_file(args.identity.as_deref(), FileKind::SSH_KEY)?;
    check_file(args.known_hosts.as_deref(), FileKind::KNOWN_HOSTS)?;

    let mut entry = Entry::parse(&args.host).map_err(app::Error::from)?;
    entry.login.port = args.port.or(entry.login.port);
    if let Some(identity) = &args.identity {
        entry.login.identity = Some(path::absolute(identity)?);
    }
    entry.login.known_hosts = args.known_hosts.as_ref().map(path::absolute).transpose()?;

    // The same import can be repeated to add the keys, so a cluster file is no error yet.
    let has_file = importing::existing_file(&args.into)?.is_some();
    if has_file {
        let folder = args.into.join("").display().to_string();
        let note = format!(
            "{folder} already has a cluster file, which the import does not replace. To open that \
             cluster: quorate {}",
            quote(&folder)
        );
        print_note(global, &note)?;
    }

    let ssh = new_connector(global.prompter(), args.accept_new_host_keys);
    let import = PendingImport::discover(&ssh, &entry, &args.into, &Cancel::default())?;

    let found = import.summary();
    let paint = Paint(global.output_options().color);
    print_note(global, &found.headline)?;
    for note in &found.notes {
        print_note(global, &format!("{} {note}", paint.warning("!")))?;
    }

    let copy_keys =
        args.copy_keys || ask_to_copy_keys(global, found.key_question.as_deref(), &args.into)?;
    let saved = import.save(copy_keys)?;

    let mut out = stream::stdout();
    let file = saved.file.display().to_string();
    if global.json {
        let result = json!({
            "file": file,
            "status_works": saved.status_works,
            "says": saved.verdict,
            "notes": found.notes,
        });
        writeln!(out, "{result:#}")?;
    } else if global.quiet {
        writeln!(out, "{file}")?;
    } else {
        let verb = if has_file { "Kept" } else { "Saved" };
        writeln!(out, "{} {verb} {file}. No machine was changed.", paint.green("✓"))?;
        writeln!(out, "{}", for_terminal(&saved.verdict, import.repair(), terminal_width()))?;
    }
    Ok(if saved.status_works { Exit::Success } else { Exit::NeedsAttention })
}

/// Returns whether the user agrees. Without a `question`, there is no key to copy.
fn ask_to_copy_keys(
    global: &GlobalArgs,
    question: Option<&str>,
    into: &path::Path,
) -> Result<bool> {
    let Some(question) = question else { return Ok(false) };
    let prompt = format!("{question}\nCopy to {}? (yes or no) ", into.display());
    if !global.json
        && let Some(has_agreed) = ask::confirm(&prompt, "yes")
    {
        return Ok(has_agreed);
    }

    print_note(global, "There is no terminal to ask whether to copy keys; use --copy-keys.")?;
    Ok(false)
}
