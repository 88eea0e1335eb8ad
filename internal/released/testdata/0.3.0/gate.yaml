name: coordinators
drivers: [sim]
client_protocol: "3.9"
scenarios:
  - scenario: scenarios/small-groups.yaml
    seeds: [1]
    bugs: [unknown-member-commits]
    thresholds: {longest_stall: "<30s", processed_twice: "<100", rebalances: "<50", highest_lag: "<500"}
    minimums: {rebalances: 5, group_failovers: 2}
  - scenario: transactions
    thresholds: {transactions_per_second: ">1"}
    minimums: {aborts: 30, txn_failovers: 2}
  - {kubernetes: staging/shop, context: shop-test, yes: vNyDRWlPp_kIdbqfECLi3g, unguarded: [catch-up], duration: 10m}
known_failures:
  - {signature: members-fenced/stale-commit-accepted, owner: group team, expires: 2027-06-30}
