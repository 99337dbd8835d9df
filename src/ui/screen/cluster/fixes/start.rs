//! Carries out a fix. None changes a machine before the user has confirmed a plan or a dialog.

use std::path::Path;

use super::{find, shows_failed_change};
use crate::{
    logic::{
        findings::{FindingId, Fix, FixKind},
        steps::{Consents, Operation, Request},
    },
    ui::screen::{
        cluster::{
            ClusterDialog, ClusterJob, Effect, Live,
            jobs::{Artifact, CertificateFiles},
            operations::{self, COMPACT},
        },
        frame::{Context, Destination, Exit, JobError, PageId},
    },
};

/// Does nothing if the fix is no longer offered.
pub(crate) fn start(cx: &Context, live: &mut Live, kind: FixKind) -> Vec<Effect> {
    let Some(offer) = find(cx, live, kind) else { return Vec::new() };
    let open = |page| vec![Effect::Open(Destination::Page(page))];
    let save = |artifact| vec![Effect::Job(ClusterJob::SaveArtifact(artifact))];

    let is_advised = offer.is_advised();
    match offer.fix {
        Fix::Up => vec![Effect::Exit(Exit::Repair)],
        Fix::AcceptHostKeys => vec![Effect::Exit(Exit::Check)],
        Fix::Compact => Effect::start(COMPACT),
        Fix::Replace { node } if is_advised => Effect::start(Operation::Replace(node)),
        Fix::Replace { node } => operations::start(cx, live, Operation::Replace(node)),
        Fix::Restart => {
            Effect::start(Operation::Restart { before_ms: cx.timestamp().as_millisecond() })
        }
        Fix::Keep(keep) => Effect::start(keep),
        Fix::EnableTls => Effect::start(on_same_cluster(cx, Operation::EnableTls)),
        Fix::Recover => Effect::start(on_same_cluster(cx, Operation::Recover)),

        Fix::TakeOver { nodes } | Fix::MoveAside { nodes } | Fix::StartOver { nodes, .. } => {
            consent(cx, live, |consents| consents.move_aside.extend(nodes))
        }
        Fix::Adopt { cluster } => consent(cx, live, |consents| consents.adopt = Some(cluster)),
        Fix::AcceptOlderFile => consent(cx, live, |consents| consents.accept_older_file = true),
        Fix::RestoreWithout { gone, .. } => consent(cx, live, |consents| consents.gone = gone),
        Fix::RecoverWithout { gone } => {
            let consents = Consents { gone, ..open_request(cx, live).consents };
            Effect::start(Request { operation: Operation::Recover, consents })
        }
        Fix::Remove { member } => {
            let mut request = open_request(cx, live);
            if request.operation.replaced().is_none() {
                request.operation = Operation::Apply;
            }
            request.consents.remove.push(member);
            Effect::start(request)
        }

        Fix::Restore | Fix::Backup => open(PageId::Backups),
        Fix::Connect => open(PageId::Connect),

        Fix::Renew => save(Artifact::Certificates),
        Fix::RootUser => save(Artifact::Files(CertificateFiles::RootUser)),
        Fix::CopyRootUser => save(Artifact::Files(CertificateFiles::RootUserOfNodes)),
        Fix::IssueCertificates => save(Artifact::Files(CertificateFiles::Missing)),
        Fix::RequestCertificates => save(Artifact::Files(CertificateFiles::Requests)),

        Fix::NewCa => vec![Effect::Ask(ClusterDialog::NewCa)],
        Fix::Reset => vec![Effect::Ask(ClusterDialog::undo_all(cx))],
    }
}

/// Whether [`start`] issues certificates or keys, with no question first.
pub(crate) fn writes_files(kind: FixKind) -> bool {
    use FixKind::{CopyRootUser, IssueCertificates, Renew, RequestCertificates, RootUser};
    matches!(kind, Renew | RootUser | CopyRootUser | IssueCertificates | RequestCertificates)
}

/// Continues a fix whose first step was to write files on this computer.
pub(crate) fn on_files_written(
    cx: &mut Context,
    live: &Live,
    files: CertificateFiles,
    result: Result<String, JobError>,
) -> Vec<Effect> {
    let path = match result {
        Ok(path) => path,
        Err(error) => return vec![Effect::Ask(ClusterDialog::NotSaved(error))],
    };

    let has_failed_change = shows_failed_change(cx, live);
    let exit = match files {
        CertificateFiles::Requests => {
            cx.notice = Some(format!("Requests saved: {}", cx.path(Path::new(&path))));
            return Vec::new();
        }
        // Applications may need the new CA before the members get it, and a check finds that out.
        CertificateFiles::NewCa if !has_failed_change || cx.run.was_running => Exit::Check,
        CertificateFiles::RootUserOfNodes | CertificateFiles::Missing if has_failed_change => {
            Exit::Requested
        }
        CertificateFiles::RootUserOfNodes => Exit::Check,
        CertificateFiles::RootUser => after_new_certificates(cx, live),
        // Only `up` changes the CA on the nodes.
        _ if has_failed_change && cx.inputs.request.operation == Operation::Apply => {
            Exit::Requested
        }
        _ => Exit::Repair,
    };
    vec![Effect::Exit(exit)]
}

/// Continues the operation that needed the certificates, if it installs them. Otherwise, `up` does.
pub(crate) fn after_new_certificates(cx: &Context, live: &Live) -> Exit {
    let continues = match cx.inputs.request.operation {
        Operation::Apply | Operation::Replace(_) | Operation::Restart { .. } => true,
        // These must not run twice.
        Operation::Recover | Operation::Restore(_) | Operation::EnableTls => !cx.run.is_confirmed(),
        Operation::Defragment(_) | Operation::Reset { .. } => false,
    };
    if continues && shows_failed_change(cx, live) { Exit::Requested } else { Exit::Repair }
}

/// The request that has failed, or else a plain `up`. A finished restore must never run again.
fn open_request(cx: &Context, live: &Live) -> Request {
    if !shows_failed_change(cx, live) {
        return Request::default();
    }
    let mut request = Request::clone(&cx.inputs.request);
    // That finding names every member whose data differs, and the others' data must stay.
    if cx.run.findings.iter().any(|finding| finding.id == FindingId::DataDiffers) {
        request.consents.move_aside.clear();
    }
    request
}

/// Starts the open request with one more consent, or `up` if its operation takes none.
fn consent(cx: &Context, live: &Live, add: impl FnOnce(&mut Consents)) -> Vec<Effect> {
    let mut request = open_request(cx, live);
    if !request.operation.takes_consents() {
        request.operation = Operation::Apply;
    }
    add(&mut request.consents);
    Effect::start(request)
}

/// Another operation, with the `--adopt` that this run had.
fn on_same_cluster(cx: &Context, operation: Operation) -> Request {
    let mut request = Request::from(operation);
    request.consents.adopt = cx.inputs.request.consents.adopt;
    request
}
