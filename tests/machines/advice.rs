//! Follows the advice of quorate and its manual. The scripts are in `tests/advice`.

mod catalog;
mod coverage;
mod inspection;
mod manual;
mod reader;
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
    let scripts = Script::all().into_iter().map(|script| Test {
        name: script.name.clone(),
        fixture: script.fixture,
        body: Box::new(move |lab| reader::run(lab, &script)),
    });
    scripts.chain([inspection]).collect()
}

/// Needs no machines, so plain `cargo test` runs it.
pub(crate) fn coverage_test() -> Trial {
    Trial::test("advice::every_command_of_a_remedy_or_the_manual_is_followed", || {
        coverage::every_command_of_a_remedy_or_the_manual_is_followed();
        Ok(())
    })
}
