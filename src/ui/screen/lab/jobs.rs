//! The lab's slow work, and where its results go.

use std::path::PathBuf;

use super::{
    Effect, LabState, disposable,
    exercise::{self, ExerciseJob, ExerciseReport},
    other_ca,
    pages::Pages,
    predictions, report,
};
use crate::{
    app::report_file::SavedReport,
    cluster::MemberName,
    logic::{script::Script, student::Student},
    runtime::fetch::offer::Offer,
    ui::screen::frame::{Context, JobError},
};

pub enum LabJob {
    /// Compare a node's CA with the cluster's; responds with [`LabResult::OtherCaFound`] if they
    /// differ.
    FindOtherCa(MemberName),
    /// Make these the cluster's certificates; responds with [`LabResult::CertificatesAdopted`].
    AdoptCertificates(Box<Offer>),
    /// Set up, check or clean up an exercise; responds with [`LabResult::Exercise`].
    Exercise(Box<ExerciseJob>),
    /// Run a read-only script that answers a prediction; responds with [`LabResult::Observed`].
    Observe { node: MemberName, script: Box<Script> },
    /// Look up whether a drill may break these machines; responds with [`LabResult::Disposable`] if so.
    RecallDisposable,
    /// Save that it may; responds only with [`LabResult::DisposableNotRemembered`].
    RememberDisposable,
    /// Write a report of this run; responds with [`LabResult::ReportWritten`].
    Report,
    /// Put the name into a saved report; responds with [`LabResult::ReportWritten`].
    SignReport { path: PathBuf, student: Student },
}

pub enum LabResult {
    /// The practice machines are built. The page shows an error as it is, below its own headline.
    BuildFinished(Result<(), JobError>),
    OtherCaFound(Box<Offer>),
    CertificatesAdopted(Result<(), JobError>),
    Exercise(ExerciseReport),
    /// The script's output.
    Observed(Result<String, JobError>),
    Disposable,
    DisposableNotRemembered(JobError),
    /// The path of the saved report.
    ReportWritten(Result<SavedReport, JobError>),
}

pub(crate) fn on_done(
    cx: &mut Context,
    lab: &mut LabState,
    pages: &mut Pages,
    result: LabResult,
) -> Vec<Effect> {
    match result {
        LabResult::BuildFinished(result) => pages.building.on_finished(result),
        LabResult::Observed(output) => {
            return predictions::on_script_ended(cx, lab, &output).into_iter().collect();
        }
        LabResult::Disposable => return vec![disposable::allow(lab)],
        LabResult::DisposableNotRemembered(error) => disposable::on_not_remembered(cx, &error),
        LabResult::Exercise(report) => return exercise::on_report(cx, lab, report),
        LabResult::OtherCaFound(offer) => {
            return Vec::from_iter(other_ca::on_found(cx, lab, offer));
        }
        LabResult::CertificatesAdopted(result) => return other_ca::on_adopted(cx, result),
        LabResult::ReportWritten(result) => {
            return Vec::from_iter(report::on_report_written(cx, lab, result));
        }
    }
    Vec::new()
}
