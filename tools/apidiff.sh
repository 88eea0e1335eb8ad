#!/usr/bin/env bash
# Fails if a program that compiled against a release no longer compiles against this tree.
# usage: tools/apidiff.sh [COMMIT]
set -euo pipefail
cd "$(dirname "$0")/.."

release=${1:-34ae5f11} # 0.8.0
tools/need-commit.sh "$release"

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
mkdir "$work/release"
git archive "$release" | tar -x -C "$work/release"
go build -C tools -o "$work/apidiff" ./apidiff

code=0
"$work/apidiff" "$work/release" . || code=$?
if [ "$code" = 1 ]; then
  echo "error: these changes break programs written for $release" >&2
  echo "hint: keep the old name as an alias or a forwarder" >&2
fi
[ "$code" = 0 ] || exit "$code"
echo "no incompatible change since $release"
