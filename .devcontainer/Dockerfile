# A computer that can build quorate and run practice machines, for scripts/try and for devcontainer.json.
# The build context is the folder scripts.
FROM debian:trixie-slim

COPY packages /tmp/scripts/
COPY lib /tmp/scripts/lib
RUN bash /tmp/scripts/packages build openssl practice container && apt-get clean && rm -r /tmp/scripts /var/lib/apt/lists

# With the ID of the user outside, a report belongs to that user.
ARG USER_ID=1000
RUN useradd --non-unique --uid "$USER_ID" --no-log-init --create-home --shell /bin/bash student \
  && echo 'student ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/student \
  && systemd-machine-id-setup

# The build stays out of the clone, whose own target folder may be for another system.
ENV HOME=/home/student CARGO_TARGET_DIR=/home/student/target PATH=/home/student/target/debug:$PATH LANG=C.UTF-8
USER student

# Reaps orphans, and shuts the practice machines down when the container stops.
CMD ["bash", "-c", "trap 'quorate practice stop; exit' TERM; sleep infinity & wait"]
