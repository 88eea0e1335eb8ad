// Package checkers judges a run by its history. Each checker tests one guarantee. It reads every
// fault, operation and event, and ends with a verdict: Holds, Violated (with evidence),
// Inconclusive (with what is missing) or NotApplicable. docs/checkers.md lists the checkers.
//
//	report, pictures, err := checkers.Judge(dir, run) // the same folder gives the same bytes
//	failures := report.Failures()                     // related violations, the worst first
//
// Package results calls [Judge] for a run folder. Simulated campaigns have no folder, and use a
// [Feeder]. [NewLive] returns the checkers that can judge while a run goes on.
//
// Four rules make verdicts trustworthy:
//
//   - A violation needs evidence. Something unknown never counts as one.
//   - The zero outcome is Inconclusive. A checker that saw nothing, crashed or ran out of its
//     budget never passes.
//   - A checker reports every anomaly. One table of excuses says which are no violations.
//   - A checker sees only the history. It cannot know which driver ran or which bug was injected.
//
// Each checker that can judge Apache Kafka is tested to fail there, on an altered history of Kafka
// (testdata/kafka). In e2e/kafka, a proxy also falsifies a live cluster's responses to fetches.
//
// # Your own checker
//
// A [Rule] judges the operations of your own workload. [Register] adds it to the table, and every
// report of a run with that workload then has its verdict.
//
// # Structure
//
// catalogue.go is the table of checkers. Related ones share a package under internal/, such as
// records, groups or txn, and these packages never import each other. The files failure*.go group
// violations into failures, and give each its name, rank and facts (package history/failure).
//
// internal/judge has what all checkers share: the read-only index of the run, the table of excuses,
// and the types of a verdict. This package has aliases of these types. To see the fields of one:
//
//	go doc soak/checkers/internal/judge.Verdict
//
// The package must start nothing, and write nothing but its temporary file. It imports no workload
// and no driver. Package results stores the report.
//
// # Memory
//
// A night's run has over ten million records. Nothing of them is dropped before the end, because a
// dropped record cannot be judged. Instead, operations and events wait in a temporary file
// (internal/index) and are judged partition by partition and node by node. The file is created
// once 8 MB have come together. If the disk is full, the rest stays in memory and the verdict is
// the same. If the file cannot be read back, there is an error and no verdict. Feeder, which
// campaigns use, keeps everything in memory. So does Judge for a plain folder of up to 32 MB.
//
// Two checkers finish at a time, or one if a partition is very long.
//
// So memory grows with the longest partition, not with the length of the run. Beside the evidence
// of its first 1,000 violations, a checker keeps:
//
//	acked-records            of the partition that is judged: 9 B a record, 24 B for each of
//	                         262,144 offsets; 170 B and hashes for each final read operation
//	record-order             of the partition that is judged: 64 B an operation
//	recovery, progress       of the partition that is judged: 32 B an operation; changes of ISRs;
//	                         32 B for each time that a leader reported its state
//	latency-quiet            of the partition that is judged: 24 B an operation
//	phantom-read             what replicas hold around 4,096 fetches
//	high-watermark           of the partition that is judged: 32 B a fetch; 2 events a leader epoch
//	epoch-monotonic          100 B a leader epoch, and the first fetch in it
//	metadata-agreement,      60 B a committed entry, shared; the entries are in the file
//	balance, claims
//	single-leader-proposing  50 B a committed entry, 1 KB an election in an existing topic
//	linearizable-metadata,   all metadata operations
//	coverage
//	resources                a measurement for each node and second
//	no-duplicates,           duplicates; the hashes of the final read, shared
//	replica-agreement
//
// BenchmarkMemory measures what each checker keeps, BenchmarkNight what judging a long run takes.
package checkers
