# What must hold before a release: soak gate docs/recipes/release.yaml (docs/gate.md says what each line means).
# It takes about four and a half hours, on the reference broker. For Kafka or your own server, add a profile and choose its scenarios.
name: release
drivers: [docker]
repetitions: 3
retry_inconclusive: 1          # a stalled machine makes runs inconclusive; a violated run is never repeated
time_budget: 8h
scenarios:
  - quick
  - story
  - partition
  - restart-all
  - rolling
  - scenario: disk
    drivers: [process, docker]
  - scenario: nightly
    repetitions: 1
    duration: 4h
