//! Reads the unit of someone else's etcd, and its stored member list if it does not serve.

use std::path::Path;

use super::database;
use crate::{
    logic::survey::{
        Answer, Facts,
        service::{self, Service},
    },
    runtime::{
        engine::exec::run_one,
        ssh::{Host, HostError},
    },
};

/// Call this once etcd has been asked for its status.
pub(crate) fn read(host: &mut dyn Host, facts: &Facts) -> Result<Answer<Service>, HostError> {
    let Some(script) = service::script(facts) else { return Ok(Answer::NotAsked) };
    let Some(mut service) = Service::parse(&run_one(host, &script)?) else {
        return Ok(Answer::Unknown);
    };
    if service.etcd.has_quorates_layout() {
        return Ok(Answer::Absent);
    }

    if service.data.is_some() && !facts.running().is_some_and(|etcd| etcd.quorum) {
        service.stored_members = database::members(host, Path::new(&service.data_dir));
    }
    if service.data.is_some() && facts.process.is_none() {
        service.data_version = database::version(host, Path::new(&service.data_dir));
    }
    Ok(Answer::Found(service))
}
