name: Test

on:
  pull_request:
  push:
    branches: [main]
  workflow_call:

permissions:
  contents: read

concurrency:
  group: test-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    container:
      image: buildpack-deps:bookworm-scm
      # The tests create namespaces, mounts and loop devices.
      options: --privileged --init
      volumes: [/tmp, /var/tmp]
    env:
      CCACHE_DIR: /var/cache/ccache
      # The checkout belongs to the runner's user, not to the container's.
      GIT_CONFIG_COUNT: 1
      GIT_CONFIG_KEY_0: safe.directory
      GIT_CONFIG_VALUE_0: "*"
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # the linter and the upgrade tests need earlier commits
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - uses: actions/cache/restore@v4
        with:
          path: /var/cache/ccache
          key: ccache-${{ github.sha }}
          restore-keys: ccache-
      - run: .ci/run
      # actions/cache would discard the compiled files if a test fails.
      - if: ${{ !cancelled() }}
        uses: actions/cache/save@v4
        with:
          path: /var/cache/ccache
          key: ccache-${{ github.sha }}
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: test-logs
          path: build/jobs/**/*log
          overwrite: true
