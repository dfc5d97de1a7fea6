#!/bin/bash
# What mirrorpid is for, shown on mock clusters: ./demo.sh
# Installs what is missing, builds the part of the program that `mirrorpid demo` needs, and runs it: [--format json].
# ./demo.sh --kafka builds the whole program, downloads Kafka, and shows the proxy, the mirror and a switch on three
# local brokers. It builds nothing if MIRRORPID is the path of the program.

# Up to the check for Linux, this script keeps to POSIX, because macOS has bash 3.2 and BSD's tools.
repository=$(CDPATH='' cd "$(dirname "$0")" && pwd) || exit 1

fail_with_container_commands() {  # REASON
  cat >&2 <<END
demo.sh: $1
To run the demo on mock clusters in a container instead, enter these commands in $repository:

    docker build -t mirrorpid -f docker/Dockerfile .
    docker run --rm --no-healthcheck mirrorpid demo
END
  exit 1
}

system=$(uname -s)
[ "$system" = Linux ] || fail_with_container_commands "mirrorpid runs only on Linux, and this system is $system."

set -euo pipefail
[ -z "${MIRRORPID:-}" ] || MIRRORPID=$(realpath -m "$MIRRORPID")
cd "$repository"

install_packages() {  # GROUP
  scripts/install.sh "$1" || fail_with_container_commands "cannot install the packages of scripts/packages-$1.txt."
}

# Without apt, install.sh cannot tell what is missing. CMake names a missing library before it compiles anything.
require_programs() {  # PURPOSE PROGRAM...
  local program missing=()
  for program in "${@:2}"; do command -v "$program" >/dev/null || missing+=("$program"); done
  [ ${#missing[@]} = 0 ] || fail_with_container_commands "cannot $1 without these programs: ${missing[*]}
docs/install.md#toolchain says which versions are needed, and how to get them."
}

usage="./demo.sh [--format text|json], or ./demo.sh --kafka"
case $* in
  "" | --format[\ =]text) format=text ;;
  --format[\ =]json) format=json ;;
  --kafka) ;;
  -h | --help) echo "Usage: $usage" && exit ;;
  --kafka\ *) echo "demo.sh: --kafka takes no other arguments" >&2 && exit 2 ;;
  *) echo "demo.sh: unknown arguments '$*'. Use $usage" >&2 && exit 2 ;;
esac

targets=(mirrorpid_demo) minutes="3 to 8"
# An outdated program must not stay where `cmake --install` would take it from.
[ ! -e build/release/mirrorpid ] || targets+=(mirrorpid)
if [ "$*" = --kafka ]; then
  targets=(mirrorpid) minutes="7 to 18"
  install_packages demo
  require_programs "run Kafka" "${JAVA_HOME:+$JAVA_HOME/bin/}java" mvn python3
  echo "The demo on real brokers takes about 2 minutes." >&2
  [ -z "${MIRRORPID:-}" ] || exec python3 -B -m scripts.demo_kafka
fi

install_packages build
build_programs=(cmake ninja patch pkg-config)
[ -n "${CXX:-}" ] || build_programs+=(c++)
require_programs build "${build_programs[@]}"

log=build/demo-build.log
mkdir -p build
if [ ! -x "build/release/${targets[0]}" ]; then
  echo "The first build takes $minutes minutes on two cores." >&2
  echo "Building librdkafka, and then ${targets[0]} (log: $log)" >&2
fi

# The elapsed time and Ninja's count of steps: in one line on a terminal, and otherwise in a line every 20 s.
show_progress() {
  local line step=configuring due=$((SECONDS + 2)) format='%d:%02d %s\n' interval=20
  if [ -t 2 ]; then format='\r\033[K%d:%02d %s' interval=1; fi
  while IFS= read -r -t 1 line || [ $? -gt 128 ]; do  # above 128, the read has timed out
    if [[ $line =~ ^\[([0-9]+)/([0-9]+)\]\ (Building|Linking) ]]; then
      step="built ${BASH_REMATCH[1]} of ${BASH_REMATCH[2]} parts"
    elif [[ $line == "-- Building librdkafka"* ]]; then
      step="building librdkafka"
    fi
    [ $SECONDS -ge $due ] || continue
    # shellcheck disable=SC2059
    printf "$format" $((SECONDS / 60)) $((SECONDS % 60)) "$step" >&2
    due=$((SECONDS + interval))
  done
  [ ! -t 2 ] || printf '\r\033[K' >&2
}

CMAKE_BUILD_PARALLEL_LEVEL=$(scripts/jobs.sh)
export CMAKE_BUILD_PARALLEL_LEVEL
if ! { cmake --preset demo && cmake --build --preset demo --target "${targets[@]}"; } </dev/null 2>&1 |
  tee "$log" | show_progress; then
  tail -n 60 "$log" >&2
  fail_with_container_commands "the build failed (log: $log). It needs GCC 16, CMake 4.4 and scripts/packages-build.txt."
fi

[ "$*" != --kafka ] || exec python3 -B -m scripts.demo_kafka
build/release/mirrorpid_demo "$format"
[ -e build/release/mirrorpid ] || cat >&2 <<END
To build the rest of mirrorpid and install it, enter in $repository:
  cmake --build build/release -j $CMAKE_BUILD_PARALLEL_LEVEL && sudo cmake --install build/release
END
