name: Nightly

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  parts:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    outputs:
      numbers: ${{ steps.list.outputs.numbers }}
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - id: list
        run: |
          count=$(scripts/test --parts)
          echo "numbers=[$(seq -s , "$count")]" >>"$GITHUB_OUTPUT"

  test:
    needs: parts
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    strategy:
      fail-fast: false
      matrix:
        part: ${{ fromJSON(needs.parts.outputs.numbers) }}
    steps:
      - uses: actions/checkout@v7
        with:
          # scripts/baseline builds an older commit.
          fetch-depth: 0
          persist-credentials: false
      - uses: ./.github/actions/prepare
      - run: scripts/test --part "$PART"
        env:
          PART: ${{ matrix.part }}

  # A new advisory needs no commit, so this job can begin to fail on any night.
  release-checks:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: ./.github/actions/prepare
      - run: .ci/release
