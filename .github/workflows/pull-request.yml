# Runs the code of anyone who proposes a change, so it uses no runner of the project's own, no secret, and not root.
name: pull request
on:
  pull_request:
permissions:
  contents: read
concurrency:
  group: pull-request-${{ github.event.pull_request.number }}
  cancel-in-progress: true
jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    strategy:
      fail-fast: false
      matrix:
        include:
          - { java: 17, command: mvn -B -ntp verify }
          - { java: 25, command: mvn -B -ntp verify }
          - { java: 17, command: mvn -B -ntp verify -Pslow-tests }
          - { java: 17, command: scripts/check }
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/setup-java@v4
        with:
          distribution: temurin
          java-version: ${{ matrix.java }}
          cache: maven
      - run: ${{ matrix.command }}
