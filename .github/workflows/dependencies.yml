name: Dependency scan

on:
  push:
    branches: [main]
  pull_request:
    paths: ["package*.json", "scripts/package/**", ".github/workflows/dependencies.yml"]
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
          node-version: 24
      - run: npm install --no-save --ignore-scripts
      - run: npm run build
      - name: Scan the SBOM, which also lists the libraries inside npm's packages
        uses: anchore/scan-action@v7.4.0
        with:
          sbom: dist/sbom.cdx.json
          severity-cutoff: medium
          fail-build: true
          output-format: table
      - name: Scan the lock file, with the development dependencies that the package bundles
        if: ${{ !cancelled() }}
        run: npm audit --include=dev --audit-level=moderate
