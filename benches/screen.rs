//! Measures drawing. A 200×60 window must take under a millisecond, and a million lines of output
//! must neither slow it down nor stay in memory.

use divan::{Bencher, black_box};
use quorate::{
    logic::{
        record::{Event, Record},
        script::TaskId,
    },
    ui::screen::{Model, Msg, update, view},
};
use ratatui::{Terminal, backend::TestBackend};

const LOG: &str = include_str!("../tests/fixtures/screens/healthy.ndjson");

fn main() {
    divan::main();
}

fn model_at(ms: u64) -> Model {
    let mut model = Model::default();
    for record in LOG.lines().filter_map(|line| serde_json::from_str::<Record>(line).ok()) {
        if record.ms <= ms {
            update(&mut model, Msg::Run(Box::new(record)));
        }
    }
    model
}

/// A flood of output: one event as the engine batches it.
fn flood(ms: u64) -> Option<Record> {
    let node = "icc-etcd-1".parse().ok()?;
    let task: TaskId = "install.packages".parse().ok()?;
    let lines =
        vec!["Unpacking etcd-server (3.4.23-4+b4) over a line that is long".to_owned(); 500];
    Some(Record::new(ms, Event::Output { node, task, lines, left_out: 0 }))
}

#[divan::bench(args = [(80, 24), (120, 40), (200, 60)])]
fn draw_the_run(bencher: Bencher<'_, '_>, (width, height): (u16, u16)) {
    let model = model_at(3000);
    let screen = Terminal::new(TestBackend::new(width, height));
    let Ok(mut screen) = screen;
    bencher.bench_local(move || screen.draw(|frame| view(&model, frame)).map(|_| ()));
}

#[divan::bench]
fn draw_the_result(bencher: Bencher<'_, '_>) {
    let model = model_at(u64::MAX);
    let Ok(mut screen) = Terminal::new(TestBackend::new(200, 60));
    bencher.bench_local(move || screen.draw(|frame| view(&model, frame)).map(|_| ()));
}

/// A million lines in batches of 500, with a frame for each batch.
#[divan::bench(sample_count = 1, sample_size = 1)]
fn take_a_million_lines(bencher: Bencher<'_, '_>) {
    let mut model = model_at(3000);
    let Ok(mut screen) = Terminal::new(TestBackend::new(80, 24));
    bencher.bench_local(move || {
        for ms in 3000..5000 {
            if let Some(record) = flood(ms) {
                black_box(update(&mut model, Msg::Run(Box::new(record))).len());
            }
            let _ = screen.draw(|frame| view(&model, frame));
        }
    });
}
