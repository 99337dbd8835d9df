//! Every page at every size.

use std::thread;

use crossterm::event::{KeyCode, KeyEvent, KeyModifiers};
use quorate::{
    cluster::Cluster,
    logic::record::Event,
    ui::screen::{
        Context, Effect, Model, Msg, Overlay, PageId, exit_summary, model::pages::Pages,
        run::pages::guided, update,
    },
};

use crate::{
    AGREES, FOREIGN_DATA, HEALTHY, NO_PACKAGES,
    cluster::{backups::backups, changes::changes, connect, edits, failure::failure},
    draw, key,
    lab::{
        drill::{DRILL, drill},
        exercises,
    },
    model_at, play,
    replay::playback::{BY_HAND, replayed},
    run::review::review_diffs,
    shared::sweep::sweep,
    wizard::{
        access, certificates, clients, import,
        navigation::{building, etcd, nodes},
    },
};

pub(crate) fn all_pages() -> impl Iterator<Item = PageId> {
    Pages::ids()
}

/// Returns the states of a page, the fullest first.
pub(crate) fn page_states(page: PageId) -> Vec<Model> {
    let end = u64::MAX;
    let enter: &[(u64, &[KeyCode])] = &[(800, &[KeyCode::Enter])];
    match page {
        PageId::Welcome => crate::wizard::welcome::states(),
        PageId::Building => building().into(),
        PageId::NODES => [nodes()].into_iter().chain(crate::wizard::nodes::states()).collect(),
        PageId::HOST_KEYS => access::host_keys::states(),
        PageId::ACCESS => access::login::states(),
        PageId::CERTIFICATES => {
            vec![
                certificates::page_with_problems(),
                certificates::page(),
                certificates::requested(),
                crate::wizard::node_certificates::searching(),
                crate::wizard::node_certificates::found(),
                crate::wizard::node_certificates::mixed(),
                crate::wizard::node_certificates::rejected(),
                certificates::page_after_signing(),
            ]
        }
        PageId::ETCD => vec![etcd(), clients::machines()],
        PageId::SETTINGS => {
            vec![crate::wizard::purpose::settings(), crate::wizard::purpose::mistyped()]
        }
        PageId::CLIENTS => vec![clients::mistyped(), clients::question(), clients::answered()],
        PageId::Question(name) => unreachable!("the page {name} has no states here"),
        PageId::Backups => vec![backups(), clients::backups_page()],
        PageId::Review => {
            vec![
                review_diffs(),
                model_at(HEALTHY, 500),
                model_at(NO_PACKAGES, 500),
                replayed(HEALTHY, 500),
            ]
        }
        PageId::Run => {
            vec![
                model_at(HEALTHY, 3000),
                model_at(crate::run::progress::REPAIR, 6000),
                replayed(HEALTHY, 7140),
                model_at("", 0),
                model_at(HEALTHY, 100),
            ]
        }
        PageId::Guided => vec![
            play(HEALTHY, enter, 1110),
            play(HEALTHY, enter, 500),
            crate::lab::lab_page::at_lesson(),
        ],
        PageId::ByHand => {
            let mut states = vec![by_hand(true), by_hand(false), exercises::tutorial_shell()];
            states.extend(crate::lab::lab_page::states());
            states
        }
        PageId::Cluster => vec![
            failure(),
            model_at(NO_PACKAGES, end),
            model_at(FOREIGN_DATA, end),
            model_at(DRILL, 8_000),
            replayed(HEALTHY, end),
            model_at(HEALTHY, end),
            model_at(AGREES, end),
        ],
        PageId::Commands => vec![crate::cluster::commands::page()],
        PageId::Exercises => vec![exercises::page()],
        PageId::Changes => vec![edits::menu(), changes()],
        PageId::Connect => vec![connect::page(), connect::naming(), clients::connect_page("")],
        PageId::Edit => vec![
            edits::upgrading(),
            edits::adding(),
            edits::rejected("max-wals", "x", ""),
            clients::monitoring(),
        ],
        PageId::Import => {
            vec![import::found(), import::asking(), import::existing(), import::saved(false)]
        }
        PageId::Unreadable => vec![edits::unreadable()],
        PageId::Disposable => vec![disposable()],
        PageId::Keys => vec![missing_key()],
        PageId::Split => crate::lab::split::states(),
        PageId::Drill => [10_900, 8_000, 12_000, 40_000, 157_000].map(drill).into(),
    }
}

fn missing_key() -> Model {
    let mut model = Model::from(Context { page: PageId::Keys, ..Context::default() });
    model.pages.run.keys.missing =
        vec!["The key kubernetes-key.pem is not on this computer.".to_owned()];
    model
}

fn disposable() -> Model {
    let mut model = Model::default();
    let file = include_str!("../../fixtures/cluster.toml");
    model.inputs_mut().cluster =
        Some(Cluster::parse(file, "/lab".as_ref(), None).expect("a cluster file").into());
    model.page = PageId::Disposable;
    model
}

/// A step being done by hand, with the focus on the shell or on the lesson.
fn by_hand(in_shell: bool) -> Model {
    let watched = crate::records(BY_HAND).find(|r| matches!(r.event, Event::Watched { .. }));
    let mut model = model_at(BY_HAND, watched.expect("a look").ms);
    (model.capabilities.shell, model.page) = (true, PageId::Guided);
    let watch = model.run.nodes.iter().find_map(|n| n.watch.as_ref());
    model.pages.run.guided.step = watch.map(|watch| watch.step);
    let ways = model.pages.run.guided.choices(&model);
    let hand =
        ways.iter().position(|w| matches!(w, guided::GuidedChoice::ByHand(_))).expect("a way");
    (0..hand).for_each(|_| key(&mut model, KeyCode::Right));
    let effects = update(&mut model, Msg::Key(KeyCode::Enter.into()));
    assert!(effects.iter().any(|effect| matches!(effect, Effect::OpenShell { .. })));
    update(
        &mut model,
        Msg::Shell(
            crate::lab::by_hand::member(1),
            b"root@icc-etcd-1:~# ls /etc/etcd\r\nca.pem\r\n".to_vec(),
        ),
    );
    if !in_shell {
        key(&mut model, KeyCode::F(2));
    }
    model
}

/// Draws each page at every third size, which covers every width and every height. At layout
/// breakpoints, also draws its other states and overlays.
#[test]
fn no_size_breaks_a_page() {
    draw_all_pages(3);
}

#[test]
#[ignore = "needs two minutes"]
fn no_pair_of_width_and_height_breaks_a_page() {
    draw_all_pages(1);
}

fn draw_all_pages(stride: u16) {
    thread::scope(|scope| {
        for page in all_pages() {
            scope.spawn(move || at_all_sizes(page, stride));
        }
    });
}

fn at_all_sizes(page: PageId, stride: u16) {
    let mut looks = page_states(page);
    for model in &looks {
        assert_eq!(model.page, page, "{}", draw(model, 80, 24).backend());
    }
    let mut fullest = looks.remove(0);
    let sizes = (0..=130).flat_map(|width| (0..=45).map(move |height| (width, height)));
    for (width, height) in sweep(sizes.filter(|(width, height)| (width + height) % stride == 0)) {
        fit(&mut fullest, width, height);
    }
    let over = [
        Overlay::Help,
        Overlay::Why,
        Overlay::Log,
        Overlay::Table,
        Overlay::Vitals,
        Overlay::Script,
        Overlay::Checks,
    ];
    let breakpoints = [0, 1, 59, 60, 80, 107, 108, 130]
        .map(|width| [0, 1, 3, 15, 16, 24, 32, 45].map(|height| (width, height)));
    for overlay in over.map(Some).into_iter().chain([None]) {
        for model in looks.iter_mut().chain([&mut fullest]) {
            model.overlay = overlay;
            for (width, height) in sweep(breakpoints.concat()) {
                fit(model, width, height);
            }
        }
    }
    key(&mut fullest, KeyCode::Char('q'));
    for (width, height) in [(0, 0), (1, 1), (20, 5), (60, 16), (80, 24)] {
        fit(&mut fullest, width, height);
    }
}

#[test]
fn below_the_smallest_size_only_quitting_works() {
    use KeyCode::{Char, Down, Enter, Esc, F, Right, Tab};

    for mut model in all_pages().flat_map(page_states) {
        update(&mut model, Msg::Resized(150, 14));
        let notice = draw(&model, 150, 14).backend().to_string();
        assert!(notice.contains("Make the window taller"), "{notice}");

        let before = crate::ui_text(&model);
        let keys = [Enter, Down, Right, Tab, Char('y'), Char(' '), F(2), Esc];
        let keys = keys.map(|code| Msg::Key(code.into()));
        for input in keys.into_iter().chain([Msg::Paste("yes\n".to_owned())]) {
            let effects = update(&mut model, input);
            assert!(effects.iter().all(|effect| matches!(effect, Effect::Redraw)), "{before}");
            assert_eq!(crate::ui_text(&model), before);
        }

        let quit = if notice.contains("press q") {
            Char('q').into()
        } else {
            KeyEvent::new(Char('c'), KeyModifiers::CONTROL)
        };
        let effects = update(&mut model, Msg::Key(quit));
        assert!(effects.iter().any(|effect| matches!(effect, Effect::Exit(_))), "{before}");
    }
}

/// Reports the window size first, as a terminal does.
fn fit(model: &mut Model, width: u16, height: u16) {
    update(model, Msg::Resized(width, height));
    draw(model, width, height);
}

/// Draws the screen after every event, and then the exit summary.
#[test]
fn every_moment_of_a_run_can_be_drawn() {
    for log in [HEALTHY, NO_PACKAGES, FOREIGN_DATA, AGREES, DRILL] {
        let mut model = Model::default();
        let mut moments = sweep(0..).peekable();
        for (index, record) in crate::records(log).enumerate() {
            update(&mut model, Msg::Run(Box::new(record)));
            if moments.next_if_eq(&index).is_some() {
                draw(&model, 80, 24);
            }
        }
        assert!(!exit_summary::lines(&model).is_empty());
    }
}
