name: Test

on:
  pull_request:
  push:
    branches: [main]
  workflow_call:
    inputs:
      extended:
        description: Run the whole extended tier, without a deadline
        type: boolean
      soak_part:
        description: Run this part of the nightly jobs instead, as K/N
        type: string
      platforms:
        description: Run the builds for other platforms whose paths changed in the last three days instead
        type: boolean

permissions:
  contents: read

concurrency:
  group: test-${{ github.workflow }}-${{ github.ref }}-${{ inputs.soak_part }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    container:
      # Debian 12 with the Python of .python-version. The builds of setup-python need a newer glibc.
      image: python:3.15-bookworm
      # The tests create namespaces, mounts, loop devices and cgroups with a memory limit.
      options: --privileged --init --cgroupns=host
      volumes: [/tmp, /var/tmp]
    env:
      CCACHE_DIR: /var/cache/ccache
      # The checkout belongs to the runner's user, not to the container's.
      GIT_CONFIG_COUNT: 1
      GIT_CONFIG_KEY_0: safe.directory
      GIT_CONFIG_VALUE_0: "*"
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # the linter, the selection of jobs and the upgrade tests need earlier commits
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@d7c9bd84e824b79d2af72a2d4196c7f4300d3476 # v3.0.0
        with:
          micromamba-version: 2.9.0-0
          init-shell: none
      - uses: actions/setup-go@v7
        with:
          go-version-file: tests/porcupine/go.mod
          cache: false
      - uses: actions/setup-node@v7
        with:
          node-version-file: .node-version
      - uses: actions/setup-java@v6
        with:
          distribution: temurin
          java-version: 25
      - run: .github/install_maven
      - run: .github/install_rust
      - uses: actions/cache/restore@v6
        with:
          path: /var/cache/ccache
          key: ccache-${{ github.sha }}
          restore-keys: ccache-
      - if: ${{ !inputs.extended && !inputs.soak_part && !inputs.platforms }}
        run: .ci/run
      - if: inputs.extended
        run: scripts/test required extended
        env:
          PREDASTORE_STRICT_SKIPS: 1
      - if: inputs.soak_part
        run: scripts/soak --part "$SOAK_PART" basic extended seeded
        env:
          SOAK_PART: ${{ inputs.soak_part }}
      - if: inputs.platforms
        run: scripts/soak --since 72h long/container long/kubernetes long/new_debian long/other_packages long/workflow
      # actions/cache would discard the compiled files if a test fails.
      - if: ${{ !cancelled() && !inputs.soak_part && !inputs.platforms }}
        uses: actions/cache/save@v6
        with:
          path: /var/cache/ccache
          key: ccache-${{ github.sha }}
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: test-logs-${{ job.container.id }}
          path: build/jobs/**/*log
