#!/usr/bin/env bash
# Hunts with a baseline on the reference broker. Both builds have the same three bugs, which must
# never give exit 1. A further bug must, whether the probe, the search or a run under faults finds it.
# usage: tools/baselines.sh SOAK OUT
set -uo pipefail
soak=$1 out=$2 failed=0
old=sequence-gap-accepted,end-keeps-epoch,acks-before-replication

# hunt NAME TIME WANTED [BUG [FLAG...]] runs one hunt, whose exit code must be a wanted one. Soak
# refuses a baseline that is the very same build, so the hunted one lists its bugs in another order.
hunt() {
  local bugs=acks-before-replication,end-keeps-epoch,sequence-gap-accepted${4:+,$4}
  "$soak" hunt --driver process --set "bug=$bugs" --baseline "bug=$old" --time "$2" --out "$out/$1" "${@:5}" >"$out/$1.log" 2>&1
  local code=$?
  echo "$1: exit $code: $(grep -E '^(HOLDS|VIOLATED|INCONCLUSIVE|HARNESS|NO VIOLATION|error)' "$out/$1.log")"
  [[ $3 == *$code* ]] || failed=1
}

mkdir "$out" || exit 2
hunt probe 2m 1 commit-metadata-dropped
hunt search 3m 1 delete-records-inclusive
hunt faults 30m 1 stale-commit-loaded
for number in 1 2 3 4; do
  hunt "same-$number" 4m "0 3" "" --shard "$number/4" # each shard has other seeds
done
exit "$failed"
