//! A student meets no term before its explanation, even in a small window.

use crossterm::event::KeyCode;
use quorate::logic::{script::Step, training::course::Course};

use super::drill::third_stop_dialog;
use crate::{HEALTHY, TO_CERTIFICATES, key, model_at, play, ui_text, words};

/// What a student reads in a guided lab, in order.
fn pages_of_a_lab() -> Vec<String> {
    let course = Course::built_in();
    let mut pages = Vec::new();

    let mut guided = play(HEALTHY, TO_CERTIFICATES, 500);
    for step in Step::BOOTSTRAP {
        // The lesson is hidden until the student has predicted.
        pages.extend(course.prediction(step, 0).map(|question| question.text(0, 5)));
        guided.pages.run.guided.step = Some(step);
        pages.push(ui_text(&guided));
    }

    let mut result = model_at(HEALTHY, u64::MAX);
    pages.push(ui_text(&result));
    key(&mut result, KeyCode::Char('t'));
    pages.extend([ui_text(&result), ui_text(&third_stop_dialog())]);
    pages.iter().map(|page| words(page).to_lowercase()).collect()
}

#[test]
fn the_first_page_with_a_term_explains_it() {
    let pages = pages_of_a_lab();
    for (term, explanation) in [
        ("etcd", "etcd is a small database"),
        ("private key", "the file that proves who owns the certificate"),
        ("kubernetes.pem", "names are only a convention"),
        ("token", "a word that keeps this cluster apart"),
        (" term", "elections are numbered"),
        ("linearizable", "a quorum confirms"),
        ("learner", "no vote yet"),
        ("local read", "ask only one member"),
        ("disk writes", "nearly all take under"),
    ] {
        let first = pages.iter().find(|page| page.contains(term)).expect(term);
        assert!(first.contains(explanation), "{term}: {first}");
    }
}

#[test]
fn a_lab_does_without_jargon_that_it_does_not_teach() {
    let mut failure = model_at(crate::NO_PACKAGES, u64::MAX);
    failure.capabilities.save = true;
    assert!(ui_text(&failure).contains("b: save logs to one file"), "{}", ui_text(&failure));

    let mut texts = pages_of_a_lab();
    texts.push(include_str!("../../../assets/lessons/checklist.toml").to_lowercase());
    texts.extend(Course::built_in().files.iter().map(|(_, text)| text.to_lowercase()));
    for text in texts {
        for jargon in [" h/a ", "marked as joined", "support bundle", "% within"] {
            assert!(!text.contains(jargon), "{jargon}: {text}");
        }
    }
}
