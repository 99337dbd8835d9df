//! Replaces the expired certificates of someone else's etcd, at the paths that it reads them from.

use std::time::Duration;

use itertools::Itertools;

use crate::{
    cluster::Digest,
    logic::{
        plan::Trust,
        script::{Script, ScriptBuilder, Step, Task, here_doc, quote, task_name},
        steps::{
            NodeContext,
            files::{DURABLE, probe_content},
            private_keys,
        },
    },
};

/// Returns `None` if the member's settings are unknown.
pub(super) fn task(node: &NodeContext<'_>) -> Option<Task> {
    let service = node.facts.queries.service.found()?;
    let paths = |suffix: &str| -> Vec<String> {
        let variables = ["ETCD", "ETCD_PEER"].map(|prefix| format!("{prefix}_{suffix}"));
        variables.iter().filter_map(|variable| service.file(variable)).unique().collect()
    };
    let has_new_ca = node.facts.tls().is_some_and(|tls| tls.trust == Trust::Old);

    let key = format!("{}\n", node.files.key.placeholder());
    let mut files = vec![(paths("KEY_FILE"), &key), (paths("CERT_FILE"), &node.files.cert)];
    if has_new_ca {
        files.push((paths("TRUSTED_CA_FILE"), &node.files.ca));
    }
    let mut change = Script::builder()
        .var("unit", &service.unit)
        .flag("has_new_ca", has_new_ca)
        .include(DURABLE)
        .include(include_str!("renew_in_place.sh"));
    for path in paths("KEY_FILE") {
        change = change.include(private_keys::record(&node.files.key, &quote(&path)));
    }
    for (paths, content) in &files {
        let words = paths.iter().map(|path| quote(path)).join(" ");
        change = change.line(format!("stage {words} {}", here_doc(content)));
    }
    let words = files.iter().flat_map(|(paths, _)| paths).map(|path| quote(path)).join(" ");
    let change = change.line(format!("renew {words}")).build();

    let digest = Digest::of(node.files.cert.as_bytes());
    let certificates = paths("CERT_FILE");
    let probes = certificates.iter().map(|path| probe_content(path, &digest));
    Some(Task::new(
        Step::Certificates,
        task_name::CERTIFICATE,
        "Replace the expired certificates",
        probes.fold(Script::builder(), ScriptBuilder::include).build(),
        change.with_inline_file(node.files.key.clone()).with_timeout(Duration::from_mins(5)),
    ))
}
