#!/bin/bash
# Installs the missing packages of scripts/packages-GROUP.txt with apt; does nothing when all are installed.
#   scripts/install.sh build [test] [lint] [ci] [package] [all] [deployment]
# A line of a list names one package, or alternatives in order of preference (A | B). It may also contain:
#   (COMMAND)   the package is not needed if this command exists
#   [optional]  it is left out where apt does not offer it
#   [extra]     nothing needs it, so it is installed only together with other packages, and only where apt offers it
#   [service]   it brings a service of the same name, which is stopped and disabled if this script installed it
set -euo pipefail
cd "$(dirname "$0")"

say() { printf 'install.sh: %s\n' "$@" >&2; }
fail() { say "$@"; exit 1; }

[ $# -gt 0 ] || fail "which packages? build, test, lint, ci, package, all"
for group; do [ -f "packages-$group.txt" ] || fail "there is no list of packages called '$group'"; done

if ! command -v apt-get >/dev/null || ! command -v dpkg-query >/dev/null; then
  for group; do say "this system has no apt: install the equivalents of scripts/packages-$group.txt yourself"; done
  exit 0
fi

is_installed() { grep -qx installed < <(dpkg-query -W -f '${db:Status-Status}\n' "$1" 2>/dev/null); }

# apt-cache is asked once for all packages, because each call takes a second where its cache is disabled.
find_available() {  # LINE...
  available=$(packages_of "$@" | LC_ALL=C xargs apt-cache policy |
    awk '/^[^ ]/ { name = $1 } $1 == "Candidate:" && $2 != "(none)" { print name }')
}
is_available() { grep -qxF "$1:" <<<"$available"; }

packages_of() { printf '%s\n' "$@" | sed 's/([^)]*)//; s/\[[^]]*\]//g; s/|/ /g'; }

# Prints the first package of a line that passes the test.
first() {  # TEST LINE
  local package
  for package in $(packages_of "$2"); do
    if "$1" "$package"; then echo "$package"; return; fi
  done
  return 1
}

missing=()
extras=()
while read -r line; do
  if [[ $line =~ \((.+)\) ]] && command -v "${BASH_REMATCH[1]}" >/dev/null; then continue; fi
  if first is_installed "$line" >/dev/null; then continue; fi
  if [[ $line == *"[extra]"* ]]; then extras+=("$line"); else missing+=("$line"); fi
done < <(for group; do sed '/^#/d; /^$/d' "packages-$group.txt"; done | sort -u)
[ ${#missing[@]} -gt 0 ] || exit 0

# An optional package that the package lists do not have must not ask for root at every run.
if ! grep -qvF '[optional]' < <(printf '%s\n' "${missing[@]}") && [ -n "$(apt-get indextargets)" ]; then
  find_available "${missing[@]}"
  [ -n "$available" ] || exit 0
fi

as_root=(env DEBIAN_FRONTEND=noninteractive)
if [ "$(id -u)" != 0 ]; then
  command -v sudo >/dev/null || fail "needs root or sudo to install:" "${missing[@]/#/  }"
  as_root=(sudo "${as_root[@]}")
fi
log=$(mktemp)
trap 'rm -f "$log"' EXIT

# Another apt at work is waited for; dpkg's lock has an option for that, the lock of the package lists has none.
apt_get() {
  local deadline=$((SECONDS + 600))
  until "${as_root[@]}" apt-get -q -y -o DPkg::Lock::Timeout=600 "$@" </dev/null >"$log" 2>&1; do
    if grep -q 'Could not get lock' "$log" && [ $SECONDS -lt $deadline ]; then sleep 2; continue; fi
    tail -n 30 "$log" >&2
    fail "apt-get $* failed"
  done
}

apt_get update
find_available "${missing[@]}" "${extras[@]}"
packages=()
services=()
unavailable=()
for line in "${missing[@]}"; do
  if package=$(first is_available "$line"); then
    packages+=("$package")
    if [[ $line == *"[service]"* ]]; then services+=("$package"); fi
  elif [[ $line == *"[optional]"* ]]; then
    say "not available, so the tests that need it are skipped: $line"
  else
    unavailable+=("  $line")
  fi
done
[ ${#unavailable[@]} = 0 ] || fail "apt does not offer these packages:" "${unavailable[@]}" \
  "Use Debian 12 or newer, or Ubuntu 24.04 or newer with the universe and updates repositories enabled."
[ ${#packages[@]} -gt 0 ] || exit 0
for line in "${extras[@]}"; do
  if package=$(first is_available "$line"); then packages+=("$package"); fi
done

echo "Installing ${packages[*]}" >&2
apt_get install --no-install-recommends "${packages[@]}"
for service in "${services[@]}"; do
  { "${as_root[@]}" invoke-rc.d "$service" stop && "${as_root[@]}" update-rc.d "$service" disable; } >"$log" 2>&1 ||
    say "cannot disable the service $service, which the tests do not need: $(tail -n 1 "$log")"
done
