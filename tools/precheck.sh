#!/usr/bin/env bash
# The checks before a pull request. The linters cover the packages that changed since this branch
# left BASE, committed or not. All packages are tested, and Go's cache skips those that no change
# reaches. It does not know of a soak that a test builds; CI runs those tests again.
# usage: tools/precheck.sh [BASE]
set -uo pipefail
cd "$(dirname "$0")/.." || exit
root=$PWD

base=${1:-$(git rev-parse -q --verify origin/main >/dev/null && echo origin/main || echo main)}
since=$(git merge-base HEAD "$base") || {
  echo "error: this branch has no commit in common with $base" >&2
  echo "hint: name the branch that it started from: make precheck BASE=upstream/main" >&2
  exit 2
}

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
trap 'exit 130' INT

# above FOLDER PATTERN prints the nearest folder at or above FOLDER that has such a file, or else ".".
above() {
  local folder=$1
  until [ "$folder" = . ] || compgen -G "$folder/$2" >/dev/null; do folder=$(dirname "$folder"); done
  echo "$folder"
}

# changed prints "MODULE PACKAGE" for each changed file. Test data and embedded files belong to the
# package above them. soaktest/beside has no go.sum: a long test builds it.
changed() {
  local file package
  { git diff -z --name-only --no-renames "$since" && git ls-files -z --others --exclude-standard; } |
    while IFS= read -r -d '' file; do
      package=$(above "$(dirname "./${file/\/testdata\/*//testdata}")" '*.go')
      [[ $package == . || $package == ./soaktest/beside* ]] || echo "$(above "$package" go.mod) $package"
    done | sort -u
}

failed=
# check NAME FOLDER COMMAND... goes on after a failure, so that one run shows them all.
check() {
  echo "== $1 in $2"
  (cd "$2" && "${@:3}") || failed+="${failed:+, }$1 in $2"
}

formatted() { ! gofmt -l . | grep . || { echo "error: not formatted; run gofmt -w ." >&2; return 1; }; }

check gofmt . formatted
check build . go build ./...

changed >"$work/changed"
[ ! -s "$work/changed" ] || check "building staticcheck" tools go build -o "$work/" honnef.co/go/tools/cmd/staticcheck
for module in $(cut -d ' ' -f 1 "$work/changed" | uniq); do
  packages=$(awk -v m="$module" '$1 == m { print "." substr($2, length(m) + 1) }' "$work/changed")
  check vet "$module" go vet $packages
  check staticcheck "$module" "$work/staticcheck" $packages
  check golangci-lint "$module" "$root/tools/golangci-lint.sh" run $packages
  case $module in
  .) ;; # see below
  ./e2e/*) echo "== the tests of $module are left out, as they need servers or a browser: see make help" ;;
  *) check tests "$module" go test -count=1 $packages ;;
  esac
done
check tests . go test -run . -skip '^TestLong[A-Z]' ./...

[ -z "$failed" ] || { echo "error: failed: $failed" >&2; exit 1; }
echo "all checks passed in $SECONDS s; changed packages: $(grep -c . "$work/changed")"
