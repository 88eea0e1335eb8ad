#!/usr/bin/env bash
# What each step of tools/check.sh does. That script runs it, with a folder in CHECK_WORK.
# Without a step, it lists them.
set -uo pipefail
cd "$(dirname "$0")/.."
work=${CHECK_WORK:-}
export SOAK_BEAR_OVERLOAD=1 # the steps fill both cores on purpose

long='^TestLong[A-Z]' # see internal/testkit/longtest

# The packages whose long tests only compute. Those of all others may start clusters.
simulating='^soak/(campaign|run/launch|(checkers|chaos/sim|internal/released)(/.*)?)$'

# The packages for the race detector. Most are named without their parents, so that they can move.
concurrent='^soak/(broker|broker/disk|chaos|history|servers)$|/(attached|commands|concurrent|docker|faults|faultshim|owner|inspect|kraft'
concurrent+='|exchange|jobs|kafkarelease|kubectl|kubernetes|lent|metrics|olddata|outside|process|protocol|requests|roster|run|runner|series|clusters|tap|undo|usage|watch|workloads)(/|$)'

# The step weekly has what takes minutes, and adds little to the other steps. It is no part of the
# whole check. These packages mostly plan or compare, and the step test runs them without the detector.
seldom_racing='^soak/(history|run/launch|protocol/(search|probe|extremes|internal/.*))$'
weekly='^(TestAUserWithTheLeastPermissions|TestAnUpgradeOfKafkaInContainersAndBack|TestImagesAndSettingsOfOtherVendors'
weekly+='|TestAStreamsWordCountIsExactAfterThreeKills|TestAnIdleProducerGoesOnAfterRetention'
weekly+='|TestAServersOwnImageHoldsAndReturnsItsLoss|TestClientsSeeWhatKafkaShows|TestLongMostDrawnSeedsCanBeJudged'
weekly+='|TestLongGroupCheckersJudgeANightInLittleMemory|TestLongANightOfTransactionsNeedsLittleMemory)$'
need_clang='^TestLong(ACServersShardsAddUp|ARunCountsTheCodeOfAServerInC)$'

# go_test MODULE ARGS...: go test, with what failed or was skipped at the end. Vet is a step of its own.
go_test() {
  (cd "$1" && thrifty "$work/gotestsum" --format standard-quiet --jsonfile "$(mktemp "$work/events.XXXXXX")" \
    --raw-command -- go test -json -vet=off -exec 'env -u GOGC' "${@:2}")
}

# tests MODULE ARGS... runs the tests even if Go's cache has their results.
tests() { go_test "$1" -count=1 "${@:2}"; }

# cached_tests PACKAGES ARGS... skips the packages that no change has reached. Those that start
# programs always run, since Go's cache does not know what another process reads.
cached_tests() {
  local package dir pure=() starting=() code=0
  while read -r package dir; do
    if grep -qsE '"os/exec"|/testscript"|"soak/soaktest"' "$dir"/*.go; then starting+=("$package"); else pure+=("$package"); fi
  done < <(go list -f '{{.ImportPath}} {{.Dir}}' $1)
  [ $((${#pure[@]} + ${#starting[@]})) != 0 ] || return 1
  [ ${#pure[@]} = 0 ] || go_test . "${@:2}" "${pure[@]}" || code=1
  [ ${#starting[@]} = 0 ] || tests . "${@:2}" "${starting[@]}" || code=1
  return "$code"
}

# thrifty COMMAND...: Go's tools need less processor time with more memory. Tests must not inherit
# it: Soak and its broker choose for themselves only without GOGC.
thrifty() { GOGC=300 "$@"; }

# compile ARGS... fills Go's cache with packages and their tests, and links nothing.
compile() { thrifty go list -export -test -deps "$@" >/dev/null; }

# modules lists them all, but for soaktest/beside: it has no go.sum, and a long test builds it.
modules() {
  find . -name go.mod -not -path '*/testdata/*' -not -path './soaktest/beside/*' | sed 's|/go.mod$||' | sort
}

each_module() {
  local module code=0
  for module in $(modules); do (cd "$module" && "$@") || code=1; done
  return "$code"
}

# long_packages lists those that have long tests. Naming them spares linking the others' tests.
long_packages() {
  local package dir
  go list -f '{{.ImportPath}} {{.Dir}}' ./... | while read -r package dir; do
    ! grep -qs "^func ${long#^}" "$dir"/*_test.go || echo "$package"
  done
}

# race_packages leaves out those of which no file has a goroutine or a lock.
race_packages() {
  local package dir
  go list -f '{{.ImportPath}} {{.Dir}}' ./... | while read -r package dir; do
    ! grep -qsE '^\s*go |\.Go\(|"sync|internal/concurrent"' "$dir"/*.go || echo "$package"
  done | grep -E "$concurrent" | grep -vE "$seldom_racing"
}

# Two steps only fill Go's cache: build for the first tests, while .ci/run installs, and compile for
# the later ones, so that no compiler starves a cluster.
step_build() { compile ./... && CGO_ENABLED=0 thrifty go build -o "$work/" ./cmd/soak ./cmd/broker; }
step_compile() { CGO_ENABLED=1 compile -race $(race_packages) ./cmd/soak && each_module compile ./...; }

# gofmt and staticcheck check all files, golangci-lint the new lines.
step_lint() {
  local code=0
  ! gofmt -l . | grep . || { echo "error: not formatted; run gofmt -w ." >&2; return 1; }
  thrifty go build -C tools -o "$work/" honnef.co/go/tools/cmd/staticcheck && each_module thrifty "$work/staticcheck" ./... || code=1
  tools/golangci-lint.sh version && each_module thrifty "$PWD/tools/golangci-lint.sh" run ./... || code=1
  return "$code"
}

step_vet() { each_module thrifty go vet ./...; }

# The weekly workflow runs this step.
step_platforms() {
  local vet=("$work/vet" -scannererr=false -sqlrowserr=false ./...) # these two are newer than go vet
  thrifty go build -C tools -o "$work/" ./vet &&
    GOOS=linux GOARCH=arm64 "${vet[@]}" && GOOS=darwin GOARCH=arm64 "${vet[@]}"
}

step_test() { cached_tests ./... -run . -skip "$long"; } # -run adds the medium tests: see internal/testkit/longtest
step_simulations() { cached_tests "$(long_packages | grep -E "$simulating")" -timeout 60m -run "$long" -skip "$weekly"; }

# Clusters of the reference broker mostly wait, so three run at once. -p 1 leaves the machine to a
# test that does not call t.Parallel.
step_long() { tests . -p 1 -parallel 3 -timeout 20m -run "$long" $(long_packages | grep -vE "$simulating"); }

# The step test has the story's bugs on processes. make accept has them on containers too.
step_containers() { tests . -parallel 3 -timeout 20m ./e2e -run OnEachDriver -skip TheStorysBugs -drivers docker; }

# The four applications of examples/app mostly wait.
step_examples() {
  local module code=0
  for module in $(modules | grep -E '^./(examples/|e2e/extension)'); do tests "$module" -parallel 4 ./... || code=1; done
  return "$code"
}

# The skipped tests are slow with the detector. They have one goroutine, or others cover their code.
race_tests() {
  local searches='EachFalseField|TheUnchangedBrokerHasNo|DefectsAreFoundShrunk|AFindingDoesNotHide|ASliceMeets'
  searches+='|TenDefects|OneCrashIsOne|MissingTopicIDsHarm|HarmIsWhatClientsDo'
  searches+='|EachFlawOfACoordinator|AGroupAbove64KiB|ACoordinatorThatKeeps'
  searches+='|AStopIsOneFindingWithItsCause|WrongDataComesBeforeAStop|EachExcuseHasAnEnd'
  local simulated='TheScriptedWorkloadsFind|NoLossOfTheBlackBox'
  # By default, each of the many test programs sleeps for a second when it exits.
  CGO_ENABLED=1 GORACE=atexit_sleep_ms=0 cached_tests "$*" -race -run . -skip "$long|ALogWithoutEndIsCut|ADecompressionBomb|$searches|$simulated"
}

step_race() {
  race_tests $(race_packages) &&
    tests . ./e2e -run ACleanRunHolds -race-binary
}

# The last release's scripts and examples come from git. One gate has a budget of ten minutes, and needs ten seconds.
step_promise() {
  tools/need-commit.sh e60aad27 && CGO_ENABLED=0 go build -o "$work/promise/" ./cmd/soak &&
    tests . -timeout 60m ./e2e/promise -run OfTheRelease -soak "$work/promise/soak"
}

step_apps() { tests e2e/apps -parallel 4 -timeout 20m ./...; } # each fault of soak app; make apps has more
step_browser() { tests e2e/browser ./...; }
step_clients() { tests e2e/clients -timeout 20m -skip "$weekly" ./...; }
step_suites() { tests e2e/suites -timeout 20m ./...; }
step_kafka() { tests e2e/kafka -p 1 -parallel 2 -timeout 40m -skip "$weekly" ./...; } # -p 1: both of its packages start JVMs
step_kubernetes() { tests e2e/kubernetes -timeout 20m -skip "$weekly" ./...; }

step_weekly() {
  local module code=0
  race_tests $(go list ./... | grep -E "$seldom_racing") || code=1
  tests . -timeout 20m -run "$weekly" $(long_packages | grep -E "$simulating") || code=1
  tests . -p 1 -run "$need_clang" ./internal/node/coverage ./e2e || code=1
  for module in e2e/kafka e2e/clients e2e/kubernetes; do tests "$module" -p 1 -parallel 2 -timeout 40m -run "$weekly" ./... || code=1; done
  step_apps || code=1
  return "$code"
}

if [ $# = 0 ]; then compgen -A function step_ | cut -c 6-; else "step_$1"; fi
