name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.event.pull_request.number || github.sha }}
  cancel-in-progress: true

jobs:
  test:
    timeout-minutes: 60
    runs-on: ubuntu-24.04
    container:
      # .ci/install needs root on Debian 12.
      image: node:26-bookworm
      # Tests make namespaces and run Podman, whose storage in /tmp cannot be on the container's overlay.
      options: --privileged --init --shm-size 2g --volume /tmp
    steps:
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0 # the history decides which shards run
          persist-credentials: false
      - name: Own the clone, because Git refuses another user's
        run: chown -R root:root "$GITHUB_WORKSPACE"
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      - run: .ci/run
      - uses: actions/upload-artifact@v7
        if: failure()
        with:
          name: test-reports
          path: reports/tests
