name: release
drivers: [process]
profile: ./mine.yaml
config: server.properties
scenarios: [{scenario: small.yaml, seeds: [1]}]
