# Publishes the tag vVERSION. docs/internals/releasing.md lists the settings that the repository needs.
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
      - uses: actions/checkout@v7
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
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@d7c9bd84e824b79d2af72a2d4196c7f4300d3476 # v3.0.0
        with:
          micromamba-version: 2.9.0-0
          init-shell: none
      - run: scripts/release --upgrade
      - run: scripts/release_check
      - run: scripts/test
        env:
          PREDASTORE_RELEASE: build/dist
      # A later build has other libraries and addresses, so it cannot explain a crash report.
      - uses: actions/upload-artifact@v7
        with:
          name: symbols-${{ matrix.architecture }}
          path: build/optimized/predastore
      - uses: actions/upload-artifact@v7
        with:
          name: dist-${{ matrix.architecture }}
          path: build/dist
          if-no-files-found: error

  rehearse:
    needs: build
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v8
        with:
          pattern: dist-*
          path: build
      - run: scripts/publish collect build/all build/dist-*
      - run: scripts/publish wheels build/wheels build/all
      - run: scripts/publish rehearse build/all

  publish:
    if: github.event_name == 'push'
    needs: [test, rehearse, site]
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
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v8
        with:
          pattern: dist-*
          path: build
      - run: scripts/publish unreleased
      - run: scripts/publish collect build/dist build/dist-amd64 build/dist-arm64
      - run: scripts/publish login
      - run: scripts/publish registry build/dist >build/digests
      - name: Attest the files
        uses: actions/attest-build-provenance@v4
        with:
          subject-checksums: build/dist/SHA256SUMS
      - name: Attest the images and the chart
        uses: actions/attest-build-provenance@v4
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
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v8
        with:
          pattern: dist-*
          path: build
      - run: scripts/publish wheels build/wheels build/dist-amd64 build/dist-arm64
      - uses: pypa/gh-action-pypi-publish@ed0c53931b1dc9bd32cbe73a98c7f6766f8a527e # v1.13.0
        with:
          packages-dir: build/wheels

  site:
    needs: check
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-python@v7
        with:
          python-version-file: .python-version
      - run: scripts/site
        env:
          PREDASTORE_DOWNLOAD_URL: ${{ github.server_url }}/${{ github.repository }}/releases
          PREDASTORE_SOURCE_URL: ${{ github.server_url }}/${{ github.repository }}/blob/${{ github.ref_name }}
      - uses: actions/upload-pages-artifact@v5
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
      - uses: actions/deploy-pages@v5
