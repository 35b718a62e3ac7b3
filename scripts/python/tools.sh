# Sourced by other scripts. Enters the repository's root, and installs the Python tools into $tools.
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
settings=scripts/python
tools=reports/python-checks
unset PYTHONPATH

python="python$(<.python-version)"
if [[ ! -x $tools/bin/$python ]] || ! cmp -s "$settings/requirements.txt" "$tools/requirements.txt"; then
	# `.ci/install venv` puts it in reports/bin.
	PATH="$PWD/reports/bin:$PATH" "$python" -m venv --clear "$tools"
	"$tools/bin/pip" install --quiet --disable-pip-version-check --no-compile --requirement "$settings/requirements.txt"
	cp "$settings/requirements.txt" "$tools"
fi
