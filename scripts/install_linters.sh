#!/bin/bash
# Installs what scripts/lint.py runs. Debian 12 has no ruff, and the two releases' versions of mypy disagree, so both
# come from PyPI at pinned versions, into build/lint-venv.
set -euo pipefail
cd "$(dirname "$0")/.."
scripts/install.sh lint

venv=build/lint-venv
requirements=scripts/lint-requirements.txt
# A virtual environment breaks when it is moved or Python is upgraded.
wanted=$(pwd -P; /usr/bin/python3 --version; cat "$requirements")
if [ -f "$venv/installed" ] && [ "$(cat "$venv/installed")" = "$wanted" ]; then exit 0; fi
/usr/bin/python3 -m venv --clear "$venv"
"$venv/bin/pip" install --quiet --no-compile --only-binary :all: --requirement "$requirements"
echo "$wanted" >"$venv/installed"
