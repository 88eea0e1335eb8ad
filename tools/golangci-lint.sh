#!/usr/bin/env bash
# Runs golangci-lint in the current folder. The first call fetches it into bin/. Its licence is the
# GPL, so it is in no go.mod of ours.
# usage: tools/golangci-lint.sh run ./...
set -euo pipefail
root=$(cd "$(dirname "$0")/.." && pwd)

version=2.12.2
prebuilt_for=go1.26 # conda-forge's build cannot read the code of a newer Go

toolchain=$(cd "$root" && go env GOVERSION | cut -d ' ' -f 1)
go=$(cut -d . -f 1,2 <<<"$toolchain")
home=$root/bin/golangci-lint-$version-$go

# from_conda and from_source leave the program in FOLDER/bin.
from_conda() {
  [ "$go" = "$prebuilt_for" ] && command -v micromamba >/dev/null &&
    micromamba create -y -q -p "$1" --override-channels -c conda-forge "golangci-lint=$version"
}
from_source() {
  echo "building golangci-lint $version, which takes some minutes"
  GOTOOLCHAIN=$toolchain GOBIN=$1/bin go install "github.com/golangci/golangci-lint/v2/cmd/golangci-lint@v$version"
}

fetch() (
  work=$(mktemp -d)
  trap 'rm -rf "$work"' EXIT
  from_conda "$work/tool" || from_source "$work/tool" || exit
  # By way of another name, so that an interrupt leaves no half of a program.
  mkdir -p "$home" && cp "$work/tool/bin/golangci-lint" "$home/part.$$" && mv "$home/part.$$" "$home/golangci-lint"
)

[ -x "$home/golangci-lint" ] || fetch >&2 || {
  echo "error: golangci-lint $version cannot be fetched" >&2
  echo "hint: it needs the Go module proxy, or micromamba and conda-forge" >&2
  exit 2
}

# Without that commit, golangci-lint would report the findings of all older lines.
"$root/tools/need-commit.sh" "$(awk '$1 == "new-from-rev:" { print $2 }' "$root/.golangci.yml")"

# Cached findings name their files by absolute paths, so checkouts must not share them.
GOLANGCI_LINT_CACHE=$home/cache exec "$home/golangci-lint" "$@"
