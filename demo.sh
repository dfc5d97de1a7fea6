#!/bin/bash
# What mirrorpid is for, shown on mock clusters: ./demo.sh
# Installs what is missing, builds the program and runs `mirrorpid demo` with the arguments given.
# ./demo.sh --kafka downloads Kafka instead, and shows the proxy, the mirror and a switch on three local brokers.
# It builds nothing if MIRRORPID is the path of the program.
set -euo pipefail
[ -z "${MIRRORPID:-}" ] || MIRRORPID=$(realpath -m "$MIRRORPID")
cd "$(dirname "$0")"

[[ -x build/release/mirrorpid || (${1:-} = --kafka && -n ${MIRRORPID:-}) ]] ||
  echo "Installing and building take 6 to 8 minutes on two cores." >&2

demo=(build/release/mirrorpid demo "$@")
if [ "${1:-}" = --kafka ]; then
  [ $# = 1 ] || { echo "demo.sh: --kafka takes no other arguments" >&2; exit 2; }
  echo "The demo on real brokers takes about 2 minutes." >&2
  scripts/install.sh demo
  demo=(python3 -B -m scripts.demo_kafka)
  [ -z "${MIRRORPID:-}" ] || exec "${demo[@]}"
fi

scripts/install.sh build

log=build/demo-build.log
mkdir -p build
[ -x build/release/mirrorpid ] || echo "Building librdkafka, and then mirrorpid (log: $log)" >&2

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
if ! cmake --workflow --preset demo </dev/null 2>&1 | tee "$log" | show_progress; then
  tail -n 60 "$log" >&2
  echo "demo.sh: the build failed; all of its output is in $log" >&2
  exit 1
fi

exec "${demo[@]}"
