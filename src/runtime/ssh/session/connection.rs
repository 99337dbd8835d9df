//! What all users of one SSH connection share.
//!
//! libssh2 is not thread-safe, and the `ssh2` crate frees a channel without its own lock. So every
//! call into libssh2 is made under [`Connection::lock`], and none leaves a packet half sent.

use std::{
    collections::BTreeMap,
    io::{self, Write},
    net::IpAddr,
    os::unix::net::UnixStream,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    thread,
    time::{Duration, Instant},
};

use ssh2::{BlockDirections, Session};

use super::{
    opening::{ChannelKind, Opening},
    silence::Silence,
    would_block,
};
use crate::runtime::ssh::{
    metered::{Flooded, MeteredSocket},
    proxy::Proxy,
};

/// Keeps the server from closing an idle session.
const KEEPALIVE_SECS: u32 = 10;
/// The shortest interval that libssh2 allows.
const PING_SECS: u32 = 2;
const UPKEEP_INTERVAL: Duration = Duration::from_secs(1);

pub(super) struct Connection {
    // Drop order matters: the channels, their session, its socket, then the proxy.
    state: Mutex<State>,
    pub libssh2: Session,
    pub socket: MeteredSocket,
    _proxy: Option<Arc<Proxy>>,
}

#[derive(Default)]
#[expect(clippy::struct_excessive_bools, reason = "the flags are independent")]
pub(super) struct State {
    pub opening: Option<Opening>,
    /// The tunnels that were given up, and have not opened since.
    pub hung: Vec<ChannelKind>,
    /// When each other machine last answered the server, so that a tunnel to it is unlikely to hang.
    pub answers: BTreeMap<IpAddr, Instant>,
    /// Dropped channels that the server has not closed yet.
    pub closing: Vec<ssh2::Channel>,
    /// The user of each open channel.
    pub channel_users: Vec<u64>,
    /// Counts the events after which a call that would have blocked may succeed.
    pub progress: u64,
    /// Wakes the threads that wait for progress, because one thread can receive another's data.
    pub sleepers: Vec<Arc<UnixStream>>,
    /// When the server last answered a request to open a channel.
    pub answered_at: Option<Instant>,
    /// The connection gets no new users.
    pub is_retired: bool,
    /// Another login would take a code or a touch from the user.
    pub is_costly: bool,
    /// It has had a shell, or leads to a jump host.
    pub may_carry_shell: bool,
    /// The connection stays open through an outage, so `silence` has to notice one instead of TCP.
    pub is_kept: bool,
    pub silence: Silence,
    /// Until its first channel, sshd may be busy with PAM, and answer no ping.
    pub has_had_channel: bool,
    pub heard_at: Option<Instant>,
}

impl State {
    pub(super) fn announce_progress(&mut self) {
        self.progress += 1;
        for sleeper in self.sleepers.drain(..) {
            // If the socket is full, a wake-up is already pending.
            drop((&*sleeper).write(&[0]));
        }
    }
}

impl Connection {
    pub(super) fn new(libssh2: Session, socket: MeteredSocket, proxy: Option<Arc<Proxy>>) -> Self {
        libssh2.set_blocking(false);
        Self { state: Mutex::default(), libssh2, socket, _proxy: proxy }
    }

    pub(super) fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Repeats `call` until libssh2 has handed over all that it has to send. With a packet half
    /// sent, it would refuse every other call.
    pub(super) fn complete<T, E>(
        &self,
        mut call: impl FnMut() -> Result<T, E>,
        would_block: impl Fn(&E) -> bool,
    ) -> Result<T, E> {
        use BlockDirections::{Both, Outbound};
        loop {
            let result = call();
            let is_half_sent = self.socket.flush()
                && result.as_ref().is_err_and(&would_block)
                && matches!(self.libssh2.block_directions(), Outbound | Both);
            if !is_half_sent {
                return result;
            }
        }
    }

    /// Moves data between the network and libssh2.
    pub(super) fn exchange(&self, state: &mut State) -> Result<(), Flooded> {
        let exchanged = self.socket.exchange(self.libssh2.authenticated());
        if exchanged.inspect_err(|_| state.is_retired = true)? {
            state.silence.end();
            state.heard_at = Some(Instant::now());
            state.announce_progress();
        }
        Ok(())
    }

    /// The connection's next user notices a failure.
    fn ping_if_due(&self, state: &State) {
        let is_awaited = state.silence.overdue_secs().is_some() || state.opening.is_some();
        let is_urgent = is_awaited && !state.silence.is_outage();
        self.libssh2.set_keepalive(true, if is_urgent { PING_SECS } else { KEEPALIVE_SECS });
        drop(self.libssh2.keepalive_send());
        if is_urgent {
            // No channel reads the reply, which would count as a flood after a few days.
            self.socket.mark_consumed(0);
        }
    }

    /// Advances the channels that nobody waits for.
    pub(super) fn clean_up(&self, state: &mut State) {
        self.finish_abandoned_opening(state);
        state.closing.retain_mut(|channel| {
            if self.complete(|| channel.close(), would_block).is_err_and(|e| would_block(&e)) {
                return true;
            }
            self.socket.mark_consumed(channel.read_window().available as usize);
            false
        });
    }

    /// Keeps the connection alive until its last user is gone.
    pub(super) fn start_upkeep(self: &Arc<Self>) -> io::Result<()> {
        let connection = Arc::downgrade(self);
        let upkeep = move || {
            loop {
                thread::sleep(UPKEEP_INTERVAL);
                let Some(connection) = connection.upgrade() else { return };
                let mut state = connection.lock();
                // Behind data that nobody reads, no answer can arrive.
                if connection.socket.has_backlog() {
                    state.silence.end();
                }
                state.silence.count_second();
                connection.ping_if_due(&state);
                if connection.exchange(&mut state).is_err() {
                    return;
                }
                connection.clean_up(&mut state);
            }
        };
        thread::Builder::new().name("keepalive".to_owned()).spawn(upkeep).map(drop)
    }
}
