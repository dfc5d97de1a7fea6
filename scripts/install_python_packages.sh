#!/bin/bash
# Installs scripts/requirements.txt into build/venv, which ./test.sh puts first on the PATH.
set -euo pipefail
cd "$(dirname "$0")/.."

venv=build/venv
requirements=scripts/requirements.txt
version=$(cat .python-version)
if ! python3 -c "import sys; sys.exit(sys.version_info < (${version/./, }))"; then
  echo "The tests need Python $version as python3. See docs/install.md#toolchain." >&2
  exit 1
fi

# A virtual environment breaks when it is moved or Python is upgraded.
wanted=$(pwd -P; python3 --version; cat "$requirements")
if [ -f "$venv/installed" ] && [ "$(cat "$venv/installed")" = "$wanted" ]; then exit 0; fi
python3 -m venv --clear "$venv"
"$venv/bin/pip" install --quiet --no-compile --only-binary :all: --requirement "$requirements"
echo "$wanted" >"$venv/installed"
