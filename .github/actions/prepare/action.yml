name: Prepare the runner
description: Installs the pinned Rust, and lets practice machines run on GitHub's Ubuntu.

runs:
  using: composite
  steps:
    # As the default, and not as an override, because some tests build in other folders.
    - name: Install the pinned Rust
      shell: bash
      run: |
        version=$(<.ci/rust-version)
        rustup toolchain install "$version" --no-self-update --profile minimal --component clippy,rustfmt
        rustup default "$version"
    - name: Allow user namespaces, for machines without root
      shell: bash
      run: sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0
    # The runner has Docker, which sets the policy of the chain FORWARD to DROP.
    - name: Let the machines reach each other
      shell: bash
      run: sudo iptables -I FORWARD -i qrt-+ -o qrt-+ -j ACCEPT
