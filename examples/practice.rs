//! Drives the practice machines by hand: `practice up|stop|status|new NODE|delete [KEY=VALUE…]`.
#![expect(clippy::print_stdout, clippy::panic, reason = "a development tool")]

use std::time::Instant;

use quorate::{
    cluster::Release,
    runtime::practice::{self, Options},
};

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let mut options = Options::default();
    let mut args = Vec::new();
    for arg in std::env::args().skip(1) {
        match arg.split_once('=') {
            Some(("dir", value)) => options.dir = value.into(),
            Some(("subnet", value)) => options.subnet = Some(value.parse()?),
            Some(("machines", value)) => options.machines = Some(value.parse()?),
            Some(("release", value)) => {
                let has_name = |r: &Release| r.code_name() == value;
                options.release = Release::ALL.into_iter().find(has_name);
            }
            _ => args.push(arg),
        }
    }
    let started_at = Instant::now();
    let mut show = |progress: practice::Progress| {
        println!(
            "{:6.1} {:3} % {}",
            started_at.elapsed().as_secs_f32(),
            progress.percent,
            progress.activity
        );
    };
    match args.iter().map(String::as_str).collect::<Vec<_>>().as_slice() {
        ["build"] => practice::build(&options, &mut show)?,
        ["up"] => println!("{:?}", practice::up(&options, &mut show)?),
        ["stop"] => practice::stop(&options)?,
        ["status"] => practice::status(&options)?.iter().for_each(|s| println!("{s:?}")),
        ["new", name] => practice::recreate_machines(&options, &[name.parse()?])?,
        ["delete"] => println!("something was there: {}", practice::delete(&options)?),
        other => panic!("{other:?}: build, up, stop, status, new NODE or delete would be right"),
    }
    println!("{:.2} s", started_at.elapsed().as_secs_f32());
    Ok(())
}
