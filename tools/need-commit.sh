#!/usr/bin/env bash
# Fetches the history of a shallow clone that lacks a commit, and fails if it is still missing.
# usage: tools/need-commit.sh COMMIT
set -euo pipefail
cd "$(dirname "$0")/.."

commit=$1
present() { git cat-file -e "$commit^{commit}" 2>/dev/null; }

present || { git fetch -q --unshallow && present; } || {
  echo "error: the commit $commit is not in this clone" >&2
  echo "hint: clone with the whole history" >&2
  exit 2
}
