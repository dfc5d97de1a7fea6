# shellcheck shell=bash
# What each part of test.sh runs. The part NAME is the function part_NAME. If there is a function prepare_NAME, it comes
# first. It must only compute, and not build the preset `release`, because it can run beside the tests on real Kafka.

# shellcheck source=scripts/testing/steps.sh
source scripts/testing/steps.sh

jobs=$(scripts/jobs.sh)
export CMAKE_BUILD_PARALLEL_LEVEL=$jobs CTEST_PARALLEL_LEVEL=$jobs
program=build/release/mirrorpid
declare -A built  # the presets whose default targets this run has built

# Configures a preset and builds its targets as far as they go.
build() {  # NAME PRESET [TARGET...]
  [ -z "${built[$2]:-}" ] || return 0  # another lane may be using that folder by now
  [ $# != 2 ] || built[$2]=1
  # shellcheck disable=SC2016
  step "$1" build 10800 bash -c 'cmake --preset "$0" && cmake --build --preset "$0" -- -k 0 "$@"' "${@:2}"
}
unit_tests() {  # NAME PRESET [CTEST_OPTION...]
  step "$1" tests 3600 ctest --preset "$2" --no-tests=error --output-junit "$PWD/$logs/$1.xml" "${@:3}"
}
python_tests() {  # NAME SECONDS_MAX PROGRAM MODULES_AT_A_TIME FOLDER_OR_MODULE...
  local durations=${XDG_CACHE_HOME:-$HOME/.cache}/mirrorpid/durations/$1.json
  step "$1" tests "$2" env MIRRORPID="$PWD/$3" \
    python3 scripts/run_python_tests.py --results "$logs/$1.xml" --durations "$durations" --jobs "$4" "${@:5}"
}
simulation() {  # FOLDER/NAME [FIRST_SEED (COUNT | SECONDSs)]
  local name=${1#*/}-simulation extent=${3:-0}
  step "$name" check $((${extent%s} + 3600)) "build/release/tests/proxy/jobs/$1_simulation" "${@:2}"
  grep '^seeds ' "$logs/$name.log"
}

# Fills the array `listed`. It is a step, so that a run whose modules cannot be listed fails.
list_modules() {  # NAME GROUP... (see modules.py)
  step "$1" build 600 python3 -m scripts.testing.modules "${@:2}" || return
  mapfile -t listed < <(grep '\.py$' "$logs/$1.log")  # without Python's warnings
}

# ./demo.sh builds a part of the program in the same folder and with the same flags.
build_program() {
  build build-program release mirrorpid kafka_client librdkafka_job
}

# ---- CI

first_scripts=(tests/scripts/test_{documents,findings,folders,hardening,journeys,reference}.py)
interface_module=tests/proxy/test_released.py
slow_unit_tests=$PWD/tests/slow_unit_tests.txt
# The proxy and what it reads from clients. The jobs take too long to build, so the part `sanitizers` has them.
sanitized_in_ci=(codec mapping config base state relay)
sanitized_in_ci_pattern="^($(IFS='|' && echo "${sanitized_in_ci[*]}")):"
# These take minutes with sanitizers, so CI runs them only in the release build.
exhaustive='(every truncation|crash, lag|with ids that is cut short)'

# All but steps_tests, which compiles the filters a second time.
build_quick_tests() {
  local targets
  mapfile -t targets < <(ninja -C build/release -t targets all | grep -v '^cmake_\|^steps_' |
    sed -n 's/^\([a-z0-9_]*_\(tests\|simulation\)\): phony$/\1/p')
  build build-tests release "${targets[@]}"
}

# The tests are compiled while the Python tests wait for brokers and timeouts.
first_half_of_ci() {  # [MODULE_ON_KAFKA]
  build_program
  in_background build_quick_tests
  local building=$! checker
  step format check 1800 scripts/check_format.sh
  for checker in ruff mypy shellcheck; do
    step "$checker" check 1800 scripts/lint.py --only "$checker"
  done
  step demo check 900 $program demo
  python_tests interface-tests 1800 $program "$jobs" $interface_module "${first_scripts[@]}"
  [ $# = 0 ] || python_tests jobs-on-kafka 3600 $program 1 "$1"
  wait $building
  beside first_seeds
  local simulating=$!
  unit_tests unit-tests release --exclude-from-file "$slow_unit_tests" -E '^steps[:_]'  # or steps_tests_NOT_BUILT
  wait $simulating
}
first_seeds() {  # CI's other seeds are in the part `rest`
  simulation merge/merge 1 15
  simulation mirror/standby 1 15
  simulation switching/switch 1 2
}
part_quick() { first_half_of_ci; }
part_default() { first_half_of_ci tests/end_to_end/test_jobs.py; }

build_and_tidy() {
  build build-dev dev "${sanitized_in_ci[@]/%/_tests}"
  step clang-tidy check 21600 scripts/lint.py --only clang-tidy --jobs "$jobs"
}

# What only computes uses the time in which the Python tests wait.
part_rest() {
  build build-release release
  in_background build_and_tidy
  local building=$!
  in_background side_by_side 3 simulation mirror/standby merge/merge switching/switch
  local simulating=$!
  # Three at a time, because a module waits for its brokers or its peers for most of its time.
  list_modules list-modules rest && python_tests end-to-end 10800 $program 3 "${listed[@]}"
  python_tests proxy-tests 3600 $program 3 --except=$interface_module tests/proxy
  python_tests script-tests 1800 $program "$jobs" "${first_scripts[@]/#/--except=}" tests/scripts tests/support
  unit_tests unit-tests-slow release --tests-from-file "$slow_unit_tests"
  unit_tests unit-tests-steps release -R '^steps:'
  wait_until $building grep -q '^build-dev ' "$logs/steps"
  unit_tests unit-tests-sanitized dev -R "$sanitized_in_ci_pattern" -E "$exhaustive"
  wait $building $simulating
}

part_snapshots() {
  build build-program release mirrorpid kafka_client || return  # an older program would write its own output
  MIRRORPID_UPDATE_SNAPSHOTS=1 python_tests snapshots 3600 $program 3 tests/end_to_end/snapshots
}

# ---- The long tests. They read the variables that test.sh describes, and `seed`.

search() {  # FOLDER/NAME | memory
  if [ "$1" = memory ]; then
    step memory check 1800 build/release/tests/mapping/mapping_tests '[.memory]'
    step scale check 1800 build/release/tests/proxy/jobs/mirror/replication/simulation_tests '[.scale]'
  else
    simulation "$1" "$FIRST_SEED" "${SIMULATION_SECONDS}s"
  fi
}
part_simulations() {
  build build-release release
  side_by_side "$jobs" search mirror/standby merge/merge switching/switch memory
}

# The release is built before, in run_parts.
prepare_planted-bugs() {
  local name
  for name in replicator standby merge switch; do
    step "$name-planted-bugs" check 7200 tests/planted_bugs.py "$name" build/release
  done
}
part_planted-bugs() { :; }

# These tests have a simulated clock, so a busy machine cannot fail them.
on_simulated_time='^(jobs|merge|standby|simulation|switching):'
prepare_sanitizers() {
  build build-dev dev
  unit_tests job-tests-sanitized dev -R "$on_simulated_time"
  unit_tests exhaustive-tests-sanitized dev -R "$sanitized_in_ci_pattern.*$exhaustive"
}
part_sanitizers() {
  unit_tests other-tests-sanitized dev -E "$on_simulated_time|$sanitized_in_ci_pattern"
  python_tests proxy-tests-sanitized 3600 build/dev/mirrorpid 3 tests/proxy
}

prepare_threads() { build build-tsan tsan; }
part_threads() {
  unit_tests unit-tests-tsan tsan
  python_tests proxy-tests-tsan 10800 build/tsan/mirrorpid "$jobs" tests/proxy
  build_program
  local -x KAFKA_CLIENT=$PWD/build/release/tests/end_to_end/kafka_client  # only the program is under test
  python_tests hub-tsan 3600 build/tsan/mirrorpid 1 tests/end_to_end/merge/test_merge_hub.py
}

long_tests() {  # MODULE...
  build build-clients release mirrorpid kafka_client librdkafka_job contract_tests
  [[ $* != *_upgrade.py* ]] || step build-last-release build 21600 python3 -m tests.end_to_end.released
  list_modules list-alone alone || return
  local -x MIRRORPID_LONG=1 MIRRORPID_SEED=${seed:?} MIRRORPID_CLIENT_TABLE=$PWD/$logs/clients.md
  local module together=() alone=()
  for module; do
    if [[ " ${listed[*]} " == *" $module "* ]]; then alone+=("$module"); else together+=("$module"); fi
  done
  [ ${#together[@]} = 0 ] || python_tests long 21600 $program 3 "${together[@]}"
  [ ${#alone[@]} = 0 ] || python_tests long-alone 21600 $program 1 "${alone[@]}"
}

prepare_installation() { build build-package package; }
part_installation() {
  build_program
  python_tests installation 10800 $program 1 tests/installation
}

# One module at a time, because each has an emulated guest.
prepare_deployment() { build build-package package; }
part_deployment() {
  build_program
  python_tests deployment 7200 $program 1 tests/deployment
}

# Paths that end in a zero byte, with those of deleted, uncommitted and new files.
changed_files() {  # COMMIT
  git diff -z --name-only --no-renames "$1" -- && git ls-files -z --others --exclude-standard
}

# Checks every file if the counts are full, if the rules have changed, or if the history lacks the commit.
tidy_each_file() {
  local files=() file commit=${since:-$(sed -n 's/^_COMMIT = "\(.*\)"$/\1/p' tests/end_to_end/released.py)}
  if [ -z "${MIRRORPID_FULL:-}" ] && git diff --quiet "$commit" -- '*.clang-tidy' 2>/dev/null; then
    while IFS= read -rd '' file; do
      [[ $file == *.[ch]pp && -f $file ]] && files+=("$file")
    done < <(changed_files "$commit")
    echo "C++ files that have changed since ${commit:0:8}: ${#files[@]}"
    [ ${#files[@]} != 0 ] || return 0
  fi
  [ -n "${built[dev]:-}" ] || step configure build 3600 cmake --preset dev
  step clang-tidy check 21600 scripts/lint.py --only clang-tidy --jobs "$jobs" --alone "${files[@]}"
}
prepare_compilers() {
  tidy_each_file
  step arm64-sysroot build 3600 scripts/arm64_sysroot.sh
  build build-arm64 arm64
}
part_compilers() {
  unit_tests unit-tests-arm64 arm64
  step demo-arm64 check 900 qemu-aarch64 -cpu max,pauth-impdef=on -L build/arm64-sysroot build/arm64/mirrorpid demo
}

fuzz() {  # CORPUS
  local name=${1##*/}
  mkdir -p "build/fuzz-corpus/$name"  # what is found new goes here; the repository's seeds are read only
  step "fuzz-$name" check $((FUZZ_SECONDS + 300)) "build/fuzz/tests/fuzz/${name}_fuzz" -seed="${seed:?}" \
    -max_total_time="$FUZZ_SECONDS" -timeout=10 -rss_limit_mb=2048 -print_final_stats=1 \
    -artifact_prefix="$logs/fuzz-$name-" "build/fuzz-corpus/$name" "$1"
}
prepare_fuzz() { build build-fuzz fuzz; }
part_fuzz() { side_by_side "$jobs" fuzz tests/fuzz/corpus/*; }
