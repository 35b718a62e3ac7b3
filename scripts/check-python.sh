#!/usr/bin/env bash
# Runs ruff on every Python file and notebook, and strict mypy on the files that are not tests.
# The files in python/exempt.txt predate these checks. Add none to it.
# Needs git, and Python 3.10 or newer with venv. The tools are installed into reports/.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
settings=scripts/python
tools=reports/python-checks
unset PYTHONPATH

if ! cmp -s "$settings/requirements.txt" "$tools/requirements.txt"; then
	python3 -m venv --clear "$tools"
	"$tools/bin/pip" install --quiet --disable-pip-version-check --no-compile --requirement "$settings/requirements.txt"
	cp "$settings/requirements.txt" "$tools"
fi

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
exit "$status"
