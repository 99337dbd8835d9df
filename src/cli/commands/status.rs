//! How a cluster is right now, for people, scripts and monitoring.

use std::{
    io::{self, Write},
    sync::Arc,
};

use color_eyre::eyre::Result;
use serde_json::json;

use crate::{
    cli::{
        args::{How, Target},
        support::{
            find::Found,
            known_clusters,
            launch::{opened, vault},
            machines::{all_off, over_ssh, start_again, switched_off},
        },
    },
    cluster::Member,
    engine::{
        status::{Asked, Health, LogIn, Status, StatusReader, log_in},
        verify::NoAnswer,
    },
    event::observation::MemberSeen,
    exit::Exit,
    pki::Verdict,
    plain::{ask::OnTerminal, lines::Paint},
    screen::widgets::text::bytes_of,
    ssh::prompt::{Nobody, Prompter},
};

pub(crate) fn status(how: &How, target: &Target) -> Result<Exit> {
    let found = opened(how, target)?;
    let off = all_off(&found).is_some();
    let (status, notes) =
        if off { (switched_off_all(&found), Vec::new()) } else { asked(how, &found)? };
    let certificates = known_clusters::certificates(&found, jiff::Timestamp::now());
    let mut says = status.says();
    if off {
        says = format!(
            "The practice machines are switched off. Start them with {}.",
            start_again(&found)
        );
    }
    let out = if how.json {
        format!("{:#}\n", as_json(&found, &status, &says, &notes))
    } else {
        let paint = Paint(how.manner().colour);
        let mark = match status.health() {
            Health::Healthy => paint.good("✓"),
            Health::Degraded => paint.look("!"),
            Health::NoWrites | Health::Unknown => paint.bad("✗"),
        };
        let soon =
            certificates.as_ref().map(|(_, says)| format!("\n{} The {says}.\n", paint.look("!")));
        let notes: String = notes.iter().map(|note| format!("\n{note}\n")).collect();
        let more = if how.quiet {
            String::new()
        } else {
            table(&status) + &notes + &soon.unwrap_or_default()
        };
        format!("{mark} {}: {says}\n{more}", found.cluster.name)
    };
    io::stdout().write_all(out.as_bytes())?;
    Ok(match status.health() {
        Health::Healthy if certificates.is_some_and(|(verdict, _)| verdict != Verdict::Ok) => {
            Exit::Look
        }
        Health::Healthy => Exit::Success,
        Health::Degraded => Exit::Look,
        Health::NoWrites => Exit::Incomplete,
        Health::Unknown if off => Exit::Incomplete,
        Health::Unknown => Exit::Refused,
    })
}

/// Asks no member: without the machines' network, their addresses may lead to other hosts.
fn switched_off_all(found: &Found) -> Status {
    let member = |member: &Member| Asked {
        name: member.name.to_string(),
        address: member.address,
        said: Err(NoAnswer::Unusable("the machine is switched off".to_owned())),
        quota_bytes: None,
        why: None,
    };
    Status { members: found.cluster.members.iter().map(member).collect() }
}

/// The status, and notes on what it does not prove.
fn asked(how: &How, found: &Found) -> Result<(Status, Vec<&'static str>)> {
    let prompter: Arc<dyn Prompter> =
        if how.json { Arc::new(Nobody) } else { Arc::new(OnTerminal) };
    let ssh = over_ssh(found, prompter, false);
    let log_in: Box<LogIn> = Box::new(move |member| log_in(&ssh, member));
    let log_in = switched_off(found).is_empty().then_some(log_in);
    let reader = StatusReader::new(Arc::clone(&found.cluster), vault(found)?, log_in);
    let status = reader.members();
    let tunneled = reader.is_tunneled().then_some(
        "Port 2379 cannot be reached from this computer, so quorate asked over SSH. \
         `quorate check` tests that port between the nodes.",
    );
    let authentication = status.has_authentication().then_some(
        "Authentication is enabled. quorate can confirm the quorum, but cannot read keys.",
    );
    Ok((status, tunneled.into_iter().chain(authentication).collect()))
}

/// A line for each member: its cells below each other, or why it does not answer.
fn table(status: &Status) -> String {
    let rows = status.members.iter().map(|member| match &member.said {
        Ok(seen) => (member.name.as_str(), Ok(cells(seen, member.quota_bytes))),
        Err(why) => (member.name.as_str(), Err(why.to_string())),
    });
    let rows: Vec<_> = rows.collect();
    let widest = |cells: &mut dyn Iterator<Item = &str>| {
        cells.map(|cell| cell.chars().count()).max().unwrap_or_default()
    };
    let name = widest(&mut rows.iter().map(|(name, _)| *name));
    let answers = || rows.iter().filter_map(|(_, cells)| cells.as_ref().ok());
    let widths = [0, 1, 2, 3]
        .map(|at| widest(&mut answers().filter_map(|cells| cells.get(at)).map(String::as_str)));
    let line = |(member, cells): &(&str, Result<[String; 4], String>)| {
        let cells = match cells {
            Ok(cells) => {
                let cells = cells.iter().zip(widths);
                cells.map(|(cell, width)| format!("{cell:width$}")).collect::<Vec<_>>().join("   ")
            }
            Err(why) => why.clone(),
        };
        format!("  {member:name$}   {}\n", cells.trim_end())
    };
    format!("\n{}", rows.iter().map(line).collect::<String>())
}

fn cells(seen: &MemberSeen, quota: Option<u64>) -> [String; 4] {
    let role = match seen.leader {
        Some(leader) if leader == seen.id => "leader",
        None => "no leader",
        Some(_) if !seen.reads => "no quorum",
        Some(_) => "",
    };
    let took = format!("{} ms", seen.took_us.div_ceil(1000));
    [format!("etcd {}", seen.version), bytes_of(seen.db_bytes, quota), took, role.to_owned()]
}

fn as_json(found: &Found, status: &Status, says: &str, notes: &[&str]) -> serde_json::Value {
    let member = |member: &Asked| {
        let mut value = json!({
            "name": member.name,
            "address": member.address,
            "up": member.is_up(),
        });
        let more = match &member.said {
            Ok(seen) => json!({
                "id": seen.id,
                "leader": seen.leader == Some(seen.id),
                "version": seen.version,
                "db_bytes": seen.db_bytes,
                "quota_bytes": member.quota_bytes,
                "took_us": seen.took_us,
                "errors": seen.errors,
            }),
            Err(error) => json!({ "error": error.to_string() }),
        };
        if let (Some(value), serde_json::Value::Object(more)) = (value.as_object_mut(), more) {
            value.extend(more);
        }
        value
    };
    json!({
        "cluster": found.cluster.name,
        "health": status.health().id(),
        "says": says,
        "notes": notes,
        "can_lose": status.spare(),
        "members": status.members.iter().map(member).collect::<Vec<_>>(),
    })
}
