#!/usr/bin/env bash
# The checks of CI, one after the other: all, or those that are named. It installs nothing.
# usage: tools/check.sh [STEP...]
set -uo pipefail
cd "$(dirname "$0")/.."

steps=(lint vet apidiff test long containers race browser clients suites kafka kubernetes)
modules=(. e2e/bench e2e/browser e2e/clients e2e/kafka e2e/kubernetes e2e/suites tools)

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
go build -C tools -o "$work/" honnef.co/go/tools/cmd/staticcheck gotest.tools/gotestsum || exit

# tests MODULE ARGS...: go test, with what failed or was skipped at the end. -count=1, because many
# tests build soak in a subprocess, of which Go's cache knows nothing.
tests() {
  (cd "$1" && "$work/gotestsum" --format standard-quiet --jsonfile "$(mktemp "$work/events.XXXXXX")" \
    --raw-command -- go test -json -count=1 "${@:2}")
}

each_module() {
  local module code=0
  for module in "${modules[@]}"; do (cd "$module" && "$@") || code=1; done
  return "$code"
}

step_lint() {
  ! gofmt -l . | grep . || { echo "error: not formatted; run gofmt -w ." >&2; return 1; }
  each_module "$work/staticcheck" ./...
}

step_vet() { each_module go vet ./... && GOOS=linux GOARCH=arm64 go vet ./... && GOOS=darwin GOARCH=arm64 go vet ./...; }
step_apidiff() { tests tools ./... && tools/apidiff.sh; }
step_test() { tests . -skip '^TestLong' ./...; } # they would only fill the list of skips
step_long() { # see internal/longtest; naming the packages spares linking the others' tests
  local packages
  mapfile -t packages < <(go list -f '{{$dir := .Dir}}{{range .TestGoFiles}}{{$dir}}/{{.}}
{{end}}{{range .XTestGoFiles}}{{$dir}}/{{.}}
{{end}}' ./... | xargs -d '\n' grep -l '^func TestLong' | sed 's|/[^/]*$||' | sort -u)
  tests . -p 1 -timeout 30m -run '^TestLong' "${packages[@]}" # -p 1: simulations would starve the clusters
}
step_containers() { tests . -timeout 30m ./e2e -run OnEachDriver -drivers docker; }
step_browser() { tests e2e/browser ./...; }
step_clients() { tests e2e/clients ./...; }
step_suites() { tests e2e/suites -timeout 20m ./...; }
step_kafka() { tests e2e/kafka -p 1 -timeout 60m ./...; } # -p 1: both of its packages start JVMs
step_kubernetes() { tests e2e/kubernetes -timeout 20m ./...; }

step_race() {
  tests . -race ./broker ./broker/disk ./chaos ./chaos/{attached,commands,faults,guard,inspect,kraft,outside,runner,undo} \
    ./chaos/{docker,process}/... ./cmd/soak/internal/{metrics,watch} ./history ./internal/{faultshim,kubectl,tap} ./chaos/{kubernetes,requests} \
    ./workloads/... ./run/... &&
    tests . ./e2e -run ACleanRunHolds -race-binary
}

[ $# -gt 0 ] || set -- "${steps[@]}"
failed=()
for step; do
  declare -F "step_$step" >/dev/null || { echo "error: no step $step; steps: ${steps[*]}" >&2; exit 2; }
  echo "== $step"
  began=$SECONDS
  "step_$step" || failed+=("$step")
  echo "== $step took $((SECONDS - began)) s"
done

if cat "$work"/events.* >"$work/all" 2>/dev/null; then
  echo "== the slowest tests"
  "$work/gotestsum" tool slowest --jsonfile "$work/all" --num 20
  count() { grep -c "\"Action\":\"$1\".*\"Test\":" "$work/all"; }
  echo "$(count pass) passed, $(count fail) failed, $(count skip) skipped"
fi
[ ${#failed[@]} = 0 ] || { echo "error: failed: ${failed[*]}" >&2; exit 1; }
