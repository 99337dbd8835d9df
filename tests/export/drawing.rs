//! The drawing of an animation's frames.

use std::convert::Infallible;

use quorate::{
    runtime::history::run_log_reader::parse_log,
    ui::export::frames::{RenderOptions, render_frames, render_picture},
};
use tempfile::TempDir;

use super::{HEALTHY, program, recorded_lab, root, rows, shared::session::Session};

#[test]
fn a_frame_that_redraws_only_the_shell_equals_the_picture_of_its_moment() {
    let events = parse_log(&recorded_lab::log(8));
    for (columns, height) in [(80, 24), (130, 40)] {
        let options = RenderOptions { columns, rows: height, ..RenderOptions::default() };
        let mut shown = String::new();
        let Ok(()) = render_frames(&events, &[], &options, |frame| {
            let text = rows(frame.buffer).concat();
            if text.contains("root@icc-etcd-1") {
                assert_eq!(*frame.buffer, render_picture(&events, &[], frame.run_ms, &options));
                shown += &text;
            }
            Ok::<(), Infallible>(())
        });
        for text in [":~# l ", ":~# ls ", "line 4 of", "ETCD_NAM ", "ETCD_NAME=x", "ETCD_NAME= "] {
            assert!(shown.contains(text), "{text}");
        }
    }
}

#[test]
fn every_animation_shows_a_progress_bar_unless_it_is_quiet() {
    let dir = TempDir::new().expect("a folder");
    let log = root().join(HEALTHY);
    for (args, has_bar) in [
        ("a.cast", true),
        ("a.html", true),
        ("a.gif", true),
        ("a.svg --animate", true),
        ("still.svg", false),
        ("quiet.html --quiet", false),
    ] {
        let start = ["export", log.to_str().expect("a name"), "--to", "preflight"];
        let args: Vec<_> = start.into_iter().chain(args.split(' ')).collect();
        let mut session =
            Session::start_with_env(&program(), &args, (80, 24), &[("cd", dir.path())]);
        assert_eq!(session.wait_for_exit().0, 0, "{args:?}");
        assert_eq!(session.raw_text().contains("Drawing"), has_bar, "{args:?}");
    }
}
