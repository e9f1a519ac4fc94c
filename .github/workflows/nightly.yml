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
      POSTGRESQL: ${{ vars.POSTGRESQL }}
      POSTGRESQL_SOURCE: ${{ vars.POSTGRESQL_SOURCE }}
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # The upgrade tests build the last release.
      - run: xargs -n 1 echo --postgresql <<<"$POSTGRESQL" | xargs scripts/release-check --regress "$POSTGRESQL_SOURCE"
      - run: scripts/lab/search 240
        if: ${{ !cancelled() }}
