//! Tests that Preflight has a counterpart of each finding that would otherwise come only after the
//! installation, unless `counterparts.toml` says why it can have none.

use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
    path::Path,
};

use serde::Deserialize;

use crate::logic::findings::catalog::{self, tests::every_diagnosis};

const PREFLIGHT: [&str; 3] = [
    "logic/steps/preflight",
    "logic/steps/install/tarball/findings",
    "runtime/engine/evaluate/certificates",
];
const START_AND_VERIFY: [&str; 6] = [
    "logic/steps/start",
    "logic/verification",
    "logic/steps/verify",
    "logic/diagnose/case",
    "logic/diagnose/unit",
    "runtime/engine/verify",
];

#[derive(Deserialize)]
struct Table {
    counterparts: BTreeMap<String, Vec<String>>,
    without: Vec<Exemption>,
}

#[derive(Deserialize)]
struct Exemption {
    reason: String,
    findings: Vec<String>,
}

/// The code of a module and its submodules, without their tests.
fn source(module: &Path) -> String {
    let text = fs::read_to_string(module.with_extension("rs")).unwrap();
    let mut code = text.split("mod tests {").next().unwrap().to_owned();
    for entry in fs::read_dir(module).into_iter().flatten() {
        let path = entry.unwrap().path();
        if path.extension().is_some_and(|end| end == "rs") && !path.ends_with("tests.rs") {
            code.push_str(&source(&path.with_extension("")));
        }
    }
    code
}

/// The IDs of the findings whose keys these modules use.
fn reported_by(modules: &[&str]) -> BTreeSet<String> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("src");
    let code: String = modules.iter().map(|module| source(&root.join(module))).collect();
    let words: BTreeSet<_> =
        code.split(|c: char| !c.is_alphanumeric() && !"_:".contains(c)).collect();

    let mut used = every_diagnosis(&"n1".parse().unwrap());
    used.retain(|found| {
        let constant = format!("Key::{}", found.key.replace(['-', '/'], "_").to_uppercase());
        words.contains(constant.as_str())
    });
    used.iter().map(|found| found.id().to_owned()).collect()
}

#[test]
fn each_late_finding_has_a_counterpart_in_preflight_or_a_reason() {
    let Table { counterparts, without } =
        toml::from_str(include_str!("counterparts.toml")).unwrap();
    let early = reported_by(&PREFLIGHT);
    let mut late = reported_by(&START_AND_VERIFY);
    late.extend(catalog::entries().filter(|e| !e.patterns.is_empty()).map(|e| e.id.clone()));

    let exempt = without.iter().filter(|group| !group.reason.is_empty());
    let exempt = exempt.flat_map(|group| &group.findings);
    let listed: BTreeSet<_> = counterparts.keys().chain(exempt).collect();
    let unlisted: Vec<_> = late.difference(&early).filter(|id| !listed.contains(id)).collect();
    assert!(unlisted.is_empty(), "add these to preflight/counterparts.toml: {unlisted:?}");

    let known = every_diagnosis(&"n1".parse().unwrap());
    for key in listed {
        let is_late = known.iter().any(|found| found.key == *key && late.contains(found.id()));
        assert!(is_late, "neither Start nor Verify reports {key}");
    }
    for (key, ids) in &counterparts {
        let are_reported = !ids.is_empty() && ids.iter().all(|id| early.contains(id));
        assert!(are_reported, "{key}: Preflight does not report all of {ids:?}");
    }
}
