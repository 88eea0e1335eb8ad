#!/usr/bin/env bash
# Which statements of the deterministic broker the simulator reaches: with 20 seeds of mixed, and
# with a campaign. OUT gets Go's profiles, and the blocks that were not reached.
# usage: tools/coverage.sh OUT SEEDS [COMMIT]
set -euo pipefail
cd "$(dirname "$0")/.."
out=$(mkdir -p "$1" && cd "$1" && pwd) seeds=$2 commit=${3:-}

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
if [ -n "$commit" ]; then
  mkdir "$work/source"
  git archive "$commit" | tar -x -C "$work/source"
  cd "$work/source"
fi

packages=$(go list ./broker/{core,meta,disk,stored,raftlog} ./broker/{partlog,internal}/... | grep -v 'test$' | paste -sd,)
go build -cover -coverpkg "soak/cmd/soak,$packages" -o "$work/soak" ./cmd/soak # main writes the counters

# measure NAME ARGS...
measure() {
  local name=$1
  mkdir "$work/$name"
  GOCOVERDIR=$work/$name "$work/soak" campaign "${@:2}" --quiet --out "$work/$name.runs" >"$out/$name.log" ||
    echo "warning: the campaign did not hold; see $out/$name.log" >&2
  go tool covdata textfmt -i "$work/$name" -pkg "$packages" -o "$out/$name.cover"
  echo "== $name: soak campaign ${*:2}"
  awk 'NR > 1 {
    package = $1; sub(/\/[^\/]*$/, "", package)
    all[package] += $2; all["total"] += $2
    if ($3) { hit[package] += $2; hit["total"] += $2 }
  } END { for (p in all) printf "%-32s %5d of %5d statements  %5.1f %%\n", p, hit[p], all[p], 100 * hit[p] / all[p] }' \
    "$out/$name.cover" | sort
  # Each block with its first line, as file:line: text.
  awk -F'[:., ]' 'NR > 1 && $NF == 0 {
    file = substr($1, 6) ".go"
    if (!(file in read)) { for (n = 1; (getline text <file) > 0; n++) line[file, n] = text; close(file); read[file] }
    text = line[file, $3]; sub(/^\t+/, "", text)
    print file ":" $3 ": " text
  }' "$out/$name.cover" >"$out/$name.unreached"
}

measure mixed mixed --seeds 20
measure campaign --seeds "$seeds"
echo "not reached: $out/{mixed,campaign}.unreached; in a browser: go tool cover -html $out/campaign.cover"
