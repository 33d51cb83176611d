# Runs each stage of .ci/run as a check. This file passes actionlint, but has not run on GitHub.
name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:
    inputs:
      scope:
        description: Set it to "full" to add what is needed only before a release.
        type: string
        default: ""

permissions:
  contents: read

jobs:
  stage:
    name: ${{ matrix.name }}
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    strategy:
      fail-fast: false
      matrix:
        include:
          - { stage: check, name: static checks }
          - { stage: contract, name: buf breaking }
          - { stage: test, name: tests, conda: true }
          # The fault tests need network namespaces and loop devices, and the shop also needs the host's cgroups.
          - { stage: extended, name: extended tests, conda: true, languages: true, docker: --privileged --cgroupns host --volume /dev:/dev }
          - { stage: pre-release, name: pre-release tests, conda: true, languages: true, docker: --privileged --cgroupns host --volume /dev:/dev }
          - { stage: release, name: tests of the last release, conda: true, languages: true, docker: --privileged --volume /dev:/dev }
          - { stage: conformance, name: Kafka clients, conda: true, languages: true }
          - { stage: simulations, name: simulations }
    # The stages install Debian packages as root.
    container:
      image: node:26-bookworm
      options: --init --shm-size 1g ${{ matrix.docker }}
    steps:
      - uses: actions/checkout@v5
        with:
          # Tests extract earlier releases from the history.
          fetch-depth: 0
          persist-credentials: false
      - name: Let root use the runner's checkout
        run: chown -R root:root "$GITHUB_WORKSPACE" "$HOME"
      - if: matrix.conda
        uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - if: matrix.languages
        uses: actions/setup-go@v6
        with:
          go-version: "1.27"
          cache: false
      - if: matrix.languages
        uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
      - if: matrix.languages
        uses: actions/setup-python@v6
        with:
          python-version: "3.15"
      - run: .ci/run ${{ inputs.scope }} ${{ matrix.stage }}

  # This uses the runner's own Docker, whose published ports a job in a container could not reach.
  compose:
    name: the README's cluster in Docker
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - run: .ci/run compose

  macos:
    name: the README's commands on macOS
    runs-on: macos-15
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      # Under Node 20, the workspace downloads its pinned Node.
      - uses: actions/setup-node@v5
        with:
          node-version: 20
          package-manager-cache: false
      - run: npm run demo
      - run: npm test
