//! *Make changes*: what can be done to a running cluster.

use crossterm::event::KeyCode;
use quorate::{
    screen::{
        Effect, Exit, Model, Msg, PageId,
        pages::cluster::{ClusterAction, choices},
        update,
    },
    steps::reconcile::operation::OPERATIONS,
};

use super::{HEALTHY, draw, key, model_at, snapshot};

/// The page, opened from that of the cluster.
pub(super) fn changes() -> Model {
    let mut model = model_at(HEALTHY, u64::MAX);
    model.capabilities.rerun = true;
    let change =
        choices(&model).iter().position(|next| *next == ClusterAction::Change).expect("a choice");
    model.pages.cluster.choice = change;
    key(&mut model, KeyCode::Enter);
    assert_eq!(model.page, PageId::Changes);
    model
}

#[test]
fn every_operation_is_offered_and_enter_leads_to_its_plan() {
    snapshot("changes", changes());
    let mut model = changes();
    let screen = draw(&model, 80, 24).backend().to_string();
    for operation in OPERATIONS {
        assert!(screen.contains(operation.title), "{screen}");
        let effects = update(&mut model, Msg::Key(KeyCode::Enter.into()));
        let [Effect::Exit(Exit::Operate { operation: chosen, .. })] = effects.as_slice() else {
            panic!("the plan");
        };
        assert_eq!(*chosen, operation);
        key(&mut model, KeyCode::Down);
    }
    key(&mut model, KeyCode::Esc);
    assert_eq!(model.page, PageId::Cluster);
}
