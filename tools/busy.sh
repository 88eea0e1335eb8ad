#!/usr/bin/env bash
# Runs Soak beside busy processes, and checks its exit codes. The numbers of processes suit two cores.
# usage: tools/busy.sh SOAK FOLDER
set -uo pipefail
soak=$1
out=$2
mkdir -p "$out"
failed=0
count=0
load=
trap '[ -z "$load" ] || kill "$load"' EXIT

# try PROCESSES CODES SECONDS WORD... runs Soak with these words. Its exit code must be one of CODES.
# If it is 3, Soak must have given up within SECONDS.
try() {
  local processes=$1 codes=$2 within=$3 folder=$out/$((++count)) code took outcome=ok
  stress-ng --cpu "$processes" --timeout 30m --quiet &
  load=$!
  SECONDS=0
  "$soak" "${@:4}" --out "$folder" >"$folder.log" 2>&1
  code=$?
  took=$SECONDS
  kill "$load"
  wait "$load"
  load=
  if [[ " $codes " != *" $code "* ]] || ((code == 3 && took > within)); then
    outcome=FAILED
    failed=1
  fi
  printf '%-6s  %2d busy  exit %d  %4d s  %d repeated  soak %s\n' \
    "$outcome" "$processes" "$code" "$took" "$(grep -c 'repeats it once' "$folder.log")" "${*:4}"
}

for _ in 1 2 3 4 5; do try 2 0 0 run; done
try 2 0 0 hunt
for _ in 1 2; do try 2 0 0 run --release 4.4.0; done

try 16 "0 3" 120 run
try 16 "0 3" 120 hunt
try 16 "0 3" 120 run --release 4.4.0
try 16 "1 3" 120 run --bug acks-before-replication
try 16 "1 3" 120 run transactions --bug timeout-without-markers
exit "$failed"
