//! Tests of the HTML export in headless Chromium, driven over its debugging pipe.

use std::{
    io::{BufRead, BufReader, Write},
    path::Path,
    process::{Child, ChildStdin, ChildStdout, Command, Stdio},
    time::{Duration, Instant},
};

use serde_json::{Value, json};

use quorate::ui::export::frames::{RenderOptions, render_frames};

use super::{HEALTHY, chapters, events, exported, last_screen, read, rows};
use crate::shared::demo_frames;

/// The limit for a wait, generous enough for a busy computer.
const TIMEOUT: Duration = Duration::from_mins(1);

struct Browser {
    child: Child,
    to: ChildStdin,
    from: BufReader<ChildStdout>,
    session: String,
    number: u64,
    _profile: tempfile::TempDir,
}

impl Drop for Browser {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

impl Browser {
    /// Opens a page with the browser's network access disabled, and waits until its scripts have run.
    fn open(page: &Path) -> Self {
        let profile = tempfile::tempdir().expect("a folder");
        let browser = "exec chromium --headless --no-sandbox --disable-gpu --disable-dev-shm-usage \
             --disable-background-networking --disable-component-update --no-first-run \
             --host-resolver-rules='MAP * ~NOTFOUND' --window-size=1000,1000 \
             --user-data-dir=\"$1\" --remote-debugging-pipe 3<&0 4>&1 </dev/null >/dev/null 2>&1";
        let mut command = Command::new("sh");
        command.args(["-c", browser, "sh"]).arg(profile.path());
        let mut child =
            command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().expect("chromium starts");
        let to = child.stdin.take().expect("a pipe");
        let from = BufReader::new(child.stdout.take().expect("a pipe"));
        let session = String::new();
        let mut browser = Self { child, to, from, session, number: 0, _profile: profile };
        let target = browser.send("Target.createTarget", &json!({ "url": "about:blank" }));
        let attach = json!({ "targetId": target["targetId"], "flatten": true });
        let attached = browser.send("Target.attachToTarget", &attach);
        attached["sessionId"].as_str().expect("a session").clone_into(&mut browser.session);
        browser.send("Page.navigate", &json!({ "url": format!("file://{}", page.display()) }));
        // The blank page is complete too.
        browser.wait_until("location.protocol === 'file:' && document.readyState === 'complete'");
        browser
    }

    /// Sends a command of the debugging protocol, and returns its result.
    fn send(&mut self, method: &str, params: &Value) -> Value {
        self.number += 1;
        let mut message = json!({ "id": self.number, "method": method, "params": params });
        if !self.session.is_empty() {
            message["sessionId"] = self.session.clone().into();
        }
        self.to.write_all(format!("{message}\0").as_bytes()).expect("chromium listens");
        loop {
            let mut bytes = Vec::new();
            self.from.read_until(0, &mut bytes).expect("chromium answers");
            assert_eq!(bytes.pop(), Some(0), "chromium has ended (package chromium)");
            let answer: Value = serde_json::from_slice(&bytes).expect("an answer");
            if answer["id"] == self.number {
                assert!(answer["error"].is_null(), "{method}: {answer}");
                return answer["result"].clone();
            }
        }
    }

    /// Evaluates a JavaScript expression in the page.
    fn evaluate(&mut self, expression: &str) -> Value {
        let params = json!({ "expression": expression, "returnByValue": true });
        let answer = self.send("Runtime.evaluate", &params);
        assert!(answer["exceptionDetails"].is_null(), "{expression}: {answer}");
        answer["result"]["value"].clone()
    }

    /// Waits until a JavaScript expression is true.
    fn wait_until(&mut self, expression: &str) {
        let started_at = Instant::now();
        while self.evaluate(expression) != true {
            let state = "typeof film === 'object' && JSON.stringify([film.getState().status, \
                         film.getCurrentTime()])";
            assert!(started_at.elapsed() < TIMEOUT, "{expression}: {}", self.evaluate(state));
            std::thread::sleep(Duration::from_millis(20));
        }
    }

    /// Clicks the center of an element.
    fn click(&mut self, selector: &str) {
        let middle = format!(
            "(() => {{ const e = document.querySelector({selector:?}); e.scrollIntoView(); \
             const r = e.getBoundingClientRect(); \
             return [r.x + r.width / 2, r.y + r.height / 2]; }})()"
        );
        let at = self.evaluate(&middle);
        for kind in ["mousePressed", "mouseReleased"] {
            let params = json!({
                "type": kind, "x": at[0], "y": at[1], "button": "left", "clickCount": 1
            });
            self.send("Input.dispatchMouseEvent", &params);
        }
    }

    /// The rows that the player shows.
    fn screen(&mut self) -> Vec<String> {
        let text = self.evaluate(
            "film.getState().terminal.rows.map(r => r.map(c => c.text).join('')).join('\\n')",
        );
        text.as_str().expect("a screen").lines().map(|l| l.trim_end().to_owned()).collect()
    }
}

#[test]
#[ignore = "needs chromium: run scripts/test --all"]
fn space_plays_the_page_without_a_click_and_after_each_one() {
    let (_dir, page) = exported(HEALTHY, "a.html", &[]);
    let mut browser = Browser::open(&page);
    for clicked in [None, Some("#stops"), Some("#chapters li:nth-child(3) button")] {
        browser.evaluate("film.pause()");
        if let Some(selector) = clicked {
            browser.click(selector);
        }
        let before = browser.evaluate("scrollY");
        let space = json!({"type": "keyDown", "key": " ", "code": "Space", "text": " "});
        browser.send("Input.dispatchKeyEvent", &space);
        browser.wait_until("film.getState().status === 'playing'");
        assert_eq!(browser.evaluate("scrollY"), before, "{clicked:?}");
    }
}

#[test]
#[ignore = "needs chromium: run scripts/test --all"]
fn the_page_plays_through_and_shows_its_option_to_pause_without_scrolling() {
    let (_dir, page) = exported(HEALTHY, "a.html", &[]);
    let mut browser = Browser::open(&page);
    let laptop = json!({ "width": 1366, "height": 600, "deviceScaleFactor": 1, "mobile": false });
    browser.send("Emulation.setDeviceMetricsOverride", &laptop);
    browser.wait_until("document.querySelector('#player pre') !== null");
    let is_visible =
        "document.getElementById('stops').getBoundingClientRect().bottom < innerHeight";
    assert_eq!(browser.evaluate(is_visible), true);

    browser.evaluate("film.setSpeed(4)");
    browser.click("#poster");
    browser.wait_until("film.getState().status === 'ended'");
}

/// Covers the poster, playback, chapter stops, seeking and the transcript.
#[test]
#[ignore = "needs chromium: run scripts/test --all"]
fn the_page_plays_offline_in_a_real_browser() {
    let (_dir, page) = exported(HEALTHY, "a.html", &[]);
    let mut browser = Browser::open(&page);
    // The player creates its terminal element asynchronously.
    browser.wait_until("document.querySelector('#player pre') !== null");
    let player = browser.evaluate("getComputedStyle(document.querySelector('#player pre')).border");
    assert!(
        player.as_str().expect("a style").starts_with("0px"),
        "the page leaves it alone: {player}"
    );
    let poster = "document.getElementById('poster')";
    assert_eq!(browser.evaluate(&format!("{poster}.hidden")), false);
    let words = browser.evaluate(&format!("{poster}.textContent"));
    assert!(words.as_str().expect("text").contains("The result first"), "the first frame: {words}");
    let times = "[...document.querySelectorAll('#chapters button')].map(b => Number(b.dataset.at))";
    let times: Vec<f64> = serde_json::from_value(browser.evaluate(times)).expect("times");
    assert!(times.len() >= 7, "{times:?}");

    // Playing hides the poster, and on request pauses at the next chapter.
    browser.click("#stops");
    browser.click("#poster");
    browser.wait_until("film.getState().status === 'paused' && film.getCurrentTime() > 0");
    assert_eq!(browser.evaluate(&format!("{poster}.hidden")), true);
    let first = times.iter().copied().find(|t| *t > 0.1).expect("a chapter");
    let now = browser.evaluate("film.getCurrentTime()").as_f64().expect("a time");
    assert!((now - first).abs() < 0.002, "stopped at {now}, not at {first}");

    // Jump to a chapter with its button.
    browser.click("#chapters li:nth-child(6) button");
    let now = browser.evaluate("film.getCurrentTime()").as_f64().expect("a time");
    assert!((now - times[5]).abs() < 0.002, "{now}");
    let here = browser.evaluate("document.querySelector('#chapters [aria-current]').textContent");
    assert!(here.as_str().expect("text").contains("Configure"), "{here}");
    let screen = browser.screen().join("\n");
    assert!(screen.contains("▸ Configure"), "{screen}");

    // Seeking back.
    browser.evaluate(&format!("film.seek({})", times[4] + 0.5));
    let screen = browser.screen().join("\n");
    assert!(screen.contains("▸ Install"), "{screen}");

    // With stops off, playback ends on the run's last screen.
    browser.click("#stops");
    browser.evaluate("film.setSpeed(4), film.play()");
    browser.wait_until("film.getState().status === 'ended'");
    assert_eq!(browser.screen(), last_screen(HEALTHY));

    // In a narrow window, no column is cut off.
    let narrow = json!({ "width": 600, "height": 900, "deviceScaleFactor": 1, "mobile": false });
    browser.send("Emulation.setDeviceMetricsOverride", &narrow);
    browser.wait_until("document.querySelector('#player pre').getBoundingClientRect().width < 570");

    // The page fetched nothing, and includes the run as text.
    assert_eq!(browser.evaluate("performance.getEntriesByType('resource').length"), 0);
    let text = browser.evaluate("document.getElementById('transcript').innerText");
    for words in ["systemctl mask etcd", "Fetched 13.1 MB", "IS LEARNER"] {
        assert!(text.as_str().expect("text").contains(words), "{words}");
    }
    let fetched = ["src=\"http", "href=\"http", "url(http", "@import"];
    let page = read(&page);
    assert!(fetched.iter().all(|word| !page.contains(word)));
}

#[test]
#[ignore = "needs chromium: run scripts/test --all"]
fn every_second_of_the_demos_page_is_presentable() {
    let (_dir, page) = exported("demo", "a.html", &[]);
    let mut browser = Browser::open(&page);
    browser.wait_until("document.querySelector('#player pre') !== null");
    let seconds = browser.evaluate("Math.ceil(film.getState().duration)").as_u64().expect("a time");
    // What the page has drawn, and how far apart the right edges of its rows are.
    let drawn = "(() => { const pre = document.querySelector('#player pre'); \
        const ends = [...pre.querySelectorAll(':scope > span')].filter(s => /[│╮╯]$/.test(s.textContent)) \
        .map(s => s.getBoundingClientRect()).map(r => [r.top, r.right]); \
        const rights = [...new Map(ends).values()], edge = Math.max(...rights); \
        return [pre.textContent, Math.max(0, ...rights.map(r => edge - r).filter(gap => gap < 30))]; })()";
    let mut frames = Vec::new();
    for second in 0..=seconds {
        browser.evaluate(&format!("film.seek({second}.05)"));
        let answer = browser.evaluate(drawn);
        assert!(answer[1].as_f64().expect("pixels") < 1.5, "ragged at {second} s: {answer}");
        frames.push(answer[0].as_str().expect("text").lines().map(str::to_owned).collect());
    }
    demo_frames::assert_presentable(&frames);
}

/// Returns a row's text without spaces, rules and bars. The last two are drawn as graphics.
fn words(row: &str) -> String {
    let drawn = |c: char| {
        matches!(c, '\u{2500}'..='\u{259f}' | '\u{2800}'..='\u{28ff}') || c.is_whitespace()
    };
    row.chars().filter(|c| !drawn(*c)).collect()
}

/// The animated SVG must match the recording at every frame.
#[test]
#[ignore = "needs chromium: run scripts/test --all"]
fn the_animated_svg_matches_the_recording() {
    // `--from` leaves out the opening picture.
    let (_dir, svg) = exported(HEALTHY, "a.svg", &["--animate", "--from", "preflight"]);
    let mut browser = Browser::open(&svg);
    browser.wait_until("document.getAnimations().length > 5");
    let mut shots = Vec::new();
    let options = RenderOptions { frame_interval_ms: 400, ..RenderOptions::default() };
    let events = events(HEALTHY);
    let Ok(()) = render_frames(&events, &chapters(&events), &options, |shot| {
        shots.push((shot.at_ms, rows(shot.buffer)));
        Ok::<(), std::convert::Infallible>(())
    });
    assert!(shots.len() > 10);
    for (nth, (at, picture)) in shots.iter().enumerate() {
        let next = shots.get(nth + 1).map_or(at + 2000, |(next, _)| *next);
        let now = u64::midpoint(*at, next);
        // Each row is a strip of variants, shifted so that one of them is visible.
        let shown = browser.evaluate(&format!(
            "document.getAnimations().forEach(a => {{ a.pause(); a.currentTime = {now}; }}); \
             Array.from({{ length: 24 }}, (_, y) => {{ \
             const strip = document.getElementById('q' + y); if (!strip) return ''; \
             const up = -new DOMMatrix(getComputedStyle(strip).transform).f; \
             const look = [...strip.children].find(g => g.transform.baseVal[0].matrix.f === up); \
             return look ? look.textContent : ''; }})"
        ));
        let shown: Vec<String> = serde_json::from_value(shown).expect("rows");
        let [shown, ours] =
            [&shown, picture].map(|rows| rows.iter().map(|row| words(row)).collect::<Vec<_>>());
        assert_eq!(shown, ours, "at {now}");
    }
}
