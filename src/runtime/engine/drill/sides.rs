//! The clients of a split. Each talks only to the member on its own node.

use std::{
    sync::{Mutex, MutexGuard, PoisonError, atomic::Ordering::SeqCst},
    time::{Duration, Instant},
};

use serde::de::{DeserializeOwned, IgnoredAny};

use super::{
    check,
    context::{ClientContext, REQUEST_INTERVAL, REQUEST_TIMEOUT, connect},
    writer::Writer,
};
use crate::{
    cluster::{Member, MemberId},
    logic::{
        record::drill::split::{Replies, Reply, SplitEvent},
        steps::verify::{self, ApiRequest},
        survey::{
            endpoint::Port,
            response::{RangeResponse, StatusResponse},
        },
        training::drill::{self, split::minority_prefix},
    },
    runtime::{
        engine::etcd::{
            RequestError,
            connection::{EtcdConnection, post},
            identity::TlsIdentity,
        },
        ssh::{Host, HostError},
    },
};

/// Longer than the 7 s after which etcd, with its default settings, gives up on a request itself.
const PATIENT_TIMEOUT: Duration = Duration::from_secs(10);

/// Short, because the old leader steps down about a second after the cut.
const PHASE_POLL_INTERVAL: Duration = Duration::from_millis(10);

/// What the coordinator has done to the network so far.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::runtime::engine) enum NetworkPhase {
    #[default]
    Whole,
    Cut,
    Healed,
    /// The smaller side has caught up, so the writes can be examined.
    CaughtUp,
}

/// What the clients of a split share. No event is emitted while it is locked.
#[derive(Default)]
pub(super) struct Board(Mutex<BoardState>);

#[derive(Default)]
pub(super) struct BoardState {
    pub(super) phase: NetworkPhase,
    majority: Replies,
    /// The larger side's client has made its last write, so that all figures come to rest.
    is_at_rest: bool,
    write: Request,
    read: Request,
    local_read: Request,
    /// The number of writes that the smaller side was sent.
    pub(super) sent: u64,
    /// The numbers of those that it has acknowledged.
    pub(super) acknowledged: Vec<u64>,
}

/// One kind of request on the smaller side.
#[derive(Clone, Copy, Default)]
struct Request {
    last: Option<Reply>,
    pending_since: Option<Instant>,
}

impl Request {
    /// A failure stays until a request succeeds, so that each new try does not hide it.
    fn reply(self) -> Option<Reply> {
        let has_failed = matches!(self.last, Some(Reply::TimedOut | Reply::Failed));
        let is_slow = self.pending_since.is_some_and(|since| since.elapsed() > REQUEST_TIMEOUT);
        if is_slow && !has_failed { Some(Reply::Waiting) } else { self.last }
    }
}

impl Board {
    pub(super) fn lock(&self) -> MutexGuard<'_, BoardState> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn replies(&self) -> SplitEvent {
        let state = self.lock();
        let minority = Replies {
            write: state.write.reply(),
            read: state.read.reply(),
            local_read: state.local_read.reply(),
        };
        SplitEvent::Clients { majority: state.majority, minority }
    }

    /// Sends a request of the smaller side, and notes its reply.
    fn track(
        &self,
        kind: fn(&mut BoardState) -> &mut Request,
        send: impl FnOnce() -> Result<Reply, HostError>,
    ) -> Result<Reply, HostError> {
        kind(&mut self.lock()).pending_since = Some(Instant::now());
        let reply = send()?;
        *kind(&mut self.lock()) = Request { last: Some(reply), pending_since: None };
        Ok(reply)
    }
}

/// The larger side's client, which also checks all writes at the end.
pub(super) fn use_majority(
    shared: &ClientContext,
    member: &Member,
    host: &mut dyn Host,
    tls: &TlsIdentity,
) -> Result<(), HostError> {
    let mut writer = Writer::new(shared);
    while !shared.cancel.sleep(REQUEST_INTERVAL) {
        if let Some(through) = shared.finishing() {
            check::finish(shared, &through, host, tls);
            break;
        }
        if shared.board.lock().is_at_rest {
            continue;
        }
        if let Some(mut connection) = connect(host, tls, member)?
            && write_and_count(shared, &mut writer, &mut connection).is_ok()
        {
            continue;
        }

        // This client gives up early, and tries again. So it is still waiting, as during an election.
        let mut count_keys = |is_local| {
            let reply = Client { shared, member, host, tls }.count(is_local, REQUEST_TIMEOUT);
            reply.map(|reply| Some(if reply == Reply::TimedOut { Reply::Waiting } else { reply }))
        };
        let (read, local_read) = (count_keys(false)?, count_keys(true)?);
        shared.board.lock().majority = Replies { write: Some(Reply::Waiting), read, local_read };
    }
    Ok(())
}

/// Writes a key, and then counts the keys with both kinds of read, so that the three figures are
/// from one moment. Repeats that until a request fails or the split is over.
fn write_and_count(
    shared: &ClientContext,
    writer: &mut Writer<'_>,
    connection: &mut EtcdConnection<'_>,
) -> Result<(), RequestError> {
    loop {
        let sequence = shared.acked.load(SeqCst);
        let written = sequence + 1;
        shared.writes_due.store(written, SeqCst);
        connection.call::<IgnoredAny>(&post(drill::write(
            shared.version,
            &shared.prefix,
            sequence,
        )))?;
        writer.record_ack(sequence);

        let mut count_keys = |is_local| {
            let request = post(drill::count(shared.version, &shared.prefix, is_local));
            connection.call::<RangeResponse>(&request).map(|response| response.count)
        };
        let (read, local_read) = (count_keys(false)?, count_keys(true)?);
        let tally =
            if read >= written { &shared.linearizable_reads } else { &shared.mismatched_reads };
        tally.fetch_add(1, SeqCst);

        let [write, read, local_read] = [written, read, local_read].map(Reply::Count).map(Some);
        let is_at_rest = {
            let mut state = shared.board.lock();
            state.majority = Replies { write, read, local_read };
            state.is_at_rest = state.phase == NetworkPhase::CaughtUp;
            state.is_at_rest
        };
        if is_at_rest || shared.cancel.sleep(REQUEST_INTERVAL) || shared.finishing().is_some() {
            return Ok(());
        }
    }
}

/// Writes on the smaller side, from the cut until a write succeeds. Then examines all writes.
pub(super) fn write_minority(
    shared: &ClientContext,
    member: &Member,
    host: &mut dyn Host,
    tls: &TlsIdentity,
) -> Result<(), HostError> {
    while !shared.cancel.sleep(PHASE_POLL_INTERVAL) {
        let (phase, is_at_rest, has_begun, has_succeeded) = {
            let state = shared.board.lock();
            (state.phase, state.is_at_rest, state.sent > 0, !state.acknowledged.is_empty())
        };
        let mut client = Client { shared, member, host, tls };
        match phase {
            NetworkPhase::Whole => {}
            NetworkPhase::Cut if !has_begun => client.write_first()?,
            NetworkPhase::CaughtUp if is_at_rest && has_succeeded => {
                check::examine(shared, member, host, tls);
                break;
            }
            _ if has_succeeded => {}
            _ => {
                client.write()?;
                shared.cancel.sleep(REQUEST_INTERVAL);
            }
        }
    }
    Ok(())
}

/// Counts the keys on the smaller side, through a quorum or, if `IS_LOCAL`, in the member's own copy.
pub(super) fn read_minority<const IS_LOCAL: bool>(
    shared: &ClientContext,
    member: &Member,
    host: &mut dyn Host,
    tls: &TlsIdentity,
) -> Result<(), HostError> {
    let mut client = Client { shared, member, host, tls };
    // The drill's keys are deleted as it ends, so the last counts stay.
    while !shared.cancel.sleep(2 * REQUEST_INTERVAL) && shared.finishing().is_none() {
        shared.board.track(
            |state| if IS_LOCAL { &mut state.local_read } else { &mut state.read },
            || client.count(IS_LOCAL, PATIENT_TIMEOUT),
        )?;
    }
    Ok(())
}

/// Sends each request over a new connection, because an overdue response would spoil an old one.
struct Client<'a> {
    shared: &'a ClientContext,
    member: &'a Member,
    host: &'a mut dyn Host,
    tls: &'a TlsIdentity,
}

impl Client<'_> {
    /// The write whose fate the drill tells.
    fn write_first(&mut self) -> Result<(), HostError> {
        let status =
            self.send::<StatusResponse>(verify::status(self.shared.version), PATIENT_TIMEOUT)?;
        let to_leader =
            status.is_ok_and(|status| status.leader() == Some(MemberId(status.header.member_id)));
        self.shared.emit(SplitEvent::WriteSent { to_leader }.into());

        let reply = self.write()?;
        self.shared.emit(SplitEvent::WriteEnded { reply }.into());
        Ok(())
    }

    fn write(&mut self) -> Result<Reply, HostError> {
        let shared = self.shared;
        let sequence = shared.board.lock().sent;
        shared.board.lock().sent += 1;

        let request = drill::write(shared.version, &minority_prefix(&shared.prefix), sequence);
        let reply = shared.board.track(
            |state| &mut state.write,
            || {
                let response = self.send(request, PATIENT_TIMEOUT)?;
                Ok(response.map_or_else(|failure| failure, |IgnoredAny| Reply::Acknowledged))
            },
        )?;
        if reply == Reply::Acknowledged {
            shared.board.lock().acknowledged.push(sequence);
        }
        Ok(reply)
    }

    fn count(&mut self, is_local: bool, timeout: Duration) -> Result<Reply, HostError> {
        let request = drill::count(self.shared.version, &self.shared.prefix, is_local);
        let response = self.send::<RangeResponse>(request, timeout)?;
        Ok(response.map_or_else(|failure| failure, |response| Reply::Count(response.count)))
    }

    /// The response, or the reply that stands for the failure. Fails if the SSH connection does.
    fn send<T: DeserializeOwned>(
        &mut self,
        request: ApiRequest,
        timeout: Duration,
    ) -> Result<Result<T, Reply>, HostError> {
        let connection = self.tls.open(self.host, self.member, Port::Client, timeout);
        match connection.and_then(|mut connection| connection.call(&post(request))) {
            Ok(response) => Ok(Ok(response)),
            Err(RequestError::Node(error @ (HostError::Lost { .. } | HostError::Cancelled))) => {
                Err(error)
            }
            Err(error) if error.is_timeout() => Ok(Err(Reply::TimedOut)),
            Err(_) => Ok(Err(Reply::Failed)),
        }
    }
}
