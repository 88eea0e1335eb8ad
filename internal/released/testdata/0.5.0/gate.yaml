name: release
drivers: [sim]
scenarios: [{scenario: small.yaml, seeds: [3], bugs: [cached-is-leader]}]
known_failures:
  - {failure: non-leader-checks, scenario: small.yaml, max_lost: 0, max_violations: 10, owner: raft team, expires: 2027-06-30}
  - {signature: no-crash/panic @ kill, owner: raft team, expires: 2027-06-30}
