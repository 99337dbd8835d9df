//! Follows the advice of quorate and its manual. The scripts are in `tests/advice`.

mod catalog;
mod coverage;
mod hand_built;
mod inspection;
mod manual;
mod pairs;
mod reader;
mod screen;
mod script;
mod text;
mod workplace;

use std::{path::Path, process::Command};

use libtest_mimic::Trial;

use self::script::Script;
use crate::support::{fixture::cluster, pool::Test};

/// The start of the names of the scripts that need an older build's cluster.
const UPGRADING: &str = "advice::upgrading::";

pub(crate) fn tests() -> Vec<Test> {
    let inspection = Test {
        name: inspection::TEST.to_owned(),
        fixture: cluster(3),
        body: Box::new(inspection::commands_that_inspect_run),
    };
    let scripts = Script::all().into_iter().chain(hand_built::scripts());
    let scripts = scripts.filter(|script| !script.name.starts_with(UPGRADING));
    let scripts = scripts.filter(Script::has_programs).map(|script| Test {
        name: script.name.clone(),
        fixture: script.fixture,
        body: Box::new(move |lab| reader::run(lab, &script)),
    });
    scripts.chain([inspection]).collect()
}

/// They need no machines, so plain `cargo test` runs them.
pub(crate) fn coverage_tests() -> [Trial; 4] {
    let trial = |name: &str, body: fn()| {
        Trial::test(format!("advice::{name}"), move || {
            body();
            Ok(())
        })
    };
    [
        trial(
            "the_fewest_hand_built_clusters_cover_every_pair",
            hand_built::the_fewest_hand_built_clusters_cover_every_pair,
        ),
        trial(
            "every_command_of_a_remedy_or_the_manual_is_followed",
            coverage::every_command_of_a_remedy_or_the_manual_is_followed,
        ),
        trial("several_exit_codes_need_a_comment", script::several_exit_codes_need_a_comment),
        trial(
            "every_pair_of_features_is_on_some_cluster",
            pairs::every_pair_of_features_is_on_some_cluster,
        ),
    ]
}

/// The scripts in `consents`, run by an older build. They show that it has accepted their commands.
pub(crate) fn consent_tests_of(program: &Path) -> Vec<Test> {
    let output = Command::new(program).arg("--version").output().expect("the older build starts");
    let output = String::from_utf8_lossy(&output.stdout);
    let version = output.split_whitespace().nth(1).expect("a version");

    let scripts = Script::all().into_iter().filter(|script| !script.is_refused_by(version));
    let tests = scripts.filter_map(|script| {
        let name = script.name.strip_prefix("advice::consents::")?;
        let program = program.to_owned();
        Some(Test {
            name: format!("setup::baseline::it_accepts_the_consents_of_{name}"),
            fixture: script.fixture,
            body: Box::new(move |lab| reader::run_with(&program, lab, &script)),
        })
    });
    tests.collect()
}

/// The scripts in `upgrading`, which follow the changelog's steps on clusters of `QUORATE_BASELINE`.
pub(crate) fn upgrading_tests() -> Vec<Test> {
    let tests = Script::all().into_iter().filter_map(|script| {
        let name = script.name.strip_prefix(UPGRADING)?;
        Some(Test {
            name: format!("setup::baseline::upgrading::{name}"),
            fixture: script.fixture,
            body: Box::new(move |lab| reader::run(lab, &script)),
        })
    });
    tests.collect()
}
