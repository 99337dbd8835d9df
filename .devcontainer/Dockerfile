# A computer that can build quorate and run practice machines, for scripts/try and for devcontainer.json.
# The build context is the folder scripts.
# This is Debian 13 with the `rust-version` of Cargo.toml. Debian's own Rust is too old.
FROM docker.io/library/rust:1.100-slim-trixie

COPY packages /tmp/scripts/
COPY lib /tmp/scripts/lib
RUN bash /tmp/scripts/packages build openssl practice container && apt-get clean && rm -r /tmp/scripts /var/lib/apt/lists

# With the ID of the user outside, a report belongs to that user.
ARG USER_ID=1000
RUN useradd --non-unique --uid "$USER_ID" --no-log-init --create-home --shell /bin/bash student \
  && echo 'student ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/student \
  && systemd-machine-id-setup

ENV HOME=/home/student LANG=C.UTF-8
# The crates and the build stay in the home volume. The clone's own target folder may be for another system.
ENV CARGO_HOME=/home/student/.cargo CARGO_TARGET_DIR=/home/student/target PATH=/home/student/target/debug:$PATH
USER student

# Reaps orphans, and shuts the practice machines down when the container stops.
CMD ["bash", "-c", "trap 'quorate practice stop; exit' TERM; sleep infinity & wait"]
