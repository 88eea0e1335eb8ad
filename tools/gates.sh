#!/usr/bin/env bash
# Gates builds of one server against a baseline. A harmless build must exit with 0, and a regression with 1.
# usage: tools/gates.sh SOAK OUT PROFILE VARIABLE BASE [green:BUILD | red:BUILD]...
# VARIABLE is the profile's, and names the build. The first gate also runs the suite on BASE.
set -uo pipefail
soak=$1 out=$2 profile=$3 variable=$4 base=$5 failed=0 number=0
mkdir -p "$out" || exit 2
for trial in "${@:6}"; do
  case ${trial%%:*} in
  green) wanted=0 ;;
  red) wanted=1 ;;
  *) echo "error: $trial begins with neither green: nor red:" >&2 && exit 2 ;;
  esac
  log=$out/gate-$((++number)).log began=$SECONDS
  "$soak" gate --fail-fast --driver process --profile "$profile" --out "$out" \
    --set "$variable=${trial#*:}" --baseline "$variable=$base" >"$log" 2>&1
  code=$?
  echo "$trial: exit $code after $((SECONDS - began)) s, in $log"
  grep -E '^(PASSED|FAILED|INCONCLUSIVE|error:?|failure|not judged|time) ' "$log"
  [ "$code" = "$wanted" ] || failed=1
done
exit "$failed"
