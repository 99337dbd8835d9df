//! `quorate certs sort`: finds the right certificates in a folder.

use std::{
    io::{self, Write},
    path::Path,
};

use color_eyre::eyre::{Result, WrapErr};

use super::{
    print_paths,
    table::{fail_with, print_checks},
};
use crate::{
    app::{
        self, Exit,
        certificates::{
            self, folder_scan,
            sorting::{SortedFolder, sort_folder},
        },
        cluster_file::LoadedCluster,
        user_files::parse_path,
    },
    cli::{
        args::{GlobalArgs, Target},
        stream,
    },
    logic::findings::{Key, found, values},
    pki::{
        Need,
        sort::{Column, Serves, Sorted},
    },
    ui::plain::{ask::TerminalPrompter, lines::Paint},
};

pub(crate) fn sort(
    global: &GlobalArgs,
    folder: &Path,
    target: &Target,
    into: Option<&Path>,
) -> Result<Exit> {
    let loaded = target.find()?;
    let folder = folder.to_str().map_or_else(|| folder.to_owned(), parse_path);
    let scan = folder_scan::read(&folder).map_err(|error| app::Error::Certificate(error.into()))?;

    let members = loaded.cluster.members.iter();
    let needs: Vec<_> =
        members.map(|member| Need::member(member.name.clone(), member.address.ip())).collect();
    let SortedFolder { sorted, assignment, request_keys, problems } =
        sort_folder(scan, loaded.dir(), &needs, &TerminalPrompter, &mut Vec::new());
    let now = jiff::Timestamp::now().as_second();
    let columns = sorted.judge(&assignment, |_| now);

    let paint = Paint(global.output_options().color);
    let mut out = Vec::new();
    print_counts(&mut out, &folder, &sorted)?;
    for column in &columns {
        print_member(&mut out, paint, column)?;
    }
    for file in request_keys {
        writeln!(out, "key found with its request: {file}")?;
    }
    for (file, message) in problems {
        writeln!(out, "{} {file} {message}", paint.warning("!"))?;
    }

    if !columns.iter().all(Column::serves) {
        let problem = found(Key::CERTIFICATES_INCOMPLETE, None, values!());
        let remedy = problem.remedy_for(&loaded.argument());
        let reason = format!("not every member has a usable certificate. {remedy}");
        return fail_with(global, &out, &reason);
    }
    stream::stdout().write_all(&out)?;
    if let Some(into) = into {
        copy_as_pem(&loaded, &sorted, &assignment, into)?;
    }
    Ok(Exit::Success)
}

fn print_counts(out: &mut dyn Write, folder: &Path, sorted: &Sorted) -> io::Result<()> {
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
    )
}

fn print_member(out: &mut dyn Write, paint: Paint, column: &Column) -> io::Result<()> {
    let member = &column.member;
    if column.rows.is_empty() {
        return writeln!(out, "{member}\n  {} no certificate for this member", paint.red("✗"));
    }
    writeln!(out, "{member}  ({})", column.facts.files.join(", "))?;
    print_checks(out, paint, &column.rows)
}

/// Writes the chosen files, and prints the `[tls]` table that names them.
fn copy_as_pem(
    loaded: &LoadedCluster,
    sorted: &Sorted,
    assignment: &Serves,
    into: &Path,
) -> Result<()> {
    let set =
        sorted.set_with_ca_key(assignment).wrap_err("failed to write the certificates as PEM")?;
    certificates::new_ca::keep_if_imported(loaded, assignment)
        .wrap_err("failed to update cluster.lock")?;
    print_paths(&certificates::replace_with(set, into)?)?;

    let paths = assignment.paths();
    writeln!(stream::stderr(), "quorate: for cluster.toml:\n[tls]")?;
    for (key, path) in [("ca", paths.ca), ("cert", paths.cert), ("key", paths.key)] {
        let path = app::user_files::relative_to(loaded.dir(), &into.join(path));
        writeln!(stream::stderr(), "{key} = \"{}\"", path.display())?;
    }
    Ok(())
}
