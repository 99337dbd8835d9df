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

use libtest_mimic::Trial;

use self::script::Script;
use crate::support::{fixture::cluster, pool::Test};

pub(crate) fn tests() -> Vec<Test> {
    let inspection = Test {
        name: inspection::TEST.to_owned(),
        fixture: cluster(3),
        body: Box::new(inspection::commands_that_inspect_run),
    };
    let scripts = Script::all().into_iter().chain(hand_built::scripts());
    let scripts = scripts.filter(Script::has_programs).map(|script| Test {
        name: script.name.clone(),
        fixture: script.fixture,
        body: Box::new(move |lab| reader::run(lab, &script)),
    });
    scripts.chain([inspection]).collect()
}

/// They need no machines, so plain `cargo test` runs them.
pub(crate) fn coverage_tests() -> [Trial; 3] {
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
        trial(
            "every_pair_of_features_is_on_some_cluster",
            pairs::every_pair_of_features_is_on_some_cluster,
        ),
    ]
}
