# shellcheck shell=bash
# How test.sh runs its steps: one after another, side by side, or in the time that others leave idle.

logs=  # the folder of the current part
priority=()
patience=1  # multiplies the time limits
child=

# Runs a command as a step: step NAME KIND SECONDS_MAX COMMAND... (kinds: see scripts/summary.py). The limits only catch
# hangs, so they allow for a heavily loaded machine.
step() {
  local name=$1 kind=$2 limit=$(($3 * patience)) began=$SECONDS status
  shift 3
  printf '[%4d s] %s\n' $SECONDS "$name"
  # INT first: it lets Python tests end what they started.
  "${priority[@]}" timeout --signal=INT --kill-after=60 "$limit" "$@" </dev/null >"$logs/$name.log" 2>&1 &
  child=$!
  wait "$child"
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

interrupt() {
  local job
  for job in $(jobs -pr); do
    if [ "$job" = "$child" ]; then kill -INT "$job"; else kill -TERM "$job"; fi
  done 2>/dev/null
  wait
  exit 130
}
trap interrupt INT TERM HUP

# Runs a function's steps beside the following ones. The caller waits for the process in $!.
beside() {  # FUNCTION [ARGUMENT...]
  (
    trap interrupt TERM HUP
    "$@"
  ) &
}

at_lowest_priority() {  # FUNCTION [ARGUMENT...]
  # Where the kernel groups processes by session, `nice` counts only within one.
  local priority=(setsid bash -c '{ echo 19 >/proc/self/autogroup; } 2>/dev/null; exec nice -n 19 "$@"' idle)
  local patience=3
  "$@"
}

# For steps that only compute. Searches with a budget of time would get nothing done here.
in_background() {  # FUNCTION [ARGUMENT...]
  beside at_lowest_priority "$@"
}

# Calls a function with each item, for so many at a time. The items should take about equally long.
side_by_side() {  # COUNT FUNCTION ITEM...
  local count=$1 function=$2 items=("${@:3}") lane lanes=()
  for ((lane = 0; lane < count; lane++)); do
    beside run_lane
    lanes+=($!)
  done
  wait "${lanes[@]}"
}
run_lane() {
  local index
  for ((index = lane; index < ${#items[@]}; index += count)); do "$function" "${items[index]}"; done
}

# Returns once the command succeeds, or the process has ended.
wait_until() {  # PROCESS COMMAND...
  until "${@:2}" || ! kill -0 "$1" 2>/dev/null; do sleep 0.2; done
}
