#!/bin/bash
# The tests, with all that they need installed and built:
#   ./test.sh          one build, the quick linters, unit tests, a few seeds, and each job once on real Kafka
#   ./test.sh --quick  the same without Kafka
#   ./test.sh --rest   what CI runs after that: clang-tidy, the slow unit tests, the simulations' other seeds, more
#                      tests on real Kafka, the proxy between scripted peers, and its unit tests under sanitizers
#   ./test.sh --changed [COMMIT] [--list]
#                      the long tests that cover the changes since COMMIT, by default since the branch left main.
#                      --list only shows them
#   ./test.sh --all [PART...]
#                      the long tests, which are all parts but CI's `default` and `rest`, or only the named parts
#   ./test.sh --module FILE...
#                      the long form of these modules of tests/end_to_end
#   ./test.sh --update-snapshots
#                      rewrites the expected output in tests/end_to_end/snapshots
# The long tests take their seed from the commit's hash, or from MIRRORPID_SEED. MIRRORPID_FULL=1 gives them the counts
# and times of the nightly run. tests/README.md has the other variables.
# Each step's output is in build/test-logs/PART/STEP.log. A step that fails does not stop the next ones. The last lines
# name the skipped and the failed tests, and then: N passed, N failed, N skipped. The status is 1 if anything failed.
set -uo pipefail
cd "$(dirname "$0")" || exit 1
export PYTHONDONTWRITEBYTECODE=1
export AWS_EC2_METADATA_DISABLED=true  # tests of the instance metadata name a mock of their own
# shellcheck source=scripts/testing/parts.sh
source scripts/testing/parts.sh

long_parts=(simulations planted-bugs sanitizers threads
  kafka-{upgrades,guides,proxy,admission,merge,mirror-faults,cutover,mirror,switch-kills,switch-clients,switch}
  installation deployment compilers fuzz)
all_parts=(default rest "${long_parts[@]}")
parts=()
modules=()  # of the part `module`
since=      # the commit of --changed

print_help() {
  sed -n '2,/^set/{/^set/d; s/^# \{0,1\}//p}' test.sh
  echo "The parts: ${all_parts[*]}" | fold -s -w 118
}
usage() {  # ERROR
  print_help
  echo "test.sh: $1"
  exit 2
} >&2
is_among() { [[ $1 != *" "* && " ${*:2} " == *" $1 "* ]]; }  # WORD WORD...

# ---- What to run

choose_parts() {  # PART...
  local part
  for part; do is_among "$part" "${all_parts[@]}" || usage "there is no part '$part'"; done
  for part in "${all_parts[@]}"; do is_among "$part" "$@" && parts+=("$part"); done
}

choose_modules() {  # FILE...
  local module
  [ $# != 0 ] || usage "--module needs a file, such as tests/end_to_end/test_jobs.py"
  for module in "${@#./}"; do
    [ -f "$module" ] || usage "there is no file '$module'. Give a path such as tests/end_to_end/test_jobs.py"
    [[ $module == tests/end_to_end/*test_*.py ]] ||
      usage "'$module' is not a test module of the form tests/end_to_end/*test_*.py. For others, see tests/README.md"
    is_among "$module" "${modules[@]}" || modules+=("$module")
  done
  parts+=(module)
}

choose_for_changes() {  # [COMMIT] [--list]
  local word commits=() only_lists='' choice
  for word; do
    case $word in
      --list) only_lists=1 ;;
      -*) usage "--changed has no option '$word'" ;;
      *) commits+=("$word") ;;
    esac
  done
  [ ${#commits[@]} -le 1 ] || usage "--changed takes one commit, not '${commits[*]}'"
  git rev-parse --verify --quiet HEAD >/dev/null 2>&1 || usage "--changed needs git, and a clone with its history"
  if [ ${#commits[@]} = 0 ]; then
    since=$({ git merge-base HEAD origin/main || git merge-base HEAD main || git rev-parse HEAD; } 2>/dev/null)
  else
    since=$(git rev-parse --verify --quiet "${commits[0]}^{commit}" 2>/dev/null) ||
      usage "this clone has no commit '${commits[0]}'. Give a hash, a branch or a tag"
  fi
  git --no-pager log -1 --format='Since %h (%s):' "$since"
  choice=$(changed_files "$since" | python3 -m scripts.testing.changes) || exit 1
  echo "$choice"
  local chosen_parts chosen_modules
  mapfile -t chosen_parts < <(sed -n 's|^  \([^/]*\)$|\1|p' <<<"$choice")
  mapfile -t chosen_modules < <(sed -n 's|^  \(.*/.*\)$|\1|p' <<<"$choice")
  choose_parts "${chosen_parts[@]}"
  [ ${#chosen_modules[@]} = 0 ] || choose_modules "${chosen_modules[@]}"
  [[ -z $only_lists && ${#parts[@]} != 0 ]] || exit 0
}

case $#,${1:-} in
  0,) parts=(default) ;;
  1,--quick | 1,--rest) parts=("${1#--}") ;;
  1,--update-snapshots) parts=(snapshots) ;;
  1,--all) parts=("${long_parts[@]}") ;;
  *,--all) choose_parts "${@:2}" ;;
  *,--module) choose_modules "${@:2}" ;;
  *,--changed) choose_for_changes "${@:2}" ;;
  1,-h | 1,--help) print_help && exit ;;
  *) usage "unknown arguments '$*'. Parts follow --all" ;;
esac

# ---- Seeds and times

require_number() {  # VARIABLE DIGITS_MAX
  [[ -z ${!1:-} || ${!1} =~ ^[1-9][0-9]{0,$(($2 - 1))}$ ]] ||
    usage "$1 must be a positive whole number of up to $2 digits, not '${!1}'"
}
require_number MIRRORPID_SEED 7  # the test clients multiply it in 32 bits
for name in FIRST_SEED SIMULATION_SECONDS FUZZ_SECONDS; do require_number $name 18; done
[[ ${MIRRORPID_FULL:-1} == 1 ]] || usage "MIRRORPID_FULL must be 1 or empty, not '$MIRRORPID_FULL'"

if [ -n "${MIRRORPID_SEED:-}" ]; then
  seed=$MIRRORPID_SEED seed_origin=MIRRORPID_SEED
elif hash=$(git rev-parse --verify --quiet HEAD 2>/dev/null); then
  seed=$((16#${hash:0:5} + 1)) seed_origin="commit ${hash:0:8}"
else
  seed=$((EPOCHSECONDS % 1000000 + 1)) seed_origin="the time, because there is no commit"
fi
repetition="MIRRORPID_SEED=$seed"
for name in MIRRORPID_FULL FIRST_SEED SIMULATION_SECONDS FUZZ_SECONDS; do
  [ -z "${!name:-}" ] || repetition+=" $name=${!name}"
done
if [ -n "$since" ]; then repetition+=" ./test.sh --changed ${since:0:12}"; else repetition+=" ./test.sh $*"; fi
print_seed() {
  [[ " ${parts[*]}" =~ \ (simulations|kafka-|module|fuzz) ]] || return 0
  echo "The seed is $seed, from $seed_origin. To repeat this run: $repetition"
}

# A simulation counts up from its first seed, so neighbouring seeds must start far apart.
: "${FIRST_SEED:=$((seed * 1000000))}"
if [ -n "${MIRRORPID_FULL:-}" ]; then
  : "${SIMULATION_SECONDS:=1200}" "${FUZZ_SECONDS:=120}"
else
  : "${SIMULATION_SECONDS:=120}" "${FUZZ_SECONDS:=30}"
fi

# ---- The run

# For all parts at once and not as a step, because sudo may ask for a password on the terminal.
install_packages() {
  local packages=(build test lint)
  [[ " ${parts[*]}" =~ \ (rest|sanitizers|threads|fuzz|kafka-|module|installation|compilers) ]] && packages+=(ci)
  [[ " ${parts[*]}" =~ \ (kafka-|module|installation|compilers) ]] && packages+=(package all)
  [[ " ${parts[*]}" =~ \ deployment ]] && packages+=(package deployment)
  printf '[%4d s] packages\n' $SECONDS
  scripts/install.sh "${packages[@]}" && scripts/install_python_packages.sh
}

run_part() {  # PART [COMMAND...]
  local logs=build/test-logs/$1 began=$SECONDS
  if [ $# = 1 ]; then "part_$1"; else "${@:2}"; fi
  printf '[%4d s] part %s took %d s\n' $SECONDS "$1" $((SECONDS - began))
}
prepare_parts() {  # PART...
  local part logs
  for part; do
    logs=build/test-logs/$part
    [ "$(type -t "prepare_$part")" != function ] || "prepare_$part"
    : >"$logs/prepared"
  done
}
run_on_kafka() {
  if [ ${#modules[@]} != 0 ]; then
    long_tests "${modules[@]}"
  else
    list_modules list-modules "${on_kafka[@]}" && long_tests "${listed[@]}"
  fi
}

in_ci=() on_kafka=() others=()
for part in "${parts[@]}"; do
  case $part in
    default | quick | rest | snapshots) in_ci+=("$part") ;;
    kafka-* | module) on_kafka+=("$part") ;;
    *) others+=("$part") ;;
  esac
done
# Several parts on real Kafka share one queue of modules and one folder, so that none waits for another's last module.
kafka_logs=("${on_kafka[@]}")
[ ${#on_kafka[@]} -le 1 ] || kafka_logs=(kafka)
folders=("${in_ci[@]}" "${kafka_logs[@]}" "${others[@]}")
folders=("${folders[@]/#/build/test-logs/}")

# The tests on real Kafka wait for most of their time, which the other parts use to prepare.
run_parts() {
  local part preparing
  for part in "${in_ci[@]}"; do run_part "$part"; done
  if is_among planted-bugs "${others[@]}"; then logs=build/test-logs/planted-bugs build build-release release; fi
  if [ ${#on_kafka[@]} = 0 ]; then
    prepare_parts "${others[@]}"
  else
    # First, because the presets share librdkafka's build, and the lowest priority must not hold that up.
    logs=build/test-logs/${kafka_logs[0]} build_program
    in_background prepare_parts "${others[@]}"
    preparing=$!
    run_part "${kafka_logs[0]}" run_on_kafka
  fi
  for part in "${others[@]}"; do
    [ -z "${preparing:-}" ] || wait_until "$preparing" test -e "build/test-logs/$part/prepared"
    run_part "$part"
  done
  wait
}

print_seed
if ! install_packages; then
  echo "0 passed, 1 failed, 0 skipped"
  exit 1
fi
export PATH=$PWD/build/venv/bin:$PATH
for folder in "${folders[@]}"; do
  rm -rf "$folder" && mkdir -p "$folder" && : >"$folder/steps" || exit 1
done
run_parts

left_out=()
for part in "${all_parts[@]}"; do is_among "$part" "${parts[@]}" || left_out+=("$part"); done
[ ${#left_out[@]} = 0 ] || echo "not in this run (./test.sh --all PART): ${left_out[*]}"
print_seed
exec python3 scripts/summary.py "${folders[@]}"
