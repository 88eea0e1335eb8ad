name: release
drivers: [process]
scenarios:
  - scenario: scenarios/small-admin.yaml
    drivers: [sim]
    seeds: [1]
    bugs: [offset-deletion-unwritten]
  - {scenario: scenarios/small-companions.yaml, profile: ./profile.yaml}
  - app: {command: [faulty], input: orders, output: invoices, faults: hold, expect: exactly-once}
known_failures:
  - {signature: admin-state/coordinator-stale, owner: group team, expires: 2027-06-30}
  - {signature: coordinator-state/load-differs, owner: group team, expires: 2027-06-30}
