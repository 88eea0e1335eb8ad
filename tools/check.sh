#!/usr/bin/env bash
# The checks of CI: all, or those that are named. It installs nothing outside this folder.
# usage: tools/check.sh [STEP...]
#
# Named steps run one after the other. The whole check follows the plan below, which is made for two
# cores. tools/steps.sh says what each step does.
set -uo pipefail
cd "$(dirname "$0")/.."

# These steps only compute, and no test of theirs has a short deadline. They run beside all others, on
# one thread at the lowest priority, and so use the time in which clusters wait.
background=(compile lint simulations promise vet)

plan() {
  lane idle "${background[@]}" &
  local filler=$!
  # Each of these fills both cores: two at once would only take twice as long each.
  lane normal test long containers examples race kafka clients kubernetes suites browser
  lane normal "${background[@]}" # those that have not begun yet
  wait "$filler"
}

minutes=86 # then every step is ended, and fails

work=$(mktemp -d)
export CHECK_WORK=$work
trap 'rm -rf "$work"' EXIT

# Each shell that starts jobs passes an interrupt on to them.
end_jobs_on_interrupt() {
  trap 'kill $(jobs -p) 2>/dev/null; wait; exit 130' INT TERM HUP
}
end_jobs_on_interrupt

# start PRIORITY STEP starts a step as a job. timeout signals the step's whole process group.
start() {
  local command=(tools/steps.sh "$2") left=$((minutes * 60 - SECONDS))
  ! command -v timeout >/dev/null || command=(timeout -k 20 $((left > 0 ? left : 1)) "${command[@]}")
  if [ "$1" = idle ]; then
    command=(env GOMAXPROCS=1 nice -n 19 "${command[@]}")
    # Linux shares processors among sessions and containers first, whatever the nice value of a process.
    [ ! -e /proc/self/autogroup ] ||
      command=(setsid sh -c 'echo 19 >/proc/self/autogroup; exec "$@"' sh "${command[@]}")
  fi
  (trap - INT QUIT && exec "${command[@]}") </dev/null & # a job would ignore these, and tests send them
}

# step PRIORITY STEP runs a step, and adds its row to the table.
step() {
  local began=$SECONDS outcome
  echo "== $2"
  start "$1" "$2"
  wait $!
  case $? in
  0) outcome=ok ;;
  124 | 137) outcome="FAILED: out of time" ;;
  *) outcome=FAILED ;;
  esac
  echo "== $2 took $((SECONDS - began)) s"
  printf '%-12s %-8s %6d %6d  %s\n' "$2" "$1" "$began" $((SECONDS - began)) "$outcome" >>"$work/table"
}

# lane PRIORITY STEP... runs those steps that no other lane has taken. It prints the output of each
# in one piece.
lane() {
  end_jobs_on_interrupt
  local name
  for name in "${@:2}"; do
    mkdir "$work/$name.taken" 2>/dev/null || continue
    echo "== $name begins"
    step "$1" "$name" >"$work/$name.log" 2>&1
    until mkdir "$work/printing" 2>/dev/null; do sleep 0.1; done
    cat "$work/$name.log"
    rmdir "$work/printing"
  done
}

# excerpts prints the last lines of each failed test, as a CI system may keep only the end of a log.
# It leaves out a test that has only failed subtests to show.
excerpts() {
  "$work/gotestsum" --format none --hide-summary skipped --raw-command -- cat "$work/all" 2>/dev/null |
    awk -v keep=15 '
      function flush() {
        if (title && n) print title
        if (title) for (i = n > keep ? n - keep : 0; i < n; i++) print lines[i % keep]
        title = ""; n = 0
      }
      /^=== FAIL: / { flush(); title = $0; next }
      /^(=== Errors|DONE )/ { flush() }
      NF && !/^ *--- FAIL: / { lines[n++ % keep] = $0 }' |
    cut -c -300 | head -n 100
}

summary() {
  local name failed
  failed=$(awk '/FAILED/ { print $1 }' "$work/table" | xargs)
  cat "$work"/events.* >"$work/all" 2>/dev/null
  for name in $failed; do
    [ ! -e "$work/$name.log" ] || { echo "== the end of $name" && tail -n 40 "$work/$name.log"; }
  done
  if [ -s "$work/all" ]; then
    echo "== the slowest tests"
    "$work/gotestsum" tool slowest --jsonfile "$work/all" --num 20
  fi
  echo "== the steps, in seconds"
  printf '%-12s %-8s %6s %6s  %s\n' step priority began took outcome
  sort -k 3n "$work/table"
  echo "all steps took $SECONDS s${CHECK_AFTER:+, after $CHECK_AFTER}"
  if [ -s "$work/all" ]; then
    excerpts
    sed -n 's/.*"Action":"fail","Package":"\([^"]*\)","Test":"\([^"]*\)".*/FAIL \1 \2/p' "$work/all"
    count() { grep -c "\"Action\":\"$1\".*\"Test\":" "$work/all"; }
    echo "$(count pass) passed, $(count fail) failed, $(count skip) skipped"
  fi
  [ -z "$failed" ] || { echo "error: failed: $failed" >&2; return 1; }
}

steps=" $(tools/steps.sh | xargs) "
for name; do
  [[ $steps == *" $name "* ]] || { echo "error: no step $name; steps:$steps" >&2; exit 2; }
done
go build -C tools -o "$work/" gotest.tools/gotestsum || exit
if [ $# -gt 0 ]; then
  for name; do step normal "$name"; done
else
  plan
  for name in $steps; do
    [[ $name =~ ^(apps|build|platforms|weekly)$ ]] || grep -q "^$name " "$work/table" ||
      printf '%-12s %-8s %6s %6s  %s\n' "$name" - - - "FAILED: it did not run" >>"$work/table"
  done
fi
summary
