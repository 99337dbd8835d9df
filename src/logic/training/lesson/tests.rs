use std::path::PathBuf;

use itertools::Itertools;

use super::*;
use crate::{
    cluster::{Release, file::tests::lab},
    logic::{
        render::{plan_text::Basis, shell_script},
        steps::{NodeContext, NodeFiles, NodeInputs, setup_tasks},
        survey::{self, Facts},
    },
};

fn all() -> impl Iterator<Item = (Step, Lesson<'static>)> {
    Step::BOOTSTRAP.into_iter().chain([Step::Reset]).map(|step| (step, lesson(step)))
}

#[test]
fn the_lesson_for_a_release_quotes_its_scripts() {
    let scripts = [
        include_str!("../../steps/install/tarball/scripts/verify.sh"),
        include_str!("../../steps/install/tarball/link_current.sh"),
    ];
    let lesson = lesson_for(Step::Install, true);
    assert!(!code(&lesson.commands).is_empty());
    for line in code(&lesson.commands) {
        assert!(scripts.concat().contains(line.trim_end_matches([' ', '…'])), "{line}");
    }
}

fn code<'a>(blocks: &[Block<'a>]) -> Vec<&'a str> {
    let code = blocks.iter().filter_map(|block| match block {
        Block::Code(lines) => Some(lines.lines()),
        Block::Text(_) => None,
    });
    code.flatten().filter(|line| !line.trim().is_empty()).collect()
}

fn prose<'a>(lesson: &Lesson<'a>) -> Vec<&'a str> {
    let fields = [
        &lesson.purpose,
        &lesson.lab,
        &lesson.commands,
        &lesson.rationale,
        &lesson.background,
        &lesson.try_it,
        &lesson.question,
    ];
    let passages = fields.into_iter().flatten().filter_map(|block| match block {
        Block::Text(text) => Some(*text),
        Block::Code(_) => None,
    });
    passages.chain(lesson.defects.iter().flat_map(|d| [d.description, d.handled_by])).collect()
}

#[test]
fn every_field_of_every_lesson_is_filled() {
    for (step, lesson) in all() {
        assert_eq!(lesson.title, step.title());
        assert!(lesson.headline.ends_with('.'), "{step}");
        for (field, blocks) in [
            ("why", &lesson.purpose),
            ("lab", &lesson.lab),
            ("commands", &lesson.commands),
            ("because", &lesson.rationale),
            ("more", &lesson.background),
            ("try it", &lesson.try_it),
            ("question", &lesson.question),
        ] {
            assert!(!blocks.is_empty(), "{step}: {field} is empty");
        }
        assert!(!code(&lesson.commands).is_empty(), "{step}");
    }
}

#[test]
fn every_defect_of_the_lab_is_named_once_and_handled() {
    let mut numbers: Vec<_> = all().flat_map(|(_, lesson)| lesson.defects).collect();
    numbers.sort_unstable_by_key(|defect| defect.number);
    for (defect, number) in numbers.iter().zip(1..) {
        assert_eq!(defect.number, number);
        assert!(!defect.description.is_empty() && !defect.handled_by.is_empty(), "{number}");
    }
    assert_eq!(numbers.len(), 13);
}

/// In a quoted command, `…` matches any omitted words.
#[test]
fn quoted_commands_appear_in_the_real_scripts() {
    let cluster = lab();
    let member = cluster.members.first().unwrap();
    let files =
        NodeFiles::placeholder(PathBuf::from("/lab/kubernetes-key.pem"), std::sync::Arc::default());
    let facts = Facts::assumed(Release::Bookworm);
    let all_files = [(member.name.clone(), files.clone())].into();
    let surveys = [(member.name.clone(), facts.clone().into())].into();

    for (step, lesson) in all() {
        let passages = match step {
            Step::Preflight => survey::script(&cluster, member).text,
            Step::Verify => shell_script::as_sh(
                "cluster.toml".as_ref(),
                None,
                &cluster,
                &all_files,
                &surveys,
                Basis::Assumed(Release::Bookworm),
            ),
            _ => {
                let node = NodeContext {
                    cluster: &cluster,
                    member,
                    files: &files,
                    facts: &facts,
                    inputs: &NodeInputs::default(),
                };
                let tasks = setup_tasks(step, &node);
                tasks.iter().map(|t| format!("{}{}", t.probe.text, t.change.text)).collect()
            }
        };

        for line in code(&lesson.commands) {
            let parts: Vec<_> = line.split('…').map(str::trim).collect();
            let found = passages.lines().any(|text| {
                let mut rest = Some(text);
                for part in &parts {
                    rest = rest.and_then(|r| r.split_once(part)).map(|(_, after)| after);
                }
                rest.is_some()
            });
            assert!(found, "{step}: {line:?} is not run");
        }
    }
}

#[test]
fn lessons_explain_every_setting() {
    let cluster = lab();
    let lesson = lesson(Step::Configure);
    let quoted = code(&lesson.background);
    for (key, value) in crate::logic::steps::configure::env_file::settings(
        &cluster,
        cluster.members.first().unwrap(),
    ) {
        let member = cluster.members.first().unwrap();
        let value = value
            .replace(&member.address.to_string(), "{address}")
            .replace(member.name.as_str(), "{node}")
            .replace(&cluster.token.to_string(), "{token}");
        let line = format!("{key}=\"{value}\"");
        let found = quoted.iter().any(|quoted| match quoted.split_once('…') {
            Some((head, _)) => line.starts_with(head),
            None => line == *quoted,
        });
        assert!(found, "{line} is not explained");
    }
}

#[test]
fn lessons_avoid_filler_words_and_long_sentences() {
    for (step, lesson) in all() {
        for text in prose(&lesson) {
            assert!(!text.contains('!'), "{step}: {text}");
            let words = text.split(|c: char| !c.is_alphabetic()).map(str::to_lowercase);
            for word in words {
                assert!(!matches!(word.as_str(), "simply" | "just" | "please"), "{step}: {text}");
            }
            for sentence in text.split(['.', '?', ':', ';']) {
                let word_count = sentence.split_whitespace().count();
                assert!(word_count <= 36, "{step}: {word_count} words: {sentence}");
            }
        }
    }
}

#[test]
fn lessons_use_all_ten_glossary_terms() {
    assert_eq!(glossary().len(), 10);
    let text: String = all().flat_map(|(_, lesson)| prose(&lesson)).join(" ").to_lowercase();
    for (word, definition) in glossary() {
        assert!(definition.ends_with('.'), "{word}");
        assert!(text.contains(&word.to_lowercase()), "{word}");
    }
}

#[test]
fn a_lesson_needs_neither_the_original_lab_nor_its_machines() {
    for step in Step::BOOTSTRAP {
        let Lesson { purpose, by_hand, background, try_it, .. } = lesson(step);
        for block in [purpose, by_hand, background, try_it].concat() {
            let (Block::Text(text) | Block::Code(text)) = block;
            for word in ["the lab", "The lab", "141.22.", "icc-etcd", " five"] {
                assert!(!text.contains(word), "{step}: {word:?} in {text}");
            }
        }
    }
}
