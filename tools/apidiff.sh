#!/usr/bin/env bash
# Fails if a program that compiled against a release no longer compiles against this tree.
# usage: tools/apidiff.sh [COMMIT]
set -euo pipefail
cd "$(dirname "$0")/.."

release=${1:-acf2643} # 0.2.0
git cat-file -e "$release^{commit}" 2>/dev/null || git fetch -q --unshallow || {
  echo "error: the release $release is not in this clone" >&2
  echo "hint: clone with the whole history" >&2
  exit 2
}

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
mkdir "$work/release"
git archive "$release" | tar -x -C "$work/release"
go build -C tools -o "$work/apidiff" golang.org/x/exp/cmd/apidiff

(cd "$work/release" && "$work/apidiff" -m -w "$work/release.api" soak)
# apidiff exits with 0 whatever it finds, and names each internal package that it skips.
"$work/apidiff" -m -incompatible "$work/release.api" soak >"$work/breaks" 2>"$work/log" || { cat "$work/log" >&2; exit 2; }
if [ -s "$work/breaks" ]; then
  cat "$work/breaks"
  echo "error: these changes break programs written for $release" >&2
  echo "hint: keep the old name as an alias or a forwarder" >&2
  exit 1
fi
echo "no incompatible change since $release"
