#!/bin/bash
# The tests, with all that they need installed and built:
#   ./test.sh          one build, the quick linters, unit tests, short simulations, and each job once on real Kafka
#   ./test.sh --quick  the same without Kafka
#   ./test.sh --rest   what CI runs after that: clang-tidy, the proxy between scripted peers, more tests on real Kafka,
#                      and sanitizers on the codec, mapping and configuration
#   ./test.sh --all    both, and what takes longer: all clients, tools and brokers, more kills, installation, planted
#                      bugs, g++ 14, sanitizers on all tests, the thread sanitizer, arm64, and fuzzing (FUZZ_SECONDS a
#                      target, 120 by default)
# Each step's output is in build/test-logs/SIZE/STEP.log. A step that fails does not stop the next ones. The last lines
# name the skipped and the failed tests, and then: N passed, N failed, N skipped. The status is 1 if anything failed.
set -uo pipefail
cd "$(dirname "$0")" || exit 1

case $#,${1:-} in
  0,) size=default ;;
  1,--quick | 1,--rest | 1,--all) size=${1#--} ;;
  *) sed -n '2,/^set/{/^set/d; s/^# \{0,1\}//p}' "$0" >&2; exit 2 ;;
esac
all=
[ "$size" != all ] || all=1

logs=build/test-logs/$size
rm -rf "$logs"
mkdir -p "$logs" && : >"$logs/steps" || exit 1

# Runs a command as a step: step NAME KIND SECONDS_MAX COMMAND... (kinds: see scripts/summary.py). The limits only catch
# hangs, so they allow for a heavily loaded machine.
step() {
  local name=$1 kind=$2 limit=$3 began=$SECONDS status
  shift 3
  printf '[%4d s] %s\n' $SECONDS "$name"
  # INT first: it lets Python tests end what they started.
  "${priority[@]}" timeout --signal=INT --kill-after=60 "$limit" "$@" </dev/null >"$logs/$name.log" 2>&1 &
  child=$!
  wait $child
  status=$?
  child=
  echo "$name $kind $status" >>"$logs/steps"
  printf '[%4d s] %s took %d s\n' $SECONDS "$name" $((SECONDS - began))
  [ $status = 0 ] && return
  printf -- '--- %s failed (status %d); its failed tests, and the end of %s:\n' "$name" $status "$logs/$name.log"
  grep -E '^(FAIL|ERROR): ' "$logs/$name.log" | head -n 20
  tail -n 40 "$logs/$name.log"
  printf -- '---\n'
  return $status
}
priority=()
child=
background=
interrupt() {
  [ -z "$background" ] || kill -TERM "$background" 2>/dev/null
  [ -z "$child" ] || kill -INT "$child"
  wait
  exit 130
}
trap interrupt INT TERM HUP

# Runs a function's steps at the lowest priority beside the following ones, until finish_background.
in_background() {
  (
    trap interrupt TERM HUP
    # Where the kernel groups processes by session, `nice` counts only within one.
    priority=(setsid bash -c '{ echo 19 >/proc/self/autogroup; } 2>/dev/null; exec nice -n 19 "$@"' idle)
    "$@"
  ) &
  background=$!
}
finish_background() {
  wait "$background"
  background=
}

jobs=$(scripts/jobs.sh)
export CMAKE_BUILD_PARALLEL_LEVEL=$jobs CTEST_PARALLEL_LEVEL=$jobs PYTHONDONTWRITEBYTECODE=1
export AWS_EC2_METADATA_DISABLED=true  # tests of the instance metadata name a mock of their own

# Configures a preset and builds its targets as far as they go.
build() {  # NAME PRESET [TARGET...]
  # shellcheck disable=SC2016
  step "$1" build 10800 bash -c 'cmake --preset "$0" && cmake --build --preset "$0" -- -k 0 "$@"' "${@:2}"
}
unit_tests() {  # NAME PRESET [CTEST_OPTION...]
  step "$1" tests 3600 ctest --preset "$2" --no-tests=error --output-junit "$PWD/$logs/$1.xml" "${@:3}"
}
python_tests() {  # NAME SECONDS_MAX PROGRAM MODULES_AT_A_TIME FOLDER_OR_MODULE...
  local name=$1 limit=$2 program=$3 at_a_time=$4
  shift 4
  step "$name" tests "$limit" env MIRRORPID="$PWD/$program" \
    python3 scripts/run_python_tests.py --results "$logs/$name.xml" --jobs "$at_a_time" "$@"
}

# Not a step, because sudo may ask for a password on the terminal.
install_packages() {  # GROUP...
  printf '[%4d s] packages\n' $SECONDS
  scripts/install.sh "$@" && return
  echo "0 passed, 1 failed, 0 skipped"
  exit 1
}

program=build/release/mirrorpid
first_scripts=(tests/scripts/test_{documents,findings,folders,journeys}.py)
interface_module=tests/proxy/test_released.py
jobs_module=tests/end_to_end/test_jobs.py
# Only in --all.
long_modules=(tests/end_to_end/test_{examples,walkthrough}.py tests/end_to_end/merge/test_merge_{guide,oldest,upgrade}.py
  tests/end_to_end/proxy/test_{clients,collisions_faults,reload,restarts,tools,topology}.py
  tests/end_to_end/mirror/test_{backfill,cutover_demo,lineage,pipeline_failover,platforms,replication_{old_sources,tiered}}.py
  tests/end_to_end/switch/test_switch_{estate,failover,fleets,groups,logins,order,streams,upgrade}.py)

# The other folders' tests link the whole program, and CI has no time to build it twice. --all runs them.
sanitized_in_ci=(codec mapping config)

# ./demo.sh builds the program in the same folder and with the same flags.
first_part() {
  step format check 1800 scripts/check_format.sh
  step install-linters build 3600 scripts/install_linters.sh
  for checker in ruff mypy shellcheck; do
    step "$checker" check 1800 scripts/lint.py --only "$checker"
  done
  build build-release release
  local limit=3600
  [ -z "$all" ] || limit=21600  # the switch's 5,000 seeds take about three hours
  # A simulation uses one core, so the longest one of CI runs beside the other steps.
  in_background step standby-simulation check $limit build/release/tests/mirror/standby_simulation ${all:+1 20000}
  unit_tests unit-tests release
  step merge-simulation check $limit build/release/tests/merge/merge_simulation ${all:+1 20000}
  step switch-simulation check $limit build/release/tests/switching/switch_simulation ${all:+1 5000}
  step demo check 900 $program demo
  python_tests interface-tests 1800 $program "$jobs" $interface_module "${first_scripts[@]}"
  [ "$size" = quick ] || python_tests jobs-on-kafka 3600 $program 1 $jobs_module
  finish_background
}

# These steps only compute, so they use the time in which the tests on real Kafka wait.
checks_without_waits() {
  if [ "$all" ]; then build build-dev dev; else build build-dev dev "${sanitized_in_ci[@]/%/_tests}"; fi
  step clang-tidy check 21600 scripts/lint.py --only clang-tidy --jobs "$jobs" ${all:+--alone}
}

rest() {
  in_background checks_without_waits
  local excepted=("$jobs_module" "${long_modules[@]}") limit=10800
  if [ "$all" ]; then
    export MIRRORPID_LONG=1 MIRRORPID_CLIENT_TABLE="$PWD/$logs/clients.md"
    excepted=("$jobs_module")
    limit=21600
  fi
  # Three at a time, because a module waits for its brokers for most of its time.
  python_tests end-to-end $limit $program 3 "${excepted[@]/#/--except=}" tests/end_to_end
  python_tests proxy-tests 3600 $program "$jobs" --except=$interface_module tests/proxy
  python_tests script-tests 1800 $program "$jobs" "${first_scripts[@]/#/--except=}" tests/scripts tests/support
  until grep -q '^build-dev ' "$logs/steps" || ! kill -0 "$background" 2>/dev/null; do sleep 1; done
  if [ "$all" ]; then
    unit_tests unit-tests-sanitized dev
    python_tests proxy-tests-sanitized 3600 build/dev/mirrorpid "$jobs" tests/proxy
  else
    # The release build has run the exhaustive tests, which take minutes with sanitizers.
    local exhaustive='every truncation|crash, lag'
    unit_tests unit-tests-sanitized dev -R "^($(IFS='|' && echo "${sanitized_in_ci[*]}")):" -E "$exhaustive"
  fi
  finish_background
}

long_part() {
  python_tests installation 10800 $program 1 tests/installation
  step memory check 1800 build/release/tests/mapping/mapping_tests '[.memory]'
  step planted-bugs check 7200 tests/planted_bugs.py replicator build/release
  step standby-planted-bugs check 7200 tests/planted_bugs.py standby build/release
  step merge-planted-bugs check 7200 tests/planted_bugs.py merge build/release
  step switch-planted-bugs check 7200 tests/planted_bugs.py switch build/release
  step scale check 1800 build/release/tests/mirror/replication/simulation_tests '[.scale]'
  step compile-debian13 build 10800 scripts/compile_debian13.py
  build build-tsan tsan
  unit_tests unit-tests-tsan tsan
  python_tests proxy-tests-tsan 10800 build/tsan/mirrorpid "$jobs" tests/proxy
  step arm64-sysroot build 3600 scripts/arm64_sysroot.sh
  build build-arm64 arm64
  unit_tests unit-tests-arm64 arm64
  step demo-arm64 check 900 qemu-aarch64 -L build/arm64-sysroot build/arm64/mirrorpid demo
  build build-fuzz fuzz
  fuzz_seconds=${FUZZ_SECONDS:-120}
  for corpus in tests/fuzz/corpus/*/; do
    name=$(basename "$corpus")
    target=$(find build/fuzz -type f -name "${name}_fuzz")
    mkdir -p "build/fuzz-corpus/$name"  # what is found new goes here; the repository's seeds are read only
    step "fuzz-$name" check $((fuzz_seconds + 300)) "$target" -max_total_time="$fuzz_seconds" -timeout=10 \
      -rss_limit_mb=2048 -print_final_stats=1 -artifact_prefix="$logs/fuzz-$name-" \
      "build/fuzz-corpus/$name" "$corpus"
  done
}

case $size in
  default | quick)
    install_packages build test lint
    first_part
    left_out="sanitizers, clang-tidy and most tests on real Kafka (--rest), and the long tests (--all)"
    [ "$size" = default ] || left_out="Kafka (./test.sh), $left_out"
    ;;
  rest)
    install_packages build test lint ci
    step install-linters build 3600 scripts/install_linters.sh
    build build-release release
    rest
    left_out="the long tests, among them ${long_modules[*]##*/} (--all)"
    ;;
  all)
    install_packages build test lint ci package all
    first_part
    rest
    long_part
    left_out=
    ;;
esac

printf '[%4d s] done\n' $SECONDS
[ -z "$left_out" ] || echo "not in this run, for their time: $left_out"
exec python3 scripts/summary.py "$logs"
