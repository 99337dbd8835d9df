//! Every warning can be read in full: on the page, or after `w`.

use crossterm::event::KeyCode;
use quorate::{
    logic::findings::{Diagnosis, Finding, Wording},
    ui::screen::{Model, RunMode},
};

use crate::{HEALTHY, NO_PACKAGES, key, model_at, snapshot, ui_text, words};

fn warning(number: usize) -> String {
    format!(
        "1 of 100 writes to the log takes longer than 32 ms on icc-etcd-1, icc-etcd-2 and node {number}."
    )
}

/// The review and the result, each with `count` warnings.
fn pages(count: usize) -> [Model; 2] {
    [model_at(NO_PACKAGES, 500), model_at(HEALTHY, u64::MAX)].map(|mut model| {
        model.mode = RunMode::Live;
        let slow_disk = Diagnosis::new("slow-disk", None, Vec::new(), Wording::LogLine).finding();
        let finding = |n| Finding {
            headline: warning(n),
            cause: String::new(),
            remedy: "Use an SSD.".to_owned(),
            ..slow_disk.clone()
        };
        model.run.findings = (1..=count).map(finding).collect();
        model
    })
}

#[test]
fn a_warning_wraps() {
    for (name, model) in ["review-warning", "result-warning"].into_iter().zip(pages(1)) {
        assert!(words(&ui_text(&model)).contains(&warning(1)), "{}", ui_text(&model));
        snapshot(name, model);
    }
}

#[test]
fn warnings_that_do_not_fit_are_counted_and_w_shows_them() {
    for mut model in pages(7) {
        let screen = words(&ui_text(&model));
        let shown = (1..=7).filter(|number| screen.contains(&warning(*number))).count();
        let rest = format!("{} more warnings; press w to see them", 7 - shown);
        assert!(shown > 0 && screen.contains(&rest) && screen.contains("Leave"), "{screen}");
        key(&mut model, KeyCode::Char('w'));
        (0..2).for_each(|_| key(&mut model, KeyCode::PageDown));
        let screen = words(&ui_text(&model));
        assert!(screen.contains(&format!("{} Use an SSD.", warning(7))), "{screen}");
    }
}

#[test]
fn on_practice_machines_notes_about_speed_wait_behind_w() {
    let [_, mut model] = pages(1);
    model.mode = RunMode::Practice;
    assert!(!ui_text(&model).contains("1 of 100"));
    key(&mut model, KeyCode::Char('w'));
    assert!(words(&ui_text(&model)).contains(&warning(1)));
}
