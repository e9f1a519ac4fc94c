# scripts/README.md says what the runner needs.
name: nightly
on:
  schedule:
    - cron: "17 1 * * *"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  nightly:
    runs-on: [self-hosted, linux]
    timeout-minutes: 720
    env:
      OLDEST: ${{ vars.OLDEST_POSTGRESQL }}
      NEWEST: ${{ vars.NEWEST_POSTGRESQL }}
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # The upgrade tests build the last release.
      - run: scripts/release-check --postgresql "$OLDEST" tests canaries jobs laboratory package
      - run: scripts/release-check --postgresql "$NEWEST" postgresql
        if: ${{ !cancelled() }}
      - run: scripts/lab/search 240
        if: ${{ !cancelled() }}
