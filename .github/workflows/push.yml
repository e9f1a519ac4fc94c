# scripts/README.md says what the runner needs.
name: push
on:
  push:
    # An update's new code is tested as a pull request, away from this runner.
    branches: ["**", "!dependabot/**"]
permissions:
  contents: read
jobs:
  push:
    runs-on: [self-hosted, linux]
    timeout-minutes: 55
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # The upgrade tests build the last release.
      - run: .ci/run
