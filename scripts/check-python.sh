#!/usr/bin/env bash
# Runs ruff on every Python file and notebook, and strict mypy on the files that are not tests.
# The files in python/exempt.txt predate these checks. Add none to it.
# Then checks that the Python package has no import cycle, and that its reference is complete and up to date.
# Needs git, and the Python of .python-version with venv. The tools are installed into reports/.
set -euo pipefail
# shellcheck source=scripts/python/tools.sh
source "$(dirname "${BASH_SOURCE[0]}")/python/tools.sh"

files=$(git -c core.quotePath=false ls-files --cached --others --exclude-standard '*.py' '*.pyi' '*.ipynb')
status=0
while IFS= read -r file; do
	if [[ ! -f $file ]] || grep -qxF -- "$file" "$settings/exempt.txt"; then continue; fi
	echo "$file"
	"$tools/bin/ruff" check --quiet --no-cache --config "$settings/ruff.toml" "$file" || status=1

	case /$file in */tests/* | */test_*.py | *.ipynb) continue ;; esac
	# One file at a time, because scripts in different folders may share a name. Exempt files lend their types
	# without being checked, and libraries such as PyTorch are not installed.
	MYPYPATH=sdk/python/src "$tools/bin/mypy" --strict --follow-imports silent --ignore-missing-imports \
		--no-error-summary --cache-dir "$tools/cache" "$file" || status=1
done <<<"$files"

"$tools/bin/python" -B "$settings/import_cycles.py" sdk/python/src/althing_node || status=1
bash "$settings/reference.sh" --check || status=1
exit "$status"
