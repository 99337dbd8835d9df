//! Reads the units of someone else's etcd, and what they show about its cluster.

use std::path::Path;

use super::database;
use crate::{
    logic::{
        diagnose::evidence,
        survey::{
            Answer, Facts,
            attempt::{self, Attempt},
            observation::KnownMember,
            peer_ports,
            service::{self, HiddenData, Service},
        },
    },
    runtime::{
        engine::exec::run_one,
        ssh::{Host, HostError},
    },
};

/// Adds the units to `facts`. Call this once etcd has been asked for its status.
pub(crate) fn read(host: &mut dyn Host, facts: &mut Facts) -> Result<(), HostError> {
    let (mut stopped, mut unreadable) = (Vec::new(), None);
    for unit in service::stopped_units(facts) {
        let answer = parse(&run_one(host, &service::script_for(unit, 0))?);
        if answer == Answer::Unknown {
            unreadable.get_or_insert_with(|| unit.to_owned());
        }
        stopped.push(answer);
    }
    stopped.sort_by_key(|unit| unit.found().is_none_or(|unit| unit.data.is_none()));

    let mut main = match service::running_script(facts) {
        Some(script) => parse(&run_one(host, &script)?),
        None if facts.process.is_none() && !stopped.is_empty() => stopped.remove(0),
        None => Answer::NotAsked,
    };
    if let Some(service) = main.found_mut() {
        read_database(host, facts, service);
        if !facts.has_quorum() {
            service.evidence = Some(run_one(host, &evidence::service_script(service))?);
        }
        facts.queries.silent_peers = silent_peers(host, facts, service)?;
    }

    let idle = stopped.iter().filter_map(Answer::found).filter(|unit| unit.data.is_some());
    facts.queries.idle_services = idle.cloned().collect();
    facts.queries.service = main;

    facts.queries.hidden_data = search_for_data(host, facts, unreadable)?;
    Ok(())
}

/// Leaves out the data that no client has written to.
fn search_for_data(
    host: &mut dyn Host,
    facts: &Facts,
    unit: Option<String>,
) -> Result<Answer<HiddenData>, HostError> {
    let candidates = match &unit {
        Some(unit) => {
            let output = run_one(host, &HiddenData::script(unit, facts.queries.services()))?;
            HiddenData::dirs_in(&output).map(str::to_owned).collect()
        }
        None => HiddenData::unclaimed_dirs(facts),
    };

    let mut dirs = Vec::new();
    for dir in candidates {
        let data =
            Attempt::parse(&run_one(host, &attempt::script_for_dir(&dir))?, &Facts::default());
        if !data.is_some_and(|data| data.content.is_unused()) {
            dirs.push(dir);
        }
    }
    Ok(if dirs.is_empty() { Answer::Absent } else { Answer::Found(HiddenData { unit, dirs }) })
}

fn parse(output: &str) -> Answer<Service> {
    match Service::parse(output) {
        None => Answer::Unknown,
        Some(service) if service.etcd.has_quorates_layout() => Answer::Absent,
        Some(service) => Answer::Found(service),
    }
}

fn read_database(host: &mut dyn Host, facts: &Facts, service: &mut Service) {
    if service.data.is_some() && !facts.has_quorum() {
        let data_dir = Path::new(&service.data_dir);
        service.stored_members = database::members(host, data_dir);
        service.has_authentication = database::authentication(host, data_dir).map(|it| it.is_on);
    }
    if service.data.is_some() && facts.process.is_none() {
        service.data_version = database::version(host, Path::new(&service.data_dir));
    }
}

fn silent_peers(
    host: &mut dyn Host,
    facts: &Facts,
    service: &Service,
) -> Result<Answer<Vec<KnownMember>>, HostError> {
    let listed = service.stored_members.as_ref().or(facts.running().map(|etcd| &etcd.members));
    let own = service.owner().map(|(id, _)| id);
    let peers = listed.into_iter().flatten().filter(|entry| Some(entry.id) != own);
    let peers: Vec<_> = peers.cloned().collect();
    if facts.process.is_none() || peers.is_empty() {
        return Ok(Answer::NotAsked);
    }
    let output = run_one(host, &peer_ports::script(&peers))?;
    Ok(Answer::Found(peer_ports::silent(&peers, &output)))
}
