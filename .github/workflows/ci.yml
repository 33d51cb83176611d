# Runs each stage of .ci/run as a check. This file passes actionlint, but has not run on GitHub.
name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:
    inputs:
      full:
        description: Adds the stages of `.ci/run full`, which are needed only before a release.
        type: boolean
        default: false

permissions:
  contents: read

jobs:
  stage:
    name: ${{ matrix.name }}
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    strategy:
      fail-fast: false
      matrix:
        include:
          - { stage: check, name: static checks }
          - { stage: contract, name: buf breaking }
          - { stage: test, name: tests, conda: true }
          - { stage: extended, name: extended tests, conda: true }
          - { stage: simulations, name: simulations }
    # The stages install Debian packages as root.
    container:
      image: node:26-bookworm
      options: --init --shm-size 1g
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
      - run: .ci/run ${{ matrix.stage }}

  full:
    name: full (${{ matrix.stage }})
    if: inputs.full
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    strategy:
      fail-fast: false
      matrix:
        stage: [long, mutants, conformance]
    # Python comes from the image, because setup-python has no builds for Debian. The other setup actions install portable builds.
    container:
      image: python:3.15-bookworm
      # The fault tests need network namespaces and loop devices, and the shop also needs the host's cgroups.
      options: --init --shm-size 1g --privileged --cgroupns host --volume /dev:/dev
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
          persist-credentials: false
      - name: Let root use the runner's checkout
        run: chown -R root:root "$GITHUB_WORKSPACE" "$HOME"
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - uses: actions/setup-node@v5
        with:
          node-version: 26
          package-manager-cache: false
      - uses: actions/setup-go@v6
        with:
          go-version: "1.27"
          cache: false
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
      - run: .ci/run ${{ matrix.stage }}

  # This uses the runner's own Docker, whose published ports a job in a container could not reach.
  compose:
    name: the README's cluster in Docker
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 26
          package-manager-cache: false
      - run: .ci/run compose

  macos:
    name: the README's commands on macOS
    runs-on: macos-15
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 26
          package-manager-cache: false
      - run: npm run demo
      - run: npm test
