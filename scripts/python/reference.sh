#!/usr/bin/env bash
# Writes the Python reference, or checks it with --check. Needs the Python of .python-version with venv.
set -euo pipefail
source "$(dirname "${BASH_SOURCE[0]}")/tools.sh"
"$tools/bin/python" -B "$settings/reference/main.py" "$@"
