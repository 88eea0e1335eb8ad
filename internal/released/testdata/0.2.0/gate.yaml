name: release
retry_inconclusive: 1
thresholds: {longest_outage: "<20s"}
scenarios:
  - {scenario: scenario.yaml, drivers: [process], profile: ./profile.yaml, set: {home: /opt/kafka}, config: server.properties, minimums: {faults: 1}}
  - {attach: shop, yes: vNyDRWlPp_kIdbqfECLi3g, repetitions: 3, like: orders}
  - {bootstrap: "127.0.0.1:26778", nodes: nodes.yaml, yes: vNyDRWlPp_kIdbqfECLi3g, duration: 10m, rate: 50}
