# Checks and builds a release, and keeps its files with the run. It publishes nothing.
name: Release

on:
  push:
    tags: ["v*"]
  workflow_dispatch:

permissions:
  contents: read

jobs:
  release:
    timeout-minutes: 330
    runs-on: ubuntu-24.04
    container:
      # .ci/install needs root on Debian 12.
      image: node:26-bookworm
      # Tests make namespaces and run Podman, whose storage in /tmp cannot be on the container's overlay.
      options: --privileged --init --shm-size 2g --volume /tmp
    steps:
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0 # the upgrade builds the previous release
          persist-credentials: false
      - name: Own the clone, because Git refuses another user's
        run: chown -R root:root "$GITHUB_WORKSPACE"
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      - name: Check that the tag names the package's version
        if: github.ref_type == 'tag'
        run: test "$GITHUB_REF_NAME" = "v$(node --print 'require("./package.json").version')"
      - run: .ci/install
      # A rewritten lock file would count as a local change.
      - run: npm install --no-save
      - run: npm run release
      - uses: actions/upload-artifact@v7
        with:
          name: release
          path: reports/release/althing-*
          if-no-files-found: error
