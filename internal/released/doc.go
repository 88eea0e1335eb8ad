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
//	scenarios/       scenario files
//
// testdata/0.2.0 has a broker's data too, and from Apache Kafka 4.3.1:
//
//	runs/*.tar.zst   profile; attached (containers) and commands, each with its undo file
//	killed/          an undo file as it is during a fault
//	*.yaml           the profile, nodes file and scenario of these runs, a gate, the default scenario
//
// testdata/0.3.0 has groups, transactions and request faults, on the reference broker:
//
//	runs/*.tar.zst   groups, transactions and both (process) hold. So do power-loss and disk-loss,
//	                 which exempt a partition. The others have injected bugs
//	node/            format 4: committed offsets; a committed, an aborted and an open transaction,
//	                 whose names are their records' keys
//	evicted/         the undo file of Kubernetes during an eviction
//	scenarios/       those of the runs, and built-in ones
//	profiles/        the built-in ones
//	*.yaml           a gate, and the executed schedule of groups
//
// testdata/0.4.0 has runs with traffic.jsonl:
//
//	runs/*.tar.zst   keyed and admin (sim) hold, and undeleted has an injected bug. companions ran
//	                 under profile.yaml. app is an application that loses records
//	scenarios/       those of the runs
//	gate.yaml        a gate with a known failure, that profile and an application
//
// testdata/0.5.0 has:
//
//	runs/*.tar.zst   compressed (sim) has only compressed events and traffic, and no logs
//	gate.yaml        a gate over small.yaml with known failures; gate.zip is its export
//	runs.jsonl       the history of these two runs
//	survey.json      of the profile black-box
//	campaign/        the journal of a simulated campaign; servers/ has one of that profile
//
// testdata/0.6.0 has:
//
//	runs/*.tar.zst   night (process) has two rounds, whose logs were removed. search (sim) has ten
//	                 findings of an injected bug; the script search_older of cmd/soak repeats them
//	shards.zip       two shards of a gate with a known failure, and two of a simulated campaign
//
// testdata/0.7.0 has sweep/, the journal of a sweep of extremes on the profile black-box.
//
// testdata/0.8.0 has hunt-black-box/, the journal of a hunt with an injected bug, without its runs.
//
// testdata/0.9.0 has these, without the nodes' logs and the hunts' pages:
//
//	hunts.zip        a hunt with a baseline, and two shards of another; 0.9.0 refused both at once
//	known.yaml       what soak accept wrote for the first hunt
//	gate.yaml        a gate over small.yaml, mine.yaml and server.properties; gate.zip is its export.
//	                 Its run held with an unsafe setting, and without a fault and a workload
//	runs/*.tar.zst   shortened (sim) held with one of its three faults
//
// testdata/0.10.0 has:
//
//	runs/*.tar.zst   shaped (sim, from shaped.yaml) holds, and has lost records with acks=1. gap
//	                 has left out a fault, which known.yaml accepts
//	hunt-black-box/  the journal and the result of a hunt with an injected bug, without its runs
//	upgrade.json     the answer of a rehearsal from Kafka 3.9.1 to 4.2.2
//
// A stored run keeps its outcomes and findings, except for those in corrected_test.go.
//
// e2e/promise runs the scripts of the last release.
package released
