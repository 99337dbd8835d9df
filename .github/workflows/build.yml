# The tests need Linux and run with the pinned Rust, so these jobs only build and start the program.
name: Build

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: build-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  macos:
    runs-on: macos-15
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - run: cargo run --locked -- plan assets/cluster.toml

  oldest-rust:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    env:
      OPENSSL_NO_VENDOR: "1"
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - run: scripts/packages build openssl
      - name: Install the rust-version of Cargo.toml
        run: |
          version=$(sed -n 's/^rust-version = "\(.*\)"$/\1/p' Cargo.toml)
          rustup toolchain install --profile minimal "$version"
          rustup override set "$version"
      - run: cargo run --locked -- plan assets/cluster.toml
