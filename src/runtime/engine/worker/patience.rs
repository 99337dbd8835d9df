//! Gives scripts and requests more time on practice machines whose computer is slow. No network is in between, so
//! the time for a login measures the speed of the processor that they all share.

use std::{
    net::{IpAddr, SocketAddr},
    time::Duration,
};

use crate::runtime::ssh::{
    ByteStream, Call, Host, HostError, Received, ScriptOutput, Stream, Upload,
    etcd_login::{Denial, LoginError},
};

/// A login usually takes a sixth of this.
const QUICK_LOGIN: Duration = Duration::from_secs(1);
const MAX_FACTOR: f64 = 10.0;

/// Stretches the time limits of `host` as much as its login was slower than a quick one.
pub(super) fn adapt(host: Box<dyn Host>, login: Duration) -> Box<dyn Host> {
    let factor = login.div_duration_f64(QUICK_LOGIN).clamp(1.0, MAX_FACTOR);
    Box::new(PatientHost { host, factor })
}

struct PatientHost {
    host: Box<dyn Host>,
    factor: f64,
}

#[warn(clippy::missing_trait_methods, reason = "a default would bypass the inner host")]
impl Host for PatientHost {
    fn run(
        &mut self,
        calls: &[Call<'_>],
        sink: &mut dyn FnMut(usize, Stream, &str),
    ) -> Result<Vec<ScriptOutput>, HostError> {
        let mut calls = calls.to_vec();
        for call in &mut calls {
            call.timeout = call.timeout.mul_f64(self.factor);
        }
        self.host.run(&calls, sink)
    }

    fn has_etcd_login(&self) -> bool {
        self.host.has_etcd_login()
    }

    fn next_etcd_login(&mut self, denial: Denial) -> Result<(), LoginError> {
        self.host.next_etcd_login(denial)
    }

    fn upload(&mut self, file: &Upload<'_>, sink: &mut dyn FnMut(u64)) -> Result<(), HostError> {
        self.host.upload(file, sink)
    }

    fn download(
        &mut self,
        call: Call<'_>,
        sink: &mut dyn FnMut(Received<'_>) -> bool,
    ) -> Result<ScriptOutput, HostError> {
        self.host.download(call, sink)
    }

    fn dial(
        &mut self,
        to: SocketAddr,
        timeout: Duration,
    ) -> Result<Box<dyn ByteStream + '_>, HostError> {
        self.host.dial(to, timeout.mul_f64(self.factor))
    }

    fn dial_all(
        &mut self,
        to: &[SocketAddr],
        timeout: Duration,
    ) -> Vec<Result<Box<dyn ByteStream + '_>, HostError>> {
        self.host.dial_all(to, timeout.mul_f64(self.factor))
    }

    fn expect_answers_from(&mut self, machines: &[IpAddr]) {
        self.host.expect_answers_from(machines);
    }
}
