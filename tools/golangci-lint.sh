#!/usr/bin/env bash
# Runs golangci-lint in the current folder. The first call fetches it into bin/. Its licence is the
# GPL, so it is in no go.mod of ours.
# usage: tools/golangci-lint.sh run ./...
set -euo pipefail
root=$(cd "$(dirname "$0")/.." && pwd)

version=2.16.0

toolchain=$(cd "$root" && go env GOVERSION | cut -d ' ' -f 1)
go=$(cut -d . -f 1,2 <<<"$toolchain")
home=$root/bin/golangci-lint-$version-$go

fetch() (
  work=$(mktemp -d)
  trap 'rm -rf "$work"' EXIT
  # A build for an older Go cannot read the code of a newer one.
  echo "building golangci-lint $version, which takes some minutes"
  GOTOOLCHAIN=$toolchain GOBIN=$work go install "github.com/golangci/golangci-lint/v2/cmd/golangci-lint@v$version" || exit
  # By way of another name, so that an interrupt leaves no half of a program.
  mkdir -p "$home" && cp "$work/golangci-lint" "$home/part.$$" && mv "$home/part.$$" "$home/golangci-lint"
)

[ -x "$home/golangci-lint" ] || fetch >&2 || {
  echo "error: golangci-lint $version cannot be fetched" >&2
  echo "hint: it needs the Go module proxy" >&2
  exit 2
}

# Without that commit, golangci-lint would report the findings of all older lines.
"$root/tools/need-commit.sh" "$(awk '$1 == "new-from-rev:" { print $2 }' "$root/.golangci.yml")"

# Cached findings name their files by absolute paths, so checkouts must not share them.
GOLANGCI_LINT_CACHE=$home/cache exec "$home/golangci-lint" "$@"
