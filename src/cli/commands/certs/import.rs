//! `certs sort` and `certs request`: imports a folder of certificates, and writes signing requests.

mod read;

use std::{
    fs,
    io::{self, Write},
    path::Path,
};

use color_eyre::eyre::{Result, WrapErr};

pub(crate) use self::read::{
    FolderScan, describe_read_error, next_request_dir, read, read_request_keys,
};
use super::table::print_checks;
use crate::{
    cli::{
        args::{GlobalArgs, Target},
        error::{refusal_error, usage_error},
        exit::Exit,
        support::{
            find::{LoadedCluster, find},
            user_files::parse_path,
        },
    },
    cluster::{Cluster, Secret},
    pki::{
        Need, Set, gitignore,
        request::request_with_names,
        sort::{Column, File, Sorted},
    },
    runtime::ssh::prompt::{Prompt, Prompter, Reply},
    ui::plain::{ask::TerminalPrompter, lines::Paint},
};

/// After this many wrong passphrases, a file is skipped.
const MAX_PASSPHRASE_ATTEMPTS: usize = 3;

pub(crate) fn sort(
    global: &GlobalArgs,
    folder: &Path,
    target: &Target,
    into: Option<&Path>,
) -> Result<Exit> {
    let loaded = find(target)?;
    let folder = folder.to_str().map_or_else(|| folder.to_owned(), parse_path);
    let scan = read(&folder).map_err(usage_error)?;
    let mut sorted = unlock_and_sort(&scan.files, &scan.folder, &TerminalPrompter, &mut Vec::new());
    let request_keys = sorted.take_keys(&read_request_keys(cluster_dir(&loaded)));
    let assignment = sorted.serve(&needs(&loaded.cluster));
    let now = jiff::Timestamp::now().as_second();
    let columns = sorted.judge(&assignment, |_| now);
    let paint = Paint(global.output_options().color);
    let mut out = io::stdout();
    let counts = sorted.counts();
    writeln!(
        out,
        "{}: {} root, {} intermediate and {} other certificates, {} {}",
        folder.display(),
        counts.roots,
        counts.between,
        counts.leaves,
        counts.keys,
        if counts.keys == 1 { "key" } else { "keys" }
    )?;
    for column in &columns {
        if column.rows.is_empty() {
            writeln!(
                out,
                "{}\n  {} no certificate for this member",
                column.member,
                paint.red("✗")
            )?;
        } else {
            writeln!(out, "{}  ({})", column.member, column.facts.files.join(", "))?;
            print_checks(&mut out, paint, &column.rows)?;
        }
    }
    for file in request_keys {
        writeln!(out, "key found with its request: {file}")?;
    }
    for (file, message) in collect_problems(&sorted, scan.skipped) {
        writeln!(out, "{} {file} {message}", paint.yellow("!"))?;
    }
    if !columns.iter().all(Column::serves) {
        writeln!(
            io::stderr(),
            "quorate: to ask your CA team for what is missing: quorate certs \
                                request"
        )?;
        return Ok(Exit::Incomplete);
    }
    if let Some(into) = into {
        write(&assignment.set().wrap_err("failed to write the certificates as PEM")?, into)?;
        let paths = assignment.paths();
        writeln!(io::stderr(), "quorate: for cluster.toml:\n[tls]")?;
        for (key, path) in [("ca", paths.ca), ("cert", paths.cert), ("key", paths.key)] {
            writeln!(io::stderr(), "{key} = \"{}\"", into.join(path).display())?;
        }
    }
    Ok(Exit::Success)
}

pub(crate) fn request(target: &Target, into: Option<&Path>) -> Result<Exit> {
    let loaded = find(target)?;
    let into = match into {
        Some(folder) => folder.to_owned(),
        None => next_request_dir(cluster_dir(&loaded)).map_err(usage_error)?,
    };
    let members: Vec<_> = loaded.cluster.members.iter().collect();
    let set = request_with_names(loaded.cluster.name.as_str(), &members, &loaded.extra_names, &[])
        .wrap_err("failed to create the requests")?;
    write(&set, &into)?;
    Ok(Exit::Success)
}

fn cluster_dir(loaded: &LoadedCluster) -> &Path {
    loaded.file.parent().unwrap_or(Path::new("."))
}

fn write(set: &Set, into: &Path) -> Result<()> {
    fs::create_dir_all(into).wrap_err_with(|| format!("failed to create {}", into.display()))?;
    let written = set.write_set(into).map_err(|error| refusal_error(error.to_string()))?;
    gitignore::name_keys(into, set.keys()).wrap_err("failed to write .gitignore")?;
    for path in written {
        writeln!(io::stdout(), "{}", path.display())?;
    }
    Ok(())
}

fn needs(cluster: &Cluster) -> Vec<Need> {
    let members = cluster.members.iter();
    members.map(|member| Need::member(member.name.clone(), member.address.ip())).collect()
}

/// Returns all problems as (file, message) pairs, with repeated messages collapsed.
pub(crate) fn collect_problems(
    sorted: &Sorted,
    skipped: Vec<(String, String)>,
) -> Vec<(String, String)> {
    let mut problems = sorted.troubles.clone();
    let reason = "was skipped: it needs a passphrase";
    problems.extend(sorted.locked.iter().map(|file| (file.clone(), reason.to_owned())));
    problems.extend(skipped);
    read::collapse_repeats(&problems)
}

/// Classifies the files, and prompts for the passphrase of each encrypted one.
///
/// Tries `passphrases` first, and appends each new one that works.
pub(crate) fn unlock_and_sort(
    files: &[File],
    folder: &Path,
    prompter: &dyn Prompter,
    passphrases: &mut Vec<Secret>,
) -> Sorted {
    let mut sorted = Sorted::of(files, passphrases);
    let mut attempted = Vec::new();
    while let Some(file) = sorted.locked.iter().find(|f| !attempted.contains(*f)).cloned() {
        for attempt in 0..MAX_PASSPHRASE_ATTEMPTS {
            let prompt = Prompt::Passphrase { file: folder.join(&file), is_retry: attempt > 0 };
            let Some(Reply::Secret(passphrase)) = prompter.ask(&prompt) else { return sorted };
            passphrases.push(passphrase);
            sorted = Sorted::of(files, passphrases);
            if !sorted.locked.contains(&file) {
                break;
            }
            passphrases.pop();
        }
        attempted.push(file);
    }
    sorted
}
