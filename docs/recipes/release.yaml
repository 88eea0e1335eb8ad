# What must hold before a release of your server. Put it beside soak.yaml, your server's profile:
#   soak gate release.yaml --label v1.2.0
# It takes about five hours. docs/gate.md says what each line means.
name: release
profile: soak.yaml
drivers: [process]
repetitions: 3
retry_inconclusive: 1          # a stalled machine makes runs inconclusive; a violated run is never repeated
time_budget: 8h
scenarios:
  - full
  - partition
  - restart-all
  - rolling
  - scenario: nightly
    repetitions: 1
    duration: 4h
