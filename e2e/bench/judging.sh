#!/usr/bin/env bash
# Judges the folder of BenchmarkNight with this tree and with an older commit, and prints ratios.
# usage: e2e/bench/judging.sh [COMMIT]
#   LENGTH=28800  seconds of the run; at 500 records a second these are 14 million
#   TENFOLD=1     also judges ten times as many with this tree, which takes 3 GB of disk
set -euo pipefail
cd "$(dirname "$0")/../.."

old=${1:-acf2643} # 0.2.0
length=${LENGTH:-28800}
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
mkdir "$work/source"
git archive "$old" | tar -x -C "$work/source"

# build FOLDER NAME
build() {
  CGO_ENABLED=0 go test -C "$1" -trimpath -c -o "$work/$2.test" ./checkers
  CGO_ENABLED=0 go build -C "$1" -trimpath -o "$work/$2.soak" ./cmd/soak
}

# night NAME RATE prints seconds, MiB and records. It writes the folder if that is not there.
night() {
  "$work/$1.test" -test.run xxx -test.bench 'Night$' -test.benchtime 1x \
    -night.seconds "$length" -night.rate "$2" -night.dir "$work/$2" |
    awk '/^BenchmarkNight/ { print $3 / 1e9, $5, $7; found = 1 } END { exit !found }'
}

# check NAME prints the seconds of `soak check`. The run has no raft events, so it is inconclusive.
check() {
  local TIMEFORMAT=%R
  { time "$work/$1.soak" check "$work/500" >/dev/null 2>&1; } 2>&1 || [ $? = 3 ]
}

build "$work/source" old
build . new
night new 500 >/dev/null # the process that writes keeps memory
check new >/dev/null     # the first check also draws the report
before=$(night old 500)
now=$(night new 500)
check_before=$(check old)
check_now=$(check new)

printf '| what | %s | this tree | ratio |\n|---|---|---|---|\n' "$old"
echo "$before $now $check_before $check_now" | awk '{
  printf "| judging %.1f million records | %.1f s, %.0f MiB | %.1f s, %.0f MiB | %.1f times as fast |\n", $3 / 1e6, $1, $2, $4, $5, $1 / $4
  printf "| `soak check` of their folder | %.1f s | %.1f s | %.1f times as fast |\n", $7, $8, $7 / $8
}'
if [ -n "${TENFOLD:-}" ]; then
  night new 5000 >/dev/null
  tenfold=$(night new 5000)
  echo "$now $tenfold" | awk '{
    printf "| judging %.0f million records | | %.1f s, %.0f MiB | %.1f times as long |\n", $6 / 1e6, $4, $5, $4 / $1
  }'
fi
