use super::*;
use crate::logic::run_view::history::History;

const RESTART: Operation = Operation::Restart { before_ms: 7 };
const WELL: Option<RunOutcome> = Some(RunOutcome::Succeeded);
const FAILED: Option<RunOutcome> = Some(RunOutcome::Incomplete);

/// How the user leaves a run, and how that run has ended.
type Turn = (Exit, Option<RunOutcome>);

fn consents() -> Consents {
    Consents { accept_older_file: true, ..Consents::default() }
}

/// Plays the turns of a session that `quorate recover` has begun. Each request is for a restart.
fn play(approved: bool, turns: &[Turn]) -> (NextRun, ControlFlow<NextAction>) {
    let request = Request { operation: Operation::Recover, consents: consents() };
    let mut next = NextRun::new(Intent::Up, approved, Arc::new(request));
    let mut flow = ControlFlow::Continue(());
    for &(exit, ended) in turns {
        assert!(flow.is_continue(), "{turns:?} ended early");
        flow = next.decide(Outcome {
            exit,
            ended,
            cluster: None,
            origin: None,
            history: History::default(),
            request: Arc::new(RESTART.into()),
        });
    }
    (next, flow)
}

#[test]
fn each_way_out_of_a_run_leads_to_the_right_next_run() {
    let reset = |remove_packages| Operation::Reset { remove_packages };
    let undone = [(Exit::UndoAll, FAILED), (Exit::Rerun, WELL)];
    // The turns; then the next run's intent and operation, whether it is approved, and has the consents.
    let table: [(&[Turn], _, _, _, _); 11] = [
        (&[(Exit::Rerun, FAILED)], Intent::Up, Operation::Recover, false, true),
        (&[(Exit::Check, WELL)], Intent::Check, Operation::Apply, false, false),
        (&[(Exit::CheckForDrill, WELL)], Intent::Check, Operation::Apply, false, false),
        (&[(Exit::Check, WELL), (Exit::Repair, FAILED)], Intent::Up, Operation::Apply, false, true),
        (&[(Exit::Requested, WELL)], Intent::Up, RESTART, false, false),
        (
            &[(Exit::Requested, WELL), (Exit::Back, None)],
            Intent::Check,
            Operation::Apply,
            false,
            false,
        ),
        (&[(Exit::UndoAll, FAILED)], Intent::Reset, reset(false), true, true),
        (&[(Exit::StartOver, WELL)], Intent::Reset, reset(true), true, true),
        (
            &[(Exit::UndoAll, FAILED), (Exit::Rerun, FAILED)],
            Intent::Reset,
            reset(false),
            true,
            true,
        ),
        (&undone, Intent::Up, Operation::Apply, false, true),
        (
            &[(Exit::StartOver, WELL), (Exit::Rerun, WELL)],
            Intent::Up,
            Operation::Apply,
            false,
            true,
        ),
    ];

    for (turns, intent, operation, approved, has_consents) in table {
        let (next, flow) = play(false, turns);
        assert!(flow.is_continue(), "{turns:?}");
        let consents = if has_consents { consents() } else { Consents::default() };
        assert_eq!(
            (next.intent, &*next.request, next.approved),
            (intent, &Request { operation, consents }, approved),
            "{turns:?}"
        );
    }
}

#[test]
fn each_way_out_of_the_session_has_its_exit_code_or_returns_to_the_wizard() {
    let code = NextAction::Exit;
    let table: [(&[Turn], _); 11] = [
        (&[(Exit::Quit, WELL)], code(app::Exit::Success)),
        (&[(Exit::Quit, Some(RunOutcome::WithWarnings))], code(app::Exit::NeedsAttention)),
        (&[(Exit::Quit, Some(RunOutcome::Refused))], code(app::Exit::Refused)),
        (&[(Exit::Quit, None)], code(app::Exit::Stopped)),
        (&[(Exit::Terminated, FAILED)], code(app::Exit::Incomplete)),
        (&[(Exit::Saved, None)], code(app::Exit::Success)),
        (&[(Exit::Back, None)], NextAction::Back { is_up: false }),
        (&[(Exit::Back, WELL)], NextAction::Back { is_up: true }),
        (&[(Exit::Check, WELL), (Exit::Back, FAILED)], NextAction::Back { is_up: true }),
        (&[(Exit::Repair, FAILED), (Exit::Back, WELL)], NextAction::Back { is_up: true }),
        (
            &[
                (Exit::Repair, WELL),
                (Exit::StartOver, WELL),
                (Exit::Rerun, WELL),
                (Exit::Back, None),
            ],
            NextAction::Back { is_up: false },
        ),
    ];
    for (turns, action) in table {
        assert_eq!(play(false, turns).1, ControlFlow::Break(action), "{turns:?}");
    }
}

#[test]
fn an_approval_in_advance_covers_only_the_setup_and_its_repetition() {
    let table: [(&[Turn], _); 5] = [
        (&[(Exit::Rerun, FAILED)], true),
        (&[(Exit::UndoAll, FAILED), (Exit::Rerun, WELL)], true),
        (&[(Exit::StartOver, WELL), (Exit::Rerun, WELL)], false),
        (&[(Exit::Repair, FAILED)], false),
        (&[(Exit::Requested, WELL)], false),
    ];
    for (turns, approved) in table {
        assert_eq!(play(true, turns).0.approved, approved, "{turns:?}");
    }
}

#[test]
fn the_next_run_knows_its_origin_its_reviewed_plan_and_its_drill() {
    let (wizard, cluster) = (
        Some(OpenedFrom::Wizard { has_unnamed: false }),
        Some(OpenedFrom::Cluster { in_wizard: true }),
    );
    let table: [(&[Turn], _, _, _); 6] = [
        (&[(Exit::Rerun, FAILED)], wizard, true, false),
        (&[(Exit::CheckForDrill, WELL)], wizard, true, true),
        (&[(Exit::CheckForDrill, WELL), (Exit::Rerun, WELL)], wizard, true, false),
        (&[(Exit::Requested, WELL)], cluster, false, false),
        (&[(Exit::Requested, WELL), (Exit::Check, WELL)], wizard, false, false),
        (&[(Exit::UndoAll, FAILED)], wizard, false, false),
    ];
    for (turns, origin, keeps_plan, opens_drill) in table {
        let (next, _) = play(false, turns);
        let decided = (next.opened_from(wizard), next.keeps_reviewed_plan, next.opens_drill);
        assert_eq!(decided, (origin, keeps_plan, opens_drill), "{turns:?}");
    }
    let (next, _) = play(false, &[(Exit::Repair, FAILED)]);
    assert_eq!(next.opened_from(None), Some(OpenedFrom::Cluster { in_wizard: false }));
}

#[test]
fn only_the_setup_after_starting_over_gets_a_new_log() {
    let table: [(&[Turn], _); 5] = [
        (&[(Exit::StartOver, WELL)], false),
        (&[(Exit::StartOver, WELL), (Exit::Rerun, WELL)], true),
        (&[(Exit::StartOver, WELL), (Exit::Rerun, FAILED)], false),
        (&[(Exit::StartOver, WELL), (Exit::Rerun, WELL), (Exit::Check, WELL)], false),
        (&[(Exit::UndoAll, FAILED), (Exit::Rerun, WELL)], false),
    ];
    for (turns, starts_over) in table {
        assert_eq!(play(false, turns).0.starts_over, starts_over, "{turns:?}");
    }
}
