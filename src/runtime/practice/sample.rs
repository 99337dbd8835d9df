//! The sample: machines that `scripts/try` has built to show a setup. They belong to no lab, so the
//! wizard offers to replace them with the user's own.

use std::path::Path;

use super::{Error, LabDir, Machine, machines, network, on_each};

/// What a start of the machines does about the sample.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SampleAction {
    /// New machines become the sample, unless they have a student, a token or a course.
    Create,
    /// New machines replace the sample. Any other machines stay.
    Replace,
}

/// Whether the machines in `dir` are the sample.
pub fn is_sample(dir: &Path) -> bool {
    let settings = LabDir::open(dir).and_then(|lab_dir| lab_dir.settings());
    settings.is_some_and(|settings| settings.is_sample)
}

/// Deletes the machines and their cluster if they are the sample. Keeps the image.
pub(super) fn discard(lab_dir: &LabDir) -> Result<(), Error> {
    let Some(sample) = lab_dir.settings().filter(|settings| settings.is_sample) else {
        return Ok(());
    };

    let machines = machines(lab_dir, &sample)?;
    on_each(&machines.iter().collect::<Vec<_>>(), Machine::kill)?;
    network::down(lab_dir)?;
    lab_dir.remove_machines()
}
