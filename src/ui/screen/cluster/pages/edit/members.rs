//! The edit that adds members, or a successor.

use std::{fmt::Display, str::FromStr, sync::Arc};

use super::{
    fields::{Control, Fields, Mistake},
    proposal::{Proposal, apply, new_warnings, sentence},
};
use crate::{
    app::edits::{ClusterFile, EditJob},
    cluster::{
        Address, MemberName,
        file::edit::{Edit, list_items},
    },
    logic::{
        machine_list::{Machine, neutral_name, parse_machines},
        steps::{Operation, Request},
    },
    ui::screen::cluster::edits::NewMember,
};

/// The result of the last login: one member for each machine.
#[derive(Debug, Default)]
pub(super) struct Found {
    pub(super) machines: Vec<Machine>,
    pub(super) members: Vec<NewMember>,
}

/// The typed machines, with the names and addresses from their own fields.
pub(super) fn machines(fields: &Fields) -> Result<Vec<Machine>, Mistake> {
    let mut lines = [Control::Machine, Control::Address].into_iter();
    let id = lines.find(|id| !fields.text(*id).is_empty());
    let id = id.ok_or_else(|| Control::Machine.mistake("Type the machine's name or address."))?;
    let mut machines = parse_machines(fields.text(id)).map_err(|error| id.mistake(error))?;

    let mut names = list(fields, Control::Name, machines.len())?.into_iter();
    let mut addresses = list(fields, Control::Address, machines.len())?.into_iter();
    for machine in &mut machines {
        machine.name = names.next().or(machine.name.take());
        machine.address = addresses.next().or(machine.address);
    }
    Ok(machines)
}

fn list<T: FromStr<Err: Display>>(
    fields: &Fields,
    id: Control,
    limit: usize,
) -> Result<Vec<T>, Mistake> {
    let noun = id.to_string().to_lowercase();
    if list_items(fields.text(id)).count() > limit {
        return Err(id.mistake(format!("Give at most one {noun} for each machine.")));
    }
    let parse = |item: &str| item.parse().map_err(|why| id.mistake(format!("The {noun} {why}.")));
    list_items(fields.text(id)).map(parse).collect()
}

pub(super) fn propose(
    fields: &Fields,
    found: &Found,
    file: &ClusterFile,
) -> Result<Proposal, Mistake> {
    let machines = machines(fields)?;
    for machine in &machines {
        check_unused(machine.name.as_ref(), machine.address, fields, file)?;
    }
    if machines != found.machines {
        return Ok(Proposal::LogIn(machines));
    }

    let existing = file.cluster.members.iter().map(|member| member.name.clone());
    let mut taken: Vec<_> =
        existing.chain(machines.iter().filter_map(|m| m.name.clone())).collect();
    let mut text = file.text.clone();
    let mut jobs = Vec::new();
    for (machine, member) in machines.iter().zip(&found.members) {
        check_unused(None, Some(member.address), fields, file)?;
        let name = machine.name.clone().or_else(|| free_name(machine, member, &taken));
        let name = name.ok_or_else(|| Control::Name.mistake("Type a name for the member."))?;
        taken.push(name.clone());

        let edit = Edit::AddMember {
            name: name.as_str(),
            address: &member.address.to_string(),
            ssh_host: member.ssh_host.as_deref().unwrap_or_default(),
            login: &member.login,
        };
        let after =
            edit.apply(&text).map_err(|e| Control::Machine.mistake(sentence(&e.problem)))?;
        let before = std::mem::replace(&mut text, after.clone());
        jobs.push(EditJob::Write { before, after, new_member: Some(name) });
    }

    let warnings = new_warnings(&file.text, &text).map_err(|why| Control::Machine.mistake(why))?;
    Ok(Proposal::Edit { jobs, request: Box::default(), warnings })
}

/// Puts the typed machine in the place of `old`. Without one, the file stays as it is.
pub(super) fn propose_successor(
    old: &MemberName,
    fields: &Fields,
    found: &Found,
    file: &ClusterFile,
) -> Result<Proposal, Mistake> {
    let request = Box::new(Request::from(Operation::Replace(old.clone())));
    if fields.iter().all(|(_, field)| field.is_empty()) {
        return Ok(Proposal::Edit { jobs: Vec::new(), request, warnings: Vec::new() });
    }
    if machines(fields)?.len() > 1 {
        return Err(Control::Machine.mistake("Type only one machine."));
    }

    let mut rest = file.clone();
    rest.text = apply(Edit::RemoveMember(old.as_str()), &file.text, Control::Machine)?;
    Arc::make_mut(&mut rest.cluster).members.retain(|member| member.name != *old);
    let mut jobs = match propose(fields, found, &rest)? {
        Proposal::Edit { jobs, .. } => jobs,
        login @ Proposal::LogIn(_) => return Ok(login),
    };
    if let Some(EditJob::Write { before, .. }) = jobs.first_mut() {
        before.clone_from(&file.text);
    }
    Ok(Proposal::Edit { jobs, request, warnings: Vec::new() })
}

fn check_unused(
    name: Option<&MemberName>,
    address: Option<Address>,
    fields: &Fields,
    file: &ClusterFile,
) -> Result<(), Mistake> {
    let typed_in = |id| if fields.text(id).is_empty() { Control::Machine } else { id };
    for member in &file.cluster.members {
        if address == Some(member.address) {
            let message = format!("{} is already used by {}.", member.address, member.name);
            return Err(typed_in(Control::Address).mistake(message));
        }
        if name == Some(&member.name) {
            let message = format!("The cluster already has a member {}.", member.name);
            return Err(typed_in(Control::Name).mistake(message));
        }
    }
    Ok(())
}

/// The host name, or else the name that ssh was given, or else a numbered one.
fn free_name(machine: &Machine, member: &NewMember, taken: &[MemberName]) -> Option<MemberName> {
    let numbered = (taken.len() + 1..=2 * taken.len() + 1).filter_map(neutral_name);
    let own = member.host_name.clone().into_iter().chain(machine.suggested_name());
    own.chain(numbered).find(|name| !taken.contains(name))
}
