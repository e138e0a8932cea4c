# Publishes the tag vVERSION. CONTRIBUTING.md lists the settings that the repository needs.
name: Release

on:
  push:
    tags: ["v*"]
  workflow_dispatch: # a rehearsal, which publishes nothing

permissions:
  contents: read

concurrency: release-${{ github.ref }}

env:
  PREDASTORE_MAINTAINER: ${{ vars.PREDASTORE_MAINTAINER }}
  PREDASTORE_IMAGE: ghcr.io/${{ github.repository }}

jobs:
  check:
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - if: github.event_name == 'push'
        run: scripts/publish check "$GITHUB_REF_NAME"

  test:
    needs: check
    uses: ./.github/workflows/test.yml
    with:
      extended: true

  # Uses no cache, so that the provenance covers every compiled file.
  build:
    needs: check
    strategy:
      fail-fast: false
      matrix:
        include:
          - { architecture: amd64, runner: ubuntu-24.04 }
          - { architecture: arm64, runner: ubuntu-24.04-arm }
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 180
    container:
      image: buildpack-deps:bookworm-scm
      options: --privileged --init
      volumes: [/tmp, /var/tmp]
    env:
      GIT_CONFIG_COUNT: 1
      GIT_CONFIG_KEY_0: safe.directory
      GIT_CONFIG_VALUE_0: "*"
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: scripts/release
      - run: scripts/test
      - uses: actions/upload-artifact@v4
        with:
          name: dist-${{ matrix.architecture }}
          path: build/dist
          if-no-files-found: error

  publish:
    if: github.event_name == 'push'
    needs: [test, build, site]
    runs-on: ubuntu-24.04
    permissions:
      attestations: write
      contents: write
      id-token: write
      packages: write
    env:
      GH_REPO: ${{ github.repository }}
      GH_TOKEN: ${{ github.token }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v5
        with:
          pattern: dist-*
          path: build
      - run: scripts/publish unreleased
      - run: scripts/publish collect build/dist build/dist-amd64 build/dist-arm64
      - uses: docker/login-action@v3
        with:
          registry: ghcr.io
          username: ${{ github.actor }}
          password: ${{ github.token }}
      - run: scripts/publish registry build/dist >build/digests
      - name: Attest the files
        uses: actions/attest-build-provenance@v3
        with:
          subject-checksums: build/dist/SHA256SUMS
      - name: Attest the images and the chart
        uses: actions/attest-build-provenance@v3
        with:
          subject-checksums: build/digests
      - run: scripts/publish github build/dist

  # Last, because PyPI never accepts a version twice.
  pypi:
    if: vars.PREDASTORE_PYPI == 'on'
    needs: publish
    runs-on: ubuntu-24.04
    permissions:
      contents: read
      id-token: write
    environment: pypi
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v5
        with:
          pattern: dist-*
          path: build
      - run: scripts/publish wheels build/wheels build/dist-amd64 build/dist-arm64
      - uses: pypa/gh-action-pypi-publish@release/v1
        with:
          packages-dir: build/wheels

  site:
    needs: check
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - run: scripts/site
        env:
          PREDASTORE_SOURCE_URL: ${{ github.server_url }}/${{ github.repository }}/blob/${{ github.ref_name }}
      - uses: actions/upload-pages-artifact@v4
        with:
          path: build/site
          retention-days: 30 # as long as a failed job can be repeated

  deploy-site:
    needs: publish
    runs-on: ubuntu-24.04
    permissions:
      id-token: write
      pages: write
    environment: github-pages
    steps:
      - uses: actions/deploy-pages@v4
