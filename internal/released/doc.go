// Package released holds what released versions of Soak wrote, and no code: its test opens all of it with today's. Who
// upgrades keeps stored runs, schedules, gate files and brokers' data.
//
// testdata/0.1.0 has:
//
//	runs/*.tar.zst   exported runs: plain (docker), packed (process), violated (sim, with an injected bug)
//	scenario.yaml    what they ran
//	schedule.yaml    the plain run's executed schedule
//	gate.yaml        a gate over the scenario, with a known failure
//	node/            the data directory of a broker; records.jsonl is what a client read from it then
//	scenarios/       scenario files, and hashes.txt: what the simulator's runs of them hash to, a seed a line
//
// testdata/0.2.0 has a broker's data too, and from Apache Kafka 4.3.1:
//
//	runs/*.tar.zst   profile; attached (containers) and commands, each with its undo file
//	killed/          an undo file as it is during a fault
//	*.yaml           the profile, nodes file and scenario of these runs, a gate, the default scenario
//
// tools/apidiff.sh holds the exported names to those of the last release.
//
// A hash changes when the broker, the load, a fault or the simulator behaves differently.
// `go test ./internal/released -run Long -update` renews the hashes. The commit that does so says
// what behaves differently, and why.
package released
