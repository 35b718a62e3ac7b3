name: Dependency scan

on:
  push:
    branches: [main]
  pull_request:
    paths: ["package*.json", "scripts/package/**", "scripts/scan.ts", ".github/workflows/dependencies.yml"]
  schedule:
    - cron: "17 5 * * 1"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  scan:
    timeout-minutes: 20
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - run: npm install --no-save --ignore-scripts
      - run: npm run build
      - uses: anchore/scan-action/download-grype@v7.4.0
        id: grype
      - name: Scan the SBOM, which also lists the libraries inside npm's packages
        env:
          GRYPE: ${{ steps.grype.outputs.cmd }}
        run: PATH="$(dirname "$GRYPE"):$PATH" npm run scan
      - name: Scan the lock file, with the development dependencies that the package bundles
        if: ${{ !cancelled() }}
        run: npm audit --include=dev --audit-level=moderate
