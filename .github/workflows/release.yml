# scripts/README.md says what the runner needs.
name: release
on:
  push:
    tags: ["v*"]
permissions:
  contents: read
jobs:
  release:
    runs-on: [self-hosted, linux]
    timeout-minutes: 1440
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # The upgrade tests build the last release.
      - run: xargs -n 1 echo --postgresql <<<"$POSTGRESQL" | xargs scripts/release-check --regress "$POSTGRESQL_SOURCE"
        env:
          POSTGRESQL: ${{ vars.POSTGRESQL }}
          POSTGRESQL_SOURCE: ${{ vars.POSTGRESQL_SOURCE }}
      - run: scripts/package
      - uses: actions/upload-artifact@v4
        with:
          name: packages
          path: target/package/
          if-no-files-found: error
