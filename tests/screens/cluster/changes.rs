//! *Make changes*: what can be done to a running cluster.

use crossterm::event::KeyCode;
use quorate::ui::screen::{
    Effect, Exit, Model, Msg, PageId,
    cluster::{
        operations,
        pages::cluster::{ClusterAction, choices},
    },
    update,
};

use crate::{HEALTHY, draw, key, model_at, snapshot};

/// The page, opened from that of the cluster.
pub(crate) fn changes() -> Model {
    let mut model = model_at(HEALTHY, u64::MAX);
    model.capabilities.rerun = true;
    assert!(choices(&model, &model.live).contains(&ClusterAction::Change));
    model.pages.cluster.dashboard.choose(ClusterAction::Change);
    key(&mut model, KeyCode::Enter);
    assert_eq!(model.page, PageId::Changes);
    model
}

#[test]
fn every_operation_is_offered_and_enter_leads_to_its_plan() {
    snapshot("changes", changes());
    let mut model = changes();
    let screen = draw(&model, 80, 24).backend().to_string();
    let menu = operations::menu(&model);
    assert_eq!(menu.len(), 5);
    for operation in menu {
        assert!(screen.contains(&operations::label(&operation).0), "{screen}");
        let effects = update(&mut model, Msg::Key(KeyCode::Enter.into()));
        assert!(matches!(effects[..], [Effect::Exit(Exit::Requested)]));
        assert_eq!(model.inputs.request.operation, operation);
        key(&mut model, KeyCode::Down);
    }
    key(&mut model, KeyCode::Esc);
    assert_eq!(model.page, PageId::Cluster);
}

#[test]
fn a_restart_shows_the_busy_member_and_the_others_as_up() {
    let mut model = Model::default();
    for line in crate::ROLLED_BACK.lines() {
        update(&mut model, Msg::Run(Box::new(serde_json::from_str(line).expect("an event"))));
        if line.contains("member_transition") {
            break;
        }
    }
    let screen = draw(&model, 80, 24).backend().to_string();
    for text in ["╭ icc-etcd-2 ─", "restarting", "4 of 5 up, 3 needed", "icc-etcd-2: Restart etcd"]
    {
        assert!(screen.contains(text), "{text}\n{screen}");
    }
    assert!(!screen.contains("2 files"), "{screen}");
}
