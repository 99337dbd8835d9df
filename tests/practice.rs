//! What quorate promises, seen on real practice machines: the built program, five machines with
//! systemd, sshd and apt, one test after another.
//!
//! Needs root; without it nothing is tested, which is a failure where CI is set. The machines live
//! in folders and networks of their own and are deleted at the end, however it comes.

#![expect(
    clippy::expect_used,
    clippy::panic,
    clippy::print_stdout,
    reason = "tests without the usual harness, which clippy does not see as tests"
)]

#[expect(clippy::unwrap_used, reason = "as above")]
#[allow(dead_code, reason = "`tests/simulation.rs` uses all of it")]
#[path = "simulation/model.rs"]
mod simulation;

mod practice {
    pub(crate) mod health {
        pub(crate) mod check;
        pub(crate) mod latency;
        pub(crate) mod node_diff;
    }

    pub(crate) mod reconcile {
        pub(crate) mod changes;
        pub(crate) mod data_safety;
        pub(crate) mod existing;
        pub(crate) mod model_conformance;
        pub(crate) mod outage;
    }

    pub(crate) mod safety {
        pub(crate) mod crash;
        pub(crate) mod foreign;
        pub(crate) mod hostile;
        pub(crate) mod locking;
        pub(crate) mod node;
        pub(crate) mod refusal;
        pub(crate) mod secret;
    }

    pub(crate) mod setup {
        pub(crate) mod bootstrap;
        pub(crate) mod documents;
        pub(crate) mod ipv6;
        pub(crate) mod kubernetes;
        pub(crate) mod release;
        pub(crate) mod reset;
        pub(crate) mod saved_plan;
        pub(crate) mod script;
    }

    pub(crate) mod support {
        pub(crate) mod client;
        pub(crate) mod lab;
        pub(crate) mod members;
        pub(crate) mod proxy;
        pub(crate) mod releases;
        pub(crate) mod run;
    }

    pub(crate) mod tui {
        pub(crate) mod by_hand;
        pub(crate) mod common_mistakes;
        pub(crate) mod drill;
        pub(crate) mod failure;
        pub(crate) mod faults;
        pub(crate) mod replay;
        pub(crate) mod review;
        pub(crate) mod wizard;
    }
}

// rustfmt needs the path.
#[path = "support"]
mod support {
    pub(crate) mod commands;
    pub(crate) mod hostile;
    #[expect(clippy::unwrap_used, reason = "as above")]
    pub(crate) mod link;
    pub(crate) mod quickest;
    #[expect(dead_code, reason = "the tests of the screen use all of it, these a part")]
    pub(crate) mod session;
}

use std::{
    process::ExitCode,
    sync::{Arc, Mutex, PoisonError},
};

use libtest_mimic::{Arguments, Trial};
use practice::support::lab::Lab;
use quorate::cluster::Release;

/// A test, named by what it shows.
type Test = (&'static str, fn(&Lab));

macro_rules! tests {
    ($($group:ident::$module:ident::$name:ident),* $(,)?) => {
        [$((stringify!($name), practice::$group::$module::$name as fn(&Lab))),*]
    };
}

/// In this order each finds the machines nearly as it wants them.
const ON_BOOKWORM: &[Test] = &tests![
    setup::bootstrap::from_nothing_one_command_ends_with_the_table,
    setup::bootstrap::promise_2_probe_change_probe_a_second_run_changes_nothing,
    setup::bootstrap::promise_8_one_truth_the_run_log_is_what_json_says,
    setup::bootstrap::a_second_run_is_quick,
    health::latency::a_check_from_far_away_costs_few_round_trips,
    safety::hostile::a_server_that_floods_is_named_and_the_others_are_checked,
    safety::hostile::ctrl_c_ends_a_check_of_a_server_that_drips,
    setup::bootstrap::without_any_network_one_command_ends_with_the_table,
    setup::saved_plan::a_plan_saved_for_the_ticket_goes_and_only_on_the_same_machines,
    health::node_diff::the_node_that_differs_is_named_and_continues_once_it_is_fixed,
    tui::failure::a_missing_proxy_is_copied_from_the_other_nodes,
    tui::failure::packages_are_copied_from_another_node_and_the_cluster_is_up,
    tui::failure::everything_is_taken_back_and_whoever_helps_gets_no_key,
    setup::documents::every_command_in_the_documents_runs,
    setup::bootstrap::etcdctl_just_works_for_root_in_a_login_shell,
    setup::kubernetes::kubeadms_preflight_gets_its_answers_with_the_files_written,
    health::check::promise_9_green_means_proved_a_dead_member_is_seen,
    health::check::check_says_what_holds_and_what_differs_and_changes_nothing,
    health::check::status_tells_degraded_from_no_quorum,
    safety::node::a_cluster_of_release_0_1_is_fine_and_gets_what_is_new_without_a_restart,
    safety::node::a_persons_own_settings_survive_and_restart_nothing,
    safety::node::a_member_that_serves_is_restarted_only_while_the_others_have_a_quorum,
    safety::node::a_member_without_its_disk_does_not_start_and_one_without_its_address_waits,
    health::check::a_healthy_cluster_is_up_whatever_its_settings,
    health::check::an_active_alarm_is_found_in_every_version,
    health::check::a_broken_network_is_found_and_said_once,
    health::check::a_members_name_cannot_reach_the_terminal,
    tui::drill::the_leader_dies_the_gap_is_measured_and_no_write_is_lost,
    tui::drill::killed_in_a_drill_the_timer_brings_the_member_back,
    tui::faults::every_mishap_shows_and_can_be_repaired,
    tui::drill::a_third_stop_wants_a_name_and_then_writes_stop,
    setup::reset::promise_4_nothing_is_deleted_reset_moves_aside_and_up_is_healthy_again,
    safety::node::what_others_keep_on_a_node_is_theirs,
    safety::locking::two_runs_of_up_in_the_same_second_make_one_cluster,
    safety::locking::two_different_clusters_never_share_the_nodes,
    safety::locking::whoever_comes_second_hears_who_is_at_work_and_may_look,
    safety::locking::a_killed_run_keeps_nobody_out,
    tui::replay::replay_equals_life_in_every_cell,
    safety::foreign::promise_4_nothing_is_deleted_data_of_another_cluster_is_refused_then_moved_aside,
    setup::script::a_plan_of_machines_out_of_reach_is_there_at_once,
    setup::script::promise_1_the_text_is_the_command_and_its_script_makes_the_same_cluster,
    safety::refusal::promise_3_nothing_before_go,
    tui::review::promise_3_on_own_machines_the_review_never_rests_on_go,
    safety::refusal::promise_7_host_keys_are_checked,
    safety::refusal::a_key_that_does_not_belong_to_its_certificate_is_refused,
    safety::refusal::a_port_that_is_taken_is_refused,
    safety::refusal::a_machine_without_etcd_in_apt_is_refused,
    safety::refusal::a_machine_that_is_off_is_refused,
    safety::secret::promise_6_no_key_is_seen_by_others_at_any_moment,
    safety::crash::promise_5_files_appear_whole_killed_after_the_first_certificate,
    safety::crash::killed_during_packages,
    safety::crash::killed_after_packages,
    safety::crash::killed_after_settings,
    safety::crash::killed_during_the_start,
    safety::crash::a_replacement_continues_whenever_it_is_killed_or_cut_off,
    safety::crash::ctrl_c_stops_between_changes,
    safety::crash::a_machine_that_reboots_during_packages_is_met_again,
    tui::by_hand::icc_etcd_1_by_hand_through_all_steps_and_the_rest_by_enter,
    tui::by_hand::in_a_small_window_and_in_lines_the_lesson_is_above_the_prompt,
    tui::common_mistakes::the_labs_own_lines_are_each_told_in_words_within_3_s,
    setup::ipv6::members_with_ipv6_addresses_are_a_cluster,
];

const ON_TRIXIE: &[Test] = &tests![
    tui::wizard::enter_alone_leads_from_nothing_to_the_member_table,
    setup::bootstrap::promise_2_probe_change_probe_a_second_run_changes_nothing,
    setup::bootstrap::up_then_practice_ends_with_the_table,
    setup::kubernetes::etcd_refuses_clients_with_a_certificate_of_the_companys_ca,
    setup::bootstrap::etcdctl_just_works_for_root_in_a_login_shell,
    tui::drill::the_leader_dies_the_gap_is_measured_and_no_write_is_lost,
    reconcile::changes::a_machine_moves_or_is_replaced,
    reconcile::changes::an_upgrade_costs_no_write,
    setup::release::an_upstream_release_comes_back_after_every_crash_and_is_undone,
];

const ON_BULLSEYE: &[Test] = &tests![
    setup::bootstrap::up_then_practice_ends_with_the_table,
    setup::bootstrap::promise_2_probe_change_probe_a_second_run_changes_nothing,
    health::check::an_active_alarm_is_found_in_every_version,
    setup::bootstrap::etcdctl_just_works_for_root_in_a_login_shell,
    tui::drill::the_leader_dies_the_gap_is_measured_and_no_write_is_lost,
    reconcile::existing::the_only_disk_left_is_enough,
];

/// Seven machines, for a cluster of five that grows. `QUORATE_SEVEN=trixie` takes that release.
const ON_SEVEN: &[Test] = &tests![
    reconcile::existing::a_running_etcd_of_somebody_else_is_never_stopped,
    reconcile::existing::promise_11_no_advice_costs_an_existing_cluster_its_data,
    reconcile::existing::promise_12_settings_and_a_new_ca_restart_one_member_at_a_time,
    reconcile::existing::promise_11_lost_disks_never_become_an_empty_cluster,
    reconcile::changes::a_member_comes_back_without_its_data_or_on_a_new_machine,
    reconcile::changes::members_join_and_leave_the_leader_included,
    reconcile::changes::members_move_while_their_old_addresses_still_work,
    reconcile::changes::what_was_changed_by_hand_is_continued,
    reconcile::changes::a_setting_restarts_one_member_at_a_time,
    reconcile::changes::new_certificates_and_a_new_ca_cost_no_write,
    reconcile::outage::a_full_database_gets_a_larger_quota,
    reconcile::outage::expired_certificates_are_renewed,
    reconcile::outage::machines_that_have_all_moved_find_each_other_again,
    reconcile::data_safety::a_disk_from_a_backup_does_not_outvote_the_last_write,
    reconcile::data_safety::fresh_machines_do_not_become_a_second_cluster,
    reconcile::data_safety::newer_data_is_never_moved_aside,
    reconcile::data_safety::a_machine_that_is_off_holds_nobody_up,
    reconcile::data_safety::members_with_names_in_their_urls_are_the_same_members,
    reconcile::data_safety::a_copy_of_a_member_is_never_started,
    reconcile::data_safety::swapped_addresses_are_no_new_members,
    reconcile::data_safety::an_old_file_does_not_revive_those_that_left,
    reconcile::model_conformance::the_simulation_agrees_with_real_machines,
];

fn main() -> ExitCode {
    let mut args = Arguments::from_args();
    // They share the machines.
    args.test_threads = Some(1);
    if !args.list && quorate::practice::needs_root() {
        println!("skipped: practice machines need root");
        return match std::env::var_os("CI") {
            Some(_) => ExitCode::FAILURE,
            None => ExitCode::SUCCESS,
        };
    }
    let on_trixie = std::env::var("QUORATE_SEVEN").is_ok_and(|name| name == "trixie");
    let seven = if on_trixie { Release::Trixie } else { Release::Bookworm };
    let labs = [
        (ON_BOOKWORM, Lab::new(Release::Bookworm, 0)),
        (ON_BULLSEYE, Lab::new(Release::Bullseye, 1)),
        (ON_TRIXIE, Lab::new(Release::Trixie, 2)),
        (ON_SEVEN, Lab::of(seven, 3, 7)),
    ];
    let trials = labs
        .into_iter()
        .flat_map(|(tests, lab)| {
            let lab = Arc::new(Mutex::new(lab));
            tests.iter().map(move |(name, test)| trial(name, *test, &lab))
        })
        .collect();
    // The last test of a lab drops it, and with it the machines.
    libtest_mimic::run(&args, trials).exit_code()
}

fn trial(name: &str, test: fn(&Lab), lab: &Arc<Mutex<Lab>>) -> Trial {
    let lab = Arc::clone(lab);
    let release = lab.lock().unwrap_or_else(PoisonError::into_inner).release();
    Trial::test(format!("{release}::{name}"), move || {
        let lab = lab.lock().unwrap_or_else(|failed| {
            // Whatever the last test left behind is not this one's concern.
            lab.clear_poison();
            let lab = failed.into_inner();
            lab.nothing();
            lab
        });
        test(&lab);
        Ok(())
    })
}
