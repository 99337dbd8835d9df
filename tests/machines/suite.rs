//! Every test on machines, with the fixture that it starts from.
//!
//! The gate has one test for each promise, each operation, and each kind of harm that users have
//! met. Its time is limited, so mark the cheapest test that proves the point.

use std::env;

use quorate::cluster::Release::{self, Bullseye, Trixie};

use super::{
    changes::{campaign, every_operation},
    support::{
        fixture::{
            Fixture, bare, cluster, image, installed, nothing, rocky_stand_ins, variants,
            with_both_firewalls, with_fail2ban, with_puppet, with_selinux, with_ufw,
        },
        lab::Lab,
        pool::Test,
        releases::{VERSION, chosen_version},
    },
};

macro_rules! tests {
    ($group:ident: $($module:ident::$name:ident => $fixture:expr,)*) => {
        vec![$(test(
            [stringify!($group), stringify!($module), stringify!($name)],
            $fixture,
            super::$group::$module::$name,
        )),*]
    };
}

/// The name ends with the release, unless that is the default.
fn test(path: [&str; 3], fixture: Fixture, body: fn(&Lab)) -> Test {
    let mut path = path.to_vec();
    path.extend((fixture.release != Release::default()).then(|| fixture.release.code_name()));
    Test { name: path.join("::"), fixture, body: Box::new(body) }
}

/// Groups with long tests come first, so that all labs finish at about the same time.
pub(crate) fn tests() -> Vec<Test> {
    [
        practice(),
        changes(),
        import(),
        node_variants(),
        backup(),
        connect(),
        super::advice::tests(),
        campaign::rounds(),
        every_operation::tests(),
        super::tui::any_order::random_orders(),
        super::network::outages::random_outages(),
        network(),
        safety(),
        addresses(),
        authentication(),
        certificates(),
        firewall(),
        members(),
        raft_log(),
        recovery(),
        repair(),
        space(),
        team(),
        upgrade(),
        tui(),
        tui_drills(),
        setup(),
        health(),
        baseline(),
    ]
    .into_iter()
    .flatten()
    .collect()
}

fn import() -> Vec<Test> {
    tests! { import:
        takeover::a_cluster_with_flags_in_its_unit_is_taken_over => bare(3).on(debian()),
        takeover::a_cluster_with_its_own_unit_user_paths_and_yaml_is_taken_over => bare(3).on(debian()),
        takeover::dns_names_in_urls_and_certificates_keep_working => bare(3).on(debian()),
        takeover::the_data_of_a_single_etcd_is_never_left_behind_silently => bare(3).on(debian()),
        installers::pigsty_with_its_password => bare(3),
        installers::kubespray => bare(3),
        installers::autobase => bare(3),
        installers::etcds_sample_file_with_a_log_file => bare(3),
        installers::debians_package_with_its_own_settings_in_the_wizard => bare(3),
        installers::kubeadms_pod_opens_and_is_refused_before_any_change => bare(3),
        opening::without_tls_with_names_other_ports_and_a_start_script => bare(3),
        opening::expired_certificates_are_named_and_the_files_written => bare(3),
        opening::a_container_with_its_own_network_opens_and_stays_as_it_is => bare(3),
        opening::members_on_a_private_network_are_reached_through_the_first_machine => bare(3),
        opening::a_server_certificate_that_suits_peers_is_imported => bare(3),
        opening::the_names_of_any_other_server_certificate_become_extra_names => bare(3),
        opening::another_teams_etcd_gets_one_finding => bare(3),
        tls::after_a_failure_the_old_cluster_serves_and_then_it_gets_tls => bare(3),
        tls::a_killed_run_is_rolled_back_and_passwords_survive => bare(3),
        tls::a_colleague_who_rolls_the_move_back_gets_no_ca => bare(3),
        tls::an_upgrade_after_the_move_does_what_it_planned_and_names_the_old_programs => bare(3),
        tls::a_wal_dir_named_folders_and_host_names_move_to_tls => bare(3),
        tls::certificates_that_the_peers_made_themselves_are_replaced => bare(3),
        tls::a_takeover_moves_a_wal_dir_and_a_named_folder_and_back_if_it_fails => bare(3),
    }
}

/// The Debian release of the changes and repairs that do not depend on one.
fn debian() -> Release {
    let Ok(name) = env::var("QUORATE_DEBIAN") else { return Release::default() };
    let release = Release::ALL.into_iter().find(|release| release.code_name() == name);
    release.unwrap_or_else(|| panic!("QUORATE_DEBIAN is {name}; use a code name, such as trixie"))
}

fn addresses() -> Vec<Test> {
    tests! { addresses:
        client_address::it_is_added_changed_and_removed_with_rolling_restarts => cluster(3),
        client_address::it_outlives_an_exported_script_and_every_change_of_members => installed(5),
        client_address::it_outlives_an_upgrade_a_restore_and_a_recovery => bare(3),
        client_address::it_is_there_after_the_move_to_tls => bare(3),
        ipv6::members_with_ipv6_addresses_are_a_cluster => bare(3),
        outage::machines_that_have_all_moved_find_each_other_again => cluster(3).on(debian()),
    }
}

fn authentication() -> Vec<Test> {
    tests! { authentication:
        access_table::it_is_true_for_quorates_certificates => bare(3),
        access_table::it_is_true_for_a_companys_certificates => bare(3),
        access_table::it_is_true_for_a_separate_client_ca => bare(3),
        gateway_role::it_is_found_and_the_advice_removes_it_without_a_restart => cluster(3),
        gateway_role::it_is_found_and_the_advice_removes_it_without_a_restart => cluster(3).on(Bullseye),
        gateway_role::a_client_ca_waits_until_the_nodes_can_stay_root => cluster(3).on(Trixie),
        gateway_role::a_gateway_that_keeps_its_former_name_is_found => cluster(3),
        gateway_role::the_nodes_stay_root_through_new_cas_and_a_copy_without_the_pair => cluster(3).on(Trixie),
    }
}

fn certificates() -> Vec<Test> {
    tests! { certificates:
        applications::a_new_ca_locks_no_application_out_if_the_advice_is_followed => cluster(3).gate(),
        applications::the_plan_and_status_name_an_application_that_is_left_behind => cluster(3),
        applications::an_application_moves_to_a_separate_client_ca_with_no_outage => cluster(3).on(Trixie),
        new_ca::an_expired_ca_is_named_and_its_advice_brings_the_cluster_back => cluster(3).on(debian()),
        new_ca::a_new_ca_is_refused_while_one_of_three_machines_is_off => cluster(3).on(debian()),
        new_ca::recover_keeps_the_ca_and_leaves_the_new_one_to_up => cluster(3),
    }
}

fn changes() -> Vec<Test> {
    tests! { changes:
        while_writing::members_get_new_addresses_or_machines => cluster(5).on(Trixie).timed(),
        while_writing::an_upgrade_costs_no_write => cluster(5).on(Trixie).timed(),
        while_writing::a_member_comes_back_without_its_data_or_on_a_new_machine => cluster(5).on(debian()).timed(),
        while_writing::members_join_and_leave_the_leader_included => cluster(5).machines(7).on(debian()).timed(),
        while_writing::members_move_while_their_old_addresses_still_work => cluster(5).on(debian()).timed(),
        while_writing::what_was_changed_by_hand_is_continued => cluster(5).machines(7).on(debian()).timed(),
        while_writing::a_setting_restarts_one_member_at_a_time => cluster(5).on(debian()).timed().alone(),
        while_writing::new_certificates_and_a_new_ca_cost_no_write => cluster(5).on(debian()).timed(),
        data_dir::the_data_moves_one_member_at_a_time_and_back_if_that_fails => cluster(3),
        data_dir::a_release_may_write_to_its_new_directory => cluster(3).etcd(VERSION),
        model_conformance::the_simulation_agrees_with_real_machines => bare(7).on(debian()),
        operations::only_up_starts_an_upgrade_or_a_change_of_ca => cluster(3),
        polite_stop::promise_16_once_the_members_have_stopped_the_backup_is_restored_first => cluster(3).gate(),
        polite_stop::at_ten_moments_of_a_new_setting => cluster(3),
        polite_stop::at_ten_moments_of_an_exchange_of_members => cluster(3).machines(5),
        polite_stop::at_ten_moments_of_a_restart => cluster(3),
        polite_stop::at_ten_moments_of_a_replacement => cluster(3),
        polite_stop::at_ten_moments_of_a_recovery => cluster(3),
        polite_stop::at_ten_moments_of_restoring_a_backup => cluster(3),
        polite_stop::at_ten_moments_of_freeing_space => cluster(3),
        rollback::settings_that_etcd_rejects_or_does_not_know_are_refused => cluster(3).on(debian()),
        rollback::promise_13_a_setting_that_fails_on_the_node_is_rolled_back => cluster(3).on(debian()).gate(),
        rollback::promise_12_a_member_that_freezes_after_the_plan_stops_the_change => cluster(3).on(debian()),
        rollback::after_a_kill_during_a_switch_the_next_run_rolls_back_or_finishes => cluster(3).on(debian()),
        small_clusters::one_member_is_changed_after_a_warning => bare(3).on(debian()),
        small_clusters::two_members_are_changed_after_a_warning => bare(3).on(debian()),
        whole_plan::random_edits_do_what_the_plan_says => cluster(3),
        whole_plan::promise_15_the_plan_counts_the_backups_that_an_edit_deletes => cluster(3).gate(),
        whole_plan::what_differs_only_after_the_review_is_left_alone => cluster(3),
    }
}

fn firewall() -> Vec<Test> {
    tests! { firewall:
        new_addresses::all_members_move_behind_ufw => with_ufw(3),
        new_addresses::one_member_moves_behind_ufw_and_firewalld_that_were_opened_by_hand => with_both_firewalls(3),
        rules::a_firewall_that_was_opened_by_hand_gets_no_rules_until_it_blocks => rocky_stand_ins(3),
        rules::ufw_follows_the_members_and_keeps_other_rules => with_ufw(3),
    }
}

fn members() -> Vec<Test> {
    tests! { members:
        exchange::a_member_joins_and_the_leader_leaves_without_losing_a_write => cluster(3).machines(5).on(debian()).gate(),
        exchange::a_machine_is_replaced_without_losing_a_write => cluster(3).on(debian()).gate(),
        exchange::a_member_that_leaves_is_disabled_if_its_machine_answers => cluster(5),
    }
}

fn network() -> Vec<Test> {
    tests![network:
        outages::nano_keeps_its_text_for_five_minutes => bare(3),
        outages::nano_keeps_its_text_for_15_seconds => bare(3).gate(),
        outages::a_shell_survives_behind_a_member_as_jump_host => cluster(3),
        outages::a_page_that_opens_without_a_network_says_so_and_recovers => cluster(3),
        backups::an_interrupted_backup_starts_over_and_leaves_nothing_behind => cluster(3),
        backups::a_backup_that_gives_up_names_the_command_to_repeat => cluster(3),
        backups::backup_and_defrag_say_that_they_wait_for_the_database_lock => cluster(3),
        downloads::each_downloader_tries_again => bare(3),
        downloads::a_slow_download_on_this_computer_keeps_the_lock => bare(3),
    ]
}

fn raft_log() -> Vec<Test> {
    tests! { raft_log:
        truncated::a_member_whose_log_is_truncated_is_named_and_joins_again => cluster(3).on(debian()).gate(),
    }
}

fn recovery() -> Vec<Test> {
    tests! { recovery:
        recover::a_crashed_cluster_whose_file_has_grown_is_started_not_recovered => cluster(3).machines(7).on(debian()),
        recover::machines_that_are_declared_gone_are_not_needed => cluster(3).on(debian()).gate(),
        recover::a_majority_that_is_only_cut_off_is_not_replaced_unasked => cluster(3).machines(5).on(debian()).gate(),
        recover::damaged_members_get_one_finding_whose_advice_works => bare(3).on(debian()),
        recover::with_all_members_damaged_the_newest_database_continues => cluster(3).on(debian()),
        recover::recover_gives_the_last_write_to_all_members => cluster(3),
    }
}

fn repair() -> Vec<Test> {
    tests! { repair:
        one_member::a_member_with_damaged_data_is_named_and_joins_again => cluster(3).etcd(VERSION).on(debian()),
        one_member::a_disk_that_is_not_mounted_is_not_lost_data => cluster(3).on(debian()).gate(),
        one_member::a_member_with_a_host_name_that_has_lost_its_data_joins_again => cluster(3).on(debian()),
        one_member::a_corrupt_alarm_stays_while_a_member_cannot_be_compared => cluster(3).etcd(VERSION).on(debian()),
        one_member::with_authentication_a_member_change_needs_the_root_role => cluster(3).on(debian()),
    }
}

fn space() -> Vec<Test> {
    tests! { space:
        defragment::a_defragmentation_names_the_member_that_blocks_it => cluster(3),
        defragment::a_database_full_of_history_takes_writes_again => cluster(3).gate(),
    }
}

fn team() -> Vec<Test> {
    tests! { team:
        clone::a_clone_without_keys_opens_from_welcome_and_by_its_folder => cluster(3),
        stale_copy::an_unedited_copy_does_not_undo_a_change => cluster(3),
        stale_copy::an_edited_copy_does_not_bring_back_retired_certificates => cluster(3),
        stale_copy::a_pipeline_that_never_commits_its_lock_moves_forward => cluster(3),
    }
}

fn upgrade() -> Vec<Test> {
    tests! { upgrade:
        obstacles::promise_12_a_member_that_stops_after_the_plan_does_not_cost_the_quorum => cluster(3).gate(),
        obstacles::the_package_is_replaced_despite_its_own_folder_or_a_mounted_disk => cluster(3),
        obstacles::settings_that_the_new_version_rejects_stop_no_member => bare(3).on(debian()),
        obstacles::a_dropped_flag_or_v2_data_stops_the_upgrade_to_3_6 => bare(3).on(debian()),
        obstacles::promise_13_a_failed_upgrade_is_rolled_back_and_the_old_version_accepted => bare(3).on(debian()),
        obstacles::an_old_patch_release_is_not_upgraded_to_3_6 => cluster(3).on(Trixie),
        obstacles::a_killed_upgrade_is_reported => cluster(3),
    }
}

fn backup() -> Vec<Test> {
    tests! { backup:
        interrupted::a_killed_restore_is_reported_and_leaves_nothing_behind => cluster(3),
        interrupted::an_interrupted_restore_stops_the_old_cluster_that_still_serves => cluster(3).machines(5),
        interrupted::a_restore_that_is_killed_at_ten_moments_finishes_when_run_again => cluster(3),
        restore::a_backup_over_the_quota_is_refused_before_any_member_stops => cluster(3),
        restore::fresh_disks_get_every_key_with_the_package => cluster(3),
        restore::fresh_disks_get_every_key_with_a_release => cluster(3).etcd(chosen_version()),
        restore::in_a_terminal_a_restore_has_the_screen_of_up => cluster(3),
        restore::a_restore_offers_to_go_on_without_a_machine_that_is_off => cluster(3),
        restore::a_member_that_was_off_never_serves_its_old_data => cluster(3),
        restore::every_obstacle_is_refused_before_a_member_stops => cluster(3),
        restore::recover_saves_a_backup_and_invalidates_caches => bare(5),
        restore::a_copy_of_the_database_restores_and_the_revision_only_goes_up => bare(3).gate(),
        restore::v2_keys_survive_recover_and_a_restore_says_that_they_are_lost => bare(3),
        schedule::no_after_command_destroys_a_backup_unannounced => cluster(3).gate(),
        schedule::retention_keeps_the_backups_of_an_earlier_cluster => cluster(3),
        schedule::the_backups_of_a_timer_without_a_ledger_are_adopted => cluster(3),
        save::a_backup_is_private_and_works_without_a_quorum => cluster(3).gate(),
        schedule::nodes_back_up_by_themselves_and_a_failure_is_reported => cluster(3),
    }
}

fn tui() -> Vec<Test> {
    tests! { tui:
        walkthroughs::a_student_does_the_first_lab => image(),
        walkthroughs::a_beginner_who_reads_every_result_loses_the_quorum => image(),
        walkthroughs::a_slow_reader_does_the_first_lab_on_a_universitys_machines => bare(5),
        walkthroughs::a_teacher_changes_tests_and_marks_a_course => image(),
        walkthroughs::an_operator_goes_from_three_servers_to_an_application => bare(3),
        walkthroughs::a_presenter_records_replays_and_exports_a_talk => image(),
        by_hand::the_setup_of_one_node_is_done_by_typing_what_the_screen_shows => bare(5),
        by_hand::f3_and_enter_complete_every_step_and_repair_every_fault => bare(5),
        terminal::every_key_reaches_the_node_as_it_does_through_ssh => bare(3),
        terminal::the_puppet_tags_are_replaced_with_nano_and_with_vi => bare(3),
        by_hand::in_a_small_window_and_in_lines_the_lesson_is_above_the_prompt => bare(5),
        other_ways::a_setup_accepts_other_ways_and_names_wrong_ones => bare(3),
        other_ways::a_rejoin_accepts_other_ways_and_names_wrong_ones => cluster(3),
        other_ways::a_promotion_accepts_another_way_and_names_a_wrong_one => cluster(3),
        other_ways::restoring_a_backup_accepts_other_ways_and_names_a_wrong_one => cluster(3),
        common_mistakes::each_mistake_in_the_labs_commands_is_explained => bare(5).timed(),
        common_mistakes::a_user_with_sudo_types_each_correction_as_it_is_shown => bare(3),
        dashboard::a_release_builds_dashboard_is_cheap => cluster(5).benchmark(),
        dashboard::the_dashboard_follows_the_journal_and_offers_only_real_repairs => cluster(5).alone(),
        continuing::a_student_quits_at_every_step_and_the_selected_choices_forfeit_nothing => bare(3),
        visits::a_lab_outlasts_breaks_and_a_repair_and_starts_over_on_bare_machines => bare(3),
        visits::a_lab_on_own_machines_has_predictions_and_the_harmless_exercises => bare(3),
        failure::a_missing_proxy_is_copied_from_the_other_nodes => bare(3),
        failure::packages_are_copied_from_another_node_and_the_cluster_is_up => bare(3),
        failure::a_failed_setup_is_undone_and_its_support_bundle_has_no_key => bare(3),
        confirmation::a_dangerous_plan_gets_the_same_question_on_the_screen_and_in_lines => cluster(3).gate(),
        confirmation::a_failed_write_is_in_the_log_of_every_front_end => cluster(3),
        course::a_check_that_cannot_fail_is_reported_with_its_line => image(),
        course::a_test_that_is_interrupted_deletes_its_machines => image(),
        course::a_lab_has_its_courses_names_and_exercises_and_remembers_it => image(),
        course::disposable_machines_host_a_course_until_they_are_other_machines => bare(3),
        course::a_begun_lab_keeps_its_course_and_a_new_one_requires_only_the_handout => bare(3),
        course::every_check_fails_before_its_solution_and_passes_after_it => image(),
        course::every_check_fails_before_its_solution_and_passes_after_it => image().on(Trixie),
        course::every_check_fails_before_its_solution_and_passes_after_it => image().on(Bullseye),
        exercises::every_exercise_is_done_with_only_the_screen => cluster(3),
        exam::the_exam_is_passed_with_its_solution_and_the_lab_comes_back => cluster(5),
        exam::the_exam_names_what_is_wrong_and_accepts_another_way => cluster(3),
        exam::the_exam_names_what_is_wrong_and_accepts_another_way => cluster(3).on(Trixie),
        exercise_checks::a_tutorials_check_names_a_wrong_way_and_passes_after_the_right_one => cluster(3),
        exercise_checks::a_tutorials_check_names_a_wrong_way_and_passes_after_the_right_one => cluster(3).on(Trixie),
        exercises::a_tutorial_that_is_given_up_leaves_the_cluster_as_it_was => cluster(3),
        faults::every_fault_is_detected_and_can_be_repaired => cluster(5),
        guided::each_enter_of_a_guided_repair_changes_only_what_its_label_names => cluster(3).gate(),
        guided::a_rejoin_is_done_by_typing_what_the_screen_shows => cluster(3),
        guided::lost_data_is_repaired_by_hand_from_the_faults_shell => cluster(3),
        guided::a_guided_restart_takes_one_member_and_checks_the_next_after_the_wait => cluster(3),
        guided::a_backup_is_restored_by_typing_what_the_screen_shows => cluster(3),
        guided::a_package_that_started_etcd_gets_no_tick_and_the_next_visit_resumes_there => bare(3),
        clients::patroni_and_monitoring_get_through_the_firewalls_with_the_wizard_alone => with_both_firewalls(5),
        attempts::promise_11_a_cluster_with_a_key_from_a_shell_rc_local_and_a_guide => bare(3),
        attempts::three_tokens_from_tmux_cron_and_supervisor => bare(3),
        attempts::shells_behind_firewalld => with_both_firewalls(3),
        attempts::a_guide_that_was_followed_on_one_node => bare(3),
        attempts::the_empty_package_on_the_only_machine => bare(3),
        attempts::packages_with_edited_settings_are_kept => bare(3),
        attempts::an_empty_cluster_from_tmux_on_all_nodes => bare(3),
        attempts::the_package_with_a_key_is_kept => bare(3),
        attempts::a_guides_cluster_of_another_version_is_kept => bare(3),
        operator::a_cluster_is_grown_changed_and_shrunk_without_leaving_the_wizard => bare(5),
        operator::promise_3_the_files_are_written_at_go_and_not_by_a_killed_wizard => installed(3),
        operator::a_changed_host_key_is_shown_as_a_failed_login_with_its_replacement => cluster(3),
        operator::a_rejected_answer_and_back_from_the_plan_return_to_the_form => cluster(3),
        operator::a_declined_host_key_ends_the_change_and_an_open_page_locks_nothing => installed(3),
        operator::a_cluster_without_tls_is_moved_to_it_in_the_wizard => bare(3),
        operator::etcds_password_is_not_asked_for_again_after_the_import => bare(3),
        operator::the_lab_built_by_hand_is_opened_from_welcome => installed(3),
        faultless::practice_machines_with_debians_etcd => image(),
        faultless::practice_machines_with_a_release => image(),
        faultless::own_servers_with_debians_etcd => bare(3),
        faultless::own_servers_with_a_release => bare(3),
        at_rest::a_lab_at_rest_costs_its_machines_little => bare(3).benchmark(),
        any_order::the_handout_step_by_step => bare(5),
        any_order::the_handout_node_by_node => bare(5),
        any_order::the_handout_in_the_students_own_terminals => bare(5),
        any_order::three_machines_are_set_up_by_hand_one_after_another => bare(3).gate(),
        any_order::the_checklist_follows_work_that_is_done_ahead_or_broken_again => bare(3),
        any_order::quorate_finishes_a_setup_that_reached_its_quorum_between_two_visits => bare(3),
        handout::each_mistake_is_corrected_from_the_screen_on_a_universitys_machines => bare(5),
        handout::a_start_with_a_wrong_token_is_named_and_undone => bare(3),
        handout::after_an_earlier_attempt_guided_mode_waits_at_the_first_lesson => installed(3),
        own_certificates::twenty_keys_lead_from_a_students_files_to_the_member_table => bare(5).gate(),
        own_certificates::a_late_machine_and_files_in_the_current_folder_lead_to_a_client_that_writes => bare(5),
        own_certificates::files_that_are_copied_by_hand_can_replace_a_new_ca => bare(3),
        replay::the_replay_matches_the_live_screen_in_every_cell => cluster(3),
        replay::a_recorded_shell_is_replayed_without_the_key_that_it_showed => bare(3),
        review::promise_3_on_own_machines_enter_alone_never_starts_the_run => bare(5),
        student::the_screen_and_the_report_count_the_work_of_all_visits => bare(3),
        student::the_cluster_answers_predictions_and_the_report_belongs_to_the_name => image(),
        wizard::sixteen_keys_lead_from_installed_packages_to_the_member_table => bare(3),
        wizard::enter_alone_leads_from_nothing_to_the_member_table => nothing().on(Trixie).gate(),
    }
}

fn tui_drills() -> Vec<Test> {
    tests! { tui:
        drill::the_leader_dies_the_gap_is_measured_and_no_write_is_lost => cluster(5).alone().gate(),
        drill::the_leader_dies_the_gap_is_measured_and_no_write_is_lost => cluster(5).on(Trixie).alone(),
        drill::the_leader_dies_the_gap_is_measured_and_no_write_is_lost => cluster(5).on(Bullseye).alone(),
        drill::in_thirty_drills_an_election_is_never_called_a_lost_quorum => cluster(3),
        drill::killed_in_a_drill_the_timer_brings_the_member_back => cluster(5),
        split::only_the_larger_side_writes_and_etcdctl_confirms_the_page => cluster(5).alone().gate(),
        split::the_same_holds_with_pre_votes => cluster(5).etcd(VERSION).alone(),
        split::the_same_holds_with_three_members => cluster(3).alone(),
        split::the_same_holds_with_seven_members => cluster(7).alone(),
        split::killed_in_a_split_the_timers_heal_the_network_and_leave_nothing => cluster(5),
        split::a_closed_window_heals_the_network_without_the_timers => cluster(3),
        split::a_reboot_ends_the_split_on_all_nodes => cluster(3),
        split::a_node_that_cannot_be_cut_off_calls_the_split_off => cluster(3),
        drill::a_third_stop_needs_confirmation_and_then_writes_fail => cluster(5).alone(),
    }
}

fn setup() -> Vec<Test> {
    tests! { setup:
        rocky::a_clusters_whole_life_needs_no_tool_of_debians => rocky_stand_ins(3),
        rocky::a_node_that_cannot_download_gets_the_release_from_this_computer => rocky_stand_ins(3),
        bootstrap::a_setup_finishes_after_its_pipe_has_closed => installed(3),
        bootstrap::from_nothing_one_command_ends_with_the_table => nothing(),
        bootstrap::promise_2_probe_change_probe_a_second_run_changes_nothing => cluster(3).gate(),
        bootstrap::promise_2_probe_change_probe_a_second_run_changes_nothing => cluster(3).on(Trixie),
        bootstrap::promise_2_probe_change_probe_a_second_run_changes_nothing => cluster(3).on(Bullseye),
        bootstrap::promise_8_the_run_log_equals_the_json_output => cluster(3).gate(),
        bootstrap::a_second_run_is_quick => cluster(5).benchmark(),
        programs::each_command_starts_few_programs_on_a_node => installed(5).benchmark(),
        bootstrap::without_any_network_one_command_ends_with_the_table => bare(3),
        bootstrap::etcdctl_just_works_for_root_in_a_login_shell => cluster(3),
        bootstrap::etcdctl_just_works_for_root_in_a_login_shell => cluster(3).on(Trixie),
        bootstrap::etcdctl_just_works_for_root_in_a_login_shell => cluster(3).on(Bullseye),
        // `scripts/test` runs this one by its name.
        bootstrap::up_then_practice_ends_with_the_table => image().gate(),
        bootstrap::up_then_practice_ends_with_the_table => image().on(Trixie),
        bootstrap::up_then_practice_ends_with_the_table => image().on(Bullseye),
        documents::every_command_in_the_documents_runs => cluster(5),
        side_ports::metrics_need_no_certificate_and_only_members_use_the_peer_port => cluster(3).machines(5),
        side_ports::etcd_3_3_serves_metrics_and_is_told_to_upgrade_first => cluster(3).on(Bullseye),
        puppet::the_manifest_sets_up_the_package_and_never_resets_a_member => with_puppet(3),
        puppet::the_manifest_reads_a_mirrors_login_from_the_node => with_puppet(3),
        puppet::the_manifest_sets_up_a_release => with_puppet(3),
        release::a_release_replaces_a_freshly_installed_package_in_one_run => bare(3),
        release::a_release_replaces_a_freshly_installed_package_in_one_run => bare(3).on(Trixie),
        release::a_held_or_removed_package_and_that_of_a_new_member_are_replaced => bare(3),
        release::preflight_names_a_noexec_mount_and_a_missing_localhost => bare(3),
        release::nodes_without_a_ca_bundle_are_upgraded_from_the_default_source => cluster(3),
        release::the_ca_bundle_waits_for_apts_lock_and_does_not_blame_it => bare(3),
        release::an_upstream_release_comes_back_after_every_crash_and_is_undone => bare(3).on(Trixie),
        reset::promise_4_no_data_is_deleted_reset_moves_aside_and_up_is_healthy_again => cluster(3).gate(),
        saved_plan::a_saved_plan_runs_only_on_unchanged_machines => installed(3).gate(),
        script::promise_1_the_exported_script_has_the_same_commands_and_makes_the_same_cluster => bare(3).gate(),
    }
}

fn practice() -> Vec<Test> {
    use super::practice::computers::{TABLE, the_labs_whole_life};
    let mut tests = tests! { practice:
        computers::scripts_get_more_time_where_a_login_is_slow => bare(3),
        computers::the_advice_opens_each_iptables_backend_that_drops => nothing().gate(),
        computers::a_machine_does_not_inherit_the_users_umask => bare(3).gate(),
        computers::a_machine_that_boots_slowly_is_awaited => bare(3),
        rootless::a_user_without_sudo_builds_breaks_repairs_and_deletes_a_cluster => nothing(),
        rootless::every_exercise_that_is_offered_works_without_root => nothing(),
        rootless::a_rejoin_and_a_restore_are_done_by_hand_without_root => nothing(),
        rootless::a_slow_boot_is_awaited_without_root => nothing(),
        rootless::a_slow_boot_is_awaited_without_root => nothing().on(Bullseye),
        rootless::a_slow_boot_is_awaited_without_root => nothing().on(Trixie),
        rootless::a_mirrors_login_reaches_its_own_file_but_not_sudo => nothing(),
        rootless::sudo_is_used_if_it_is_available_and_wanted => nothing(),
        rootless::what_is_missing_is_named_before_any_download => nothing(),
        rootless::root_in_a_container_is_refused_before_any_download => nothing(),
        rootless::a_user_is_told_that_machines_belong_to_root => bare(3),
    };
    tests.extend(TABLE.map(|line| Test {
        name: format!("practice::computers::the_labs_whole_life::{}", line.name),
        fixture: line.fixture(),
        body: Box::new(move |lab| the_labs_whole_life(lab, line)),
    }));
    tests
}

fn node_variants() -> Vec<Test> {
    use super::setup::variants::{TABLE, a_clusters_whole_life};
    let mut tests = tests! { setup:
        variants::the_user_ubuntu_sets_up_and_operates_a_release => variants(),
        variants::the_lab_is_set_up_and_grows_without_the_list_of_universe => variants(),
        variants::one_of_each_makes_a_cluster => variants(),
        variants::what_cannot_work_is_refused_with_a_command_that_fixes_it => installed(3),
        selinux::a_member_lives_without_a_denial_and_a_wrong_label_is_diagnosed => with_selinux().long(),
    };
    tests.extend(TABLE.map(|(name, script, version)| Test {
        name: format!("setup::variants::a_clusters_whole_life::{name}"),
        fixture: variants(),
        body: Box::new(move |lab| a_clusters_whole_life(lab, script, version)),
    }));
    tests
}

fn safety() -> Vec<Test> {
    tests! { safety:
        data::a_disk_from_a_backup_does_not_outvote_the_last_write => cluster(5).on(debian()).gate(),
        data::fresh_machines_do_not_become_a_second_cluster => cluster(3).machines(7).on(debian()),
        data::a_machine_that_is_off_does_not_block_the_others => cluster(5).on(debian()),
        data::members_with_names_in_their_urls_are_the_same_members => cluster(3).on(debian()),
        data::a_copy_of_a_member_is_never_started => cluster(3).machines(5).on(debian()),
        data::swapped_addresses_are_no_new_members => installed(5).on(debian()),
        data::an_old_file_does_not_revive_those_that_left => cluster(3).machines(5).on(debian()),
        existing::the_only_disk_left_is_enough_for_a_recovery => cluster(3).on(Bullseye),
        existing::a_running_etcd_of_somebody_else_is_never_stopped => bare(3).on(debian()).gate(),
        existing::promise_11_no_advice_costs_an_existing_cluster_its_data => cluster(5).machines(7).on(debian()),
        existing::promise_12_settings_and_certificates_restart_one_member_at_a_time => cluster(6).on(debian()),
        existing::promise_11_lost_disks_get_a_recovery_and_never_an_empty_cluster => cluster(5).on(debian()).gate(),
        power_cut::promise_5_every_file_survives_a_power_cut_after_each_kind_of_run => bare(3).alone(),
        crash::promise_5_files_appear_whole_killed_after_the_first_certificate => cluster(3).gate(),
        crash::killed_during_packages => cluster(3),
        crash::killed_after_packages => cluster(3),
        crash::killed_after_settings => cluster(3),
        crash::killed_during_the_start => cluster(3),
        crash::a_replacement_continues_whenever_it_is_killed_or_cut_off => cluster(3),
        crash::ctrl_c_stops_between_changes => installed(3),
        crash::a_run_reconnects_to_a_machine_that_reboots_during_packages => installed(3),
        foreign::promise_4_nothing_is_deleted_data_of_another_cluster_is_refused_then_moved_aside => installed(3).gate(),
        hostile::a_server_that_floods_is_named_and_the_others_are_checked => cluster(3).timed(),
        hostile::ctrl_c_ends_a_check_of_a_server_that_drips => cluster(3).timed(),
        locking::two_runs_of_up_in_the_same_second_make_one_cluster => installed(3).gate(),
        locking::two_different_clusters_never_share_the_nodes => installed(5),
        locking::a_second_run_names_the_lock_holder_and_read_only_commands_work => installed(3),
        locking::the_program_that_a_stopped_run_left_behind_is_named => bare(3),
        locking::a_killed_run_releases_its_locks => installed(3),
        node::a_cluster_of_release_0_1_is_fine_and_gets_what_is_new_without_a_restart => cluster(3).gate(),
        node::a_users_own_settings_survive_and_restart_nothing => cluster(3),
        node::a_member_that_serves_is_restarted_only_while_the_others_have_a_quorum => cluster(5),
        node::a_member_without_its_disk_does_not_start_and_one_without_its_address_waits => cluster(3),
        node::unrelated_files_and_units_on_a_node_are_kept => installed(5),
        refusal::promise_3_nothing_before_go => bare(3).gate(),
        refusal::promise_7_host_keys_are_checked => bare(3).gate(),
        refusal::certificates_with_another_key_are_refused => bare(3),
        refusal::a_common_name_that_the_certificates_lack_is_refused => cluster(3),
        refusal::a_port_that_is_taken_is_refused => installed(3),
        refusal::a_pin_that_blocks_etcd_is_refused => bare(3),
        refusal::a_machine_that_is_off_is_refused => installed(3),
        markers::promise_6_no_secret_reaches_an_output_a_file_or_a_command_line => bare(3),
        secret::promise_6_no_key_is_seen_by_others_at_any_moment => bare(3).gate(),
    }
}

fn connect() -> Vec<Test> {
    tests! { connect:
        kubernetes::kubeadms_preflight_gets_its_answers_with_the_files_written => cluster(3).gate(),
        kubernetes::etcd_refuses_clients_with_a_certificate_of_the_companys_ca => bare(3).on(Trixie),
        patroni::it_keeps_its_lock_through_restarts_and_upgrades_and_recovers_from_a_restore => cluster(3).machines(5),
        patroni::with_a_password_it_is_primary_after_the_restart_that_a_restore_advises => cluster(3).machines(5),
        patroni::it_keeps_its_lock_through_new_addresses_a_new_ca_and_a_replacement => with_both_firewalls(5),
        patroni::it_keeps_its_lock_with_its_password_and_loses_it_with_its_user => cluster(3).machines(5),
        patroni::it_stays_primary_while_the_gateway_loses_its_role => cluster(3).machines(5),
        prometheus::it_scrapes_all_members_and_alerts_when_one_stops => cluster(3).machines(5),
        prometheus::every_alert_fires_on_its_condition_and_not_before => nothing(),
        clients::etcdctl_works_from_its_file_and_a_down_member_leaves_no_folder => cluster(3).gate(),
        clients::an_extra_name_is_planned_and_reaches_the_certificates_without_a_restart => cluster(3),
        clients::with_authentication_each_kind_is_told_what_it_still_needs => cluster(3),
        clients::without_the_gateway_only_its_clients_are_refused => cluster(3),
        clients::etcdctl_works_from_its_file_and_a_down_member_leaves_no_folder => cluster(3).on(Bullseye),
        clients::behind_a_firewall_the_test_goes_over_ssh => cluster(3),
    }
}

fn health() -> Vec<Test> {
    tests! { health:
        arm64::a_failed_start_is_not_blamed_on_the_processor => cluster(3),
        check::promise_9_green_means_proved_a_dead_member_is_seen => cluster(3),
        check::check_reports_what_matches_and_what_differs_and_changes_nothing => installed(3),
        check::status_tells_degraded_from_no_quorum => cluster(5),
        check::a_healthy_cluster_is_up_whatever_its_settings => cluster(3),
        check::a_nospace_alarm_is_found_in_every_version => cluster(3),
        check::a_nospace_alarm_is_found_in_every_version => cluster(3).on(Bullseye),
        check::a_broken_network_is_found_and_reported_once => cluster(5),
        check::a_members_name_cannot_reach_the_terminal => cluster(3),
        data::promise_9_a_member_with_other_data_is_named_and_joins_again => cluster(3).gate(),
        diagnosis::promise_14_a_fault_on_a_node_is_one_finding_whose_remedy_works => cluster(3).gate(),
        diagnosis::what_surrounds_etcd_is_inspected_too => cluster(3),
        diagnosis::up_is_recommended_where_it_repairs_the_fault => cluster(3),
        diagnosis::a_setup_names_what_blocks_it => bare(3),
        diagnosis::an_old_unit_a_linked_folder_and_automatic_reboots_are_handled => bare(3),
        latency::a_check_from_far_away_passes => cluster(5).timed(),
        open_page::checks_call_no_sudo_and_read_no_archive => bare(3),
        open_page::two_hundred_checks_leave_it_as_small_as_it_was => bare(3).benchmark(),
        node_diff::the_node_that_differs_is_named_and_continues_once_it_is_fixed => bare(3),
        logins::status_and_the_cluster_page_leave_no_failed_login => with_fail2ban(),
        logins::one_password_shows_the_backups_and_the_disks => cluster(3),
        logins::status_keeps_up_with_etcdctl_over_ssh => cluster(3).benchmark(),
        reach::ufw_firewalld_and_no_firewall_make_a_healthy_cluster => with_both_firewalls(3),
        reach::a_machine_that_answers_nothing_is_reported_before_ssh_gives_up => cluster(3),
        reach::a_schedule_behind_a_sudo_password_is_seen_or_reported => cluster(3),
        start_needs::status_warns_before_each_restart_that_fails_with_a_package => cluster(3),
        start_needs::status_warns_before_each_restart_that_fails_with_a_release => cluster(3).etcd(VERSION),
        status::a_firewall_authentication_or_a_disabled_gateway_is_no_outage => cluster(3).etcd(VERSION),
        status::the_json_has_every_field_that_older_releases_printed => cluster(3).gate(),
        status::a_restart_of_all_members_is_named => cluster(3),
        strain::a_bad_network_and_a_starved_cpu_are_told_apart => cluster(3).etcd(VERSION).alone(),
        strain::a_slow_disk_is_named => cluster(3),
        writes::an_idle_cluster_whose_disks_hang_is_not_healthy => cluster(3),
    }
}

/// These need a second build to compare with.
fn baseline() -> Vec<Test> {
    let Some(program) = super::setup::baseline::program() else { return Vec::new() };
    let mut tests = tests! { setup:
        baseline::a_second_up_takes_at_most_a_tenth_longer => installed(5).benchmark(),
        baseline::check_and_status_take_at_most_a_tenth_longer => installed(3).benchmark(),
        baseline::backup_and_restart_take_at_most_a_tenth_longer => installed(3).benchmark(),
        baseline::its_cluster_needs_no_restart_and_gets_no_new_rule_or_port => with_ufw(3),
    };
    tests.extend(tests! { tui:
        any_order::a_lab_of_the_baseline_continues_and_gets_one_true_report => bare(3),
    });
    tests.extend(super::advice::consent_tests_of(&program));
    tests.extend(super::advice::upgrading_tests());
    tests
}
