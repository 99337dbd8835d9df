//! Finds the student who submitted a file, from its folder.

use std::{
    collections::{BTreeMap, BTreeSet},
    path::Path,
};

use super::{Row, clean};
use crate::base::words::without_accents;

/// Moodle names a submission's folder, or else each of its files, `NAME_ID_assignsubmission_…`.
const MOODLE_MARKER: &str = "_assignsubmission_";

/// Gives each row its student's folder, and the name that follows from it.
pub(super) fn assign(rows: &mut [Row]) {
    let folders = own_folders(rows);
    for (row, own_folder) in rows.iter_mut().zip(folders) {
        let moodle = row.file.split('/').find_map(|part| part.split_once(MOODLE_MARKER));
        let moodle = moodle.map(|(name_and_id, _)| clean(name_and_id));

        // Moodle knows who has logged in. Any other folder's name can be an alias or a number.
        if let Some(name) = moodle.as_deref().and_then(full_name)
            && row.student.as_deref().is_none_or(|stated| !is_same_person(stated, name))
        {
            row.student = Some(name.to_owned());
        }

        row.folder = moodle.or(own_folder);
        if row.student.is_none() {
            row.student = row.folder.as_deref().and_then(|path| path.rsplit('/').next()).map(clean);
        }
    }
}

/// `None` for a single word, such as the "Participant" of anonymous grading.
fn full_name(name_and_id: &str) -> Option<&str> {
    name_and_id.rsplit_once('_').map(|(name, _)| name).filter(|name| name.contains(' '))
}

/// Allows for another order, missing accents, initials, and a name that is left out.
fn is_same_person(one: &str, other: &str) -> bool {
    let [one, other] = [one, other].map(|name| {
        let name = without_accents(name);
        let words = name.split(|c: char| !c.is_alphanumeric()).filter(|word| word.len() > 1);
        words.map(str::to_owned).collect::<BTreeSet<_>>()
    });
    !one.is_disjoint(&other) && (one.is_subset(&other) || other.is_subset(&one))
}

/// What is below a folder.
#[derive(Default)]
struct Contents<'a> {
    files: usize,
    reports: Vec<&'a Row>,
}

impl Contents<'_> {
    /// A folder with the reports of several students belongs to a group.
    fn has_one_author(&self) -> bool {
        let Some(first) = self.reports.first() else { return true };
        self.reports.iter().all(|report| match (first.name_key(), report.name_key()) {
            (Some(name), Some(other)) => name == other,
            _ => first.is_same_lab(report),
        })
    }
}

/// For each row, the outermost folder with only one student's work, below that of the whole class.
fn own_folders(rows: &[Row]) -> Vec<Option<String>> {
    let mut folders: BTreeMap<&Path, Contents<'_>> = BTreeMap::new();
    for row in rows {
        for folder in parents(row) {
            let contents = folders.entry(folder).or_default();
            contents.files += 1;
            if row.cluster_id.is_some() {
                contents.reports.push(row);
            }
        }
    }
    folders.retain(|_, contents| contents.files < rows.len() && contents.has_one_author());

    let outermost = rows.iter().map(|row| {
        let folder = parents(row).filter(|folder| folders.contains_key(folder)).last()?;
        Some(folder.display().to_string())
    });
    outermost.collect()
}

fn parents(row: &Row) -> impl Iterator<Item = &Path> {
    Path::new(&row.file).ancestors().skip(1).filter(|folder| folder.file_name().is_some())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_has_many_spellings_but_a_shared_surname_is_not_enough() {
        for name in ["muller, zoe", "Z. Müller", "Zoë Anna Müller", "Zoe\u{308}"] {
            assert!(is_same_person(name, "Zoë Müller"), "{name}");
        }
        for name in ["Hans Müller", "José Núñez", "X"] {
            assert!(!is_same_person(name, "Zoë Müller"), "{name}");
        }
    }
}
