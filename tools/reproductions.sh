#!/usr/bin/env bash
# The figures of soak shrink and soak reproduce on real clusters: make reproductions.
# usage: reproductions.sh OUT PART...   A PART is a bug's name, late, bisect, unsafe or release.
# A failed run that OUT has already is used again.
set -euo pipefail
soak=${SOAK:-$PWD/bin/soak}
mkdir -p "$1" && cd "$1" && shift

# exits CODE ARGS... runs soak, and fails unless it ends with that code.
exits() {
  local code=0
  "$soak" "${@:2}" || code=$?
  [ "$code" = "$1" ] || { echo "error: soak ${*:2} ended with $code, not $1" >&2; exit 1; }
}

# red NAME ARGS... makes the run that fails.
red() { grep -qs '^  "outcome": "violated"' "$1/latest/verdict.json" || exits 1 run "${@:2}" --out "$1" --quiet; }

shrunk() {
  local began=$SECONDS
  exits 0 shrink latest --out "$@"
  echo "shrinking $1 took $((SECONDS - began)) s"
}

# black_box NAME BUG [SCENARIO]: the result must hold without the bug.
black_box() {
  red "$1" "${@:3}" --profile black-box --bug "$2"
  shrunk "$1"
  exits 0 run "$1/latest/shrunk.yaml" --profile black-box --out "$1/fixed" --quiet
}

# A quarter of an hour of nightly's load, in which only the last fault meets the bug.
part_late() {
  "$soak" scenarios nightly | sed '/^mix:/,$d; s/^name: .*/name: late/; s/^intervals: .*/intervals: 50/; s/8h$/15m/; s/rate: 500/rate: 100/' >late.yaml
  cat >>late.yaml <<'END'
mix: {period: 4 intervals, kinds: [kill, stop, connection-reset]}
faults: [{kind: partition, target: partition-leader, at: 13m20s, for: 20s}]
END
  black_box late isr-shrink-before-commit late.yaml
}

# Commit 2 has another bug, commit 4 fixes that, and commit 5 loses records.
six_commits() {
  git init -q .
  "$soak" profiles black-box | sed 's/^name: .*/name: mine/; s/^software: .*/software: mine/' >mine.yaml
  cat >Makefile <<END
all:
	printf '#!/bin/sh\nexec "$soak" "\$\$@" --bug=%s\n' "\$\$(cat bug)" >server && chmod +x server
END
  local n=0 bug
  for bug in "" stale-epoch-served stale-epoch-served "" isr-shrink-before-commit isr-shrink-before-commit; do
    echo "$bug" >bug
    git add . && git -c user.name=soak -c user.email=soak@example.org commit -q --allow-empty -m "commit $((n += 1))"
  done
}

part_bisect() {
  [ -d ci ] || (mkdir ci && cd ci && six_commits)
  rm -rf laptop && git clone -q ci laptop
  (cd ci && make -s && red results --profile ./mine.yaml --set soak="$PWD/server" && exits 0 export latest --to ../laptop/run.tar.zst)
  cd laptop && make -s
  export XDG_STATE_HOME=$PWD/state
  exits 2 shrink run.tar.zst </dev/null # it asks
  shrunk results --yes
  git bisect start HEAD HEAD~5
  git bisect run sh -c "make -s || exit 125; '$soak' reproduce --bisect results/latest"
  git log -1 --format=%s refs/bisect/bad | grep -x 'commit 5'
}

part_unsafe() {
  printf 'min.insync.replicas=1\nunclean.leader.election.enable=true\n' >unsafe.properties
  red unsafe takeover --release 4.3.1 --driver process --config unsafe.properties
  shrunk unsafe
}

# KAFKA-20634, from its archive alone: no cache, no state and no Docker.
part_release() {
  red release lost-commits --release 4.3.0 --driver process
  rm -rf elsewhere && mkdir elsewhere
  exits 0 export release/latest --to elsewhere/run.tar.zst
  cd elsewhere
  export XDG_STATE_HOME=$PWD/state XDG_CACHE_HOME=$PWD/cache DOCKER_HOST=unix://$PWD/none
  exits 1 reproduce run.tar.zst --release 4.3.0 --times 2
  exits 0 reproduce run.tar.zst --release 4.3.1
}

for part; do
  echo "== $part"
  if declare -F "part_$part" >/dev/null; then ("part_$part"); else black_box "$part" "$part"; fi
done
