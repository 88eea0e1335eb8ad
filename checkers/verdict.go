package checkers

import (
	"fmt"
	"slices"
	"strings"

	"soak/checkers/internal/index"
	"soak/history"
)

// Outcome of a checker, and of a whole run.
type Outcome int

const (
	// Inconclusive is the zero value: the evidence does not suffice, and the reason names what is missing.
	Inconclusive Outcome = iota
	Holds
	Violated
	// NotApplicable is shown as "not judged": the checker could not have failed in this run.
	NotApplicable
)

// outcomes are their names in JSON.
var outcomes = []string{Inconclusive: "inconclusive", Holds: "holds", Violated: "violated", NotApplicable: "not-applicable"}

// String is the outcome as people see it: "HOLDS", "NOT JUDGED".
func (o Outcome) String() string {
	if o < 0 || int(o) >= len(outcomes) {
		o = Inconclusive
	}
	if o == NotApplicable {
		return "NOT JUDGED"
	}
	return strings.ToUpper(outcomes[o])
}

// MarshalText is the outcome in JSON.
func (o Outcome) MarshalText() ([]byte, error) {
	if o < 0 || int(o) >= len(outcomes) {
		return nil, fmt.Errorf("no outcome has the number %d", int(o))
	}
	return []byte(outcomes[o]), nil
}

// UnmarshalText reads what MarshalText wrote.
func (o *Outcome) UnmarshalText(text []byte) error {
	i := slices.Index(outcomes, string(text))
	if i < 0 {
		return fmt.Errorf("no outcome is called %q", text)
	}
	*o = Outcome(i)
	return nil
}

// Violation is one thing that must not have happened.
type Violation struct {
	Kind       string   `json:"kind"`                 // for example "foreign-proposer"
	Sentence   string   `json:"sentence"`             // in plain words, without its time
	Time       int64    `json:"time"`                 // Unix ns, 0 if it has no instant
	Nodes      []int32  `json:"nodes,omitempty"`      // the nodes that did it, or where it was seen
	Faults     []int    `json:"faults,omitempty"`     // ids of the faults that were active
	Place      string   `json:"place,omitempty"`      // the kind of the last active fault, or the phase; set in a report
	Operations []string `json:"operations,omitempty"` // ids of the client operations concerned
	Evidence   []string `json:"evidence,omitempty"`   // events and operations as JSON lines, as few as needed
	Facts      Facts    `json:"facts,omitzero"`
}

// Measure is a count. Reports show it as seen/needed. Needed is 0 if there is no minimum.
type Measure struct {
	Name   string `json:"name"`
	Seen   int64  `json:"seen"`
	Needed int64  `json:"needed,omitempty"`
	Unit   string `json:"unit,omitempty"`
}

// Verdict is the result of one checker.
type Verdict struct {
	Checker     string      `json:"checker"`
	Outcome     Outcome     `json:"outcome"`
	Reason      string      `json:"reason"`       // one sentence
	Checked     int64       `json:"checked"`      // how many things were checked
	CheckedWhat string      `json:"checked_what"` // what they are: "proposals"
	Violations  []Violation `json:"violations,omitempty"`
	Totals      Totals      `json:"totals,omitzero"`

	// Missing lists what an inconclusive checker lacks, if that is more than one thing.
	Missing []string `json:"missing,omitempty"`
	// Situations, of coverage, tell how each situation of the scenario came about.
	Situations []string  `json:"situations,omitempty"`
	Measures   []Measure `json:"measures,omitempty"`
	Lacks      []string  `json:"lacks,omitempty"` // of coverage: why an injected bug could not show, in a few words
}

// Checker judges one property. The feeding methods are called from one goroutine. Records of one
// kind come in the order of their file, but kinds may be mixed in any way. A checker may keep the
// pointers, but must not change the records.
type Checker interface {
	ID() string
	Event(*history.Event)
	Operation(*history.Operation)
	Fault(*history.Fault)
	// Violations are those found so far, in the order found. The call is cheap if nothing was found
	// since the last one.
	Violations() []Violation
	// Finish judges. It is called once, after the last record.
	Finish() Verdict
}

// Metered is a Checker that also needs the measurements of each second.
type Metered interface {
	Metric(*history.Metric)
}

// Info describes a checker for lists.
type Info struct {
	ID   string
	What string // its guarantee, in one sentence
	Live bool   // can judge during a run
	// Short is the guarantee as a label. It has at most 42 characters, to fit on a phone.
	Short string
	// Family is the same for checkers that see one defect from several sides: "records",
	// "leadership". For all others it is the ID.
	Family string
}

const (
	familyRecords    = "records"
	familyLeadership = "leadership"
)

type entry struct {
	Info
	needs *evidence // nil: what clients saw is enough
	make  func(*shared) Checker
}

// catalogue holds every checker of this version, in the order of the reports.
func catalogue() []entry {
	return []entry{
		{Info{ID: SingleLeaderProposing, Family: familyLeadership, Short: "only the raft leader checks and proposes", Live: true,
			What: "in each raft term, only the raft leader checks partition leaders and proposes, and each election is committed once"},
			leaderChecks, func(s *shared) Checker { return newSingleLeader(s) }},
		{Info{ID: ZeroProposalErrors, Family: familyLeadership, Short: "only the raft leader attempts proposals", Live: true,
			What: "no node attempts a proposal while it is not the raft leader"},
			refusedProposals, func(s *shared) Checker { return newProposalErrors(s) }},
		{Info{ID: LinearizableMetadata, Family: LinearizableMetadata, Short: "topic metadata is linearizable",
			What: "answers about topics are linearizable: some order of all operations explains every answer"},
			topicOperations, func(s *shared) Checker { return newLinearizable(s) }},
		{Info{ID: AckedRecords, Family: familyRecords, Short: "no acknowledged record is lost or changed",
			What: "every acknowledged record is read back at its offset, unchanged, and nothing else is there"},
			nil, func(s *shared) Checker { return s.records() }},
		{Info{ID: NoDuplicates, Family: familyRecords, Short: "idempotent writes are stored once",
			What: "a record of an idempotent producer is in the log once, however often it was sent"},
			nil, func(s *shared) Checker { return newNoDuplicates(s.records()) }},
		{Info{ID: RecordOrder, Family: familyRecords, Short: "records and answers keep their order",
			What: "acknowledged records stand in the order in which they were sent, and answers come in the order of requests"},
			nil, func(s *shared) Checker { return newRecordOrder(s) }},
		{Info{ID: ReplicaAgreement, Family: familyRecords, Short: "all replicas hold the same records",
			What: "the replicas of a partition hold the same bytes below their high watermarks"},
			nil, func(s *shared) Checker { return newReplicaAgreement(s) }},
		{Info{ID: PhantomRead, Family: familyRecords, Short: "records that were read do not vanish",
			What: "consumers get the records of the final log, at the same offsets, with none skipped or corrupt"},
			nil, func(s *shared) Checker { return newPhantomRead(s) }},
		{Info{ID: HighWatermark, Family: familyRecords, Short: "the high watermark never goes back",
			What: "no replica's high watermark goes back within one boot, and every later leader has all records below it"},
			nil, func(s *shared) Checker { return newHighWatermark(s) }},
		{Info{ID: EpochMonotonic, Family: EpochMonotonic, Short: "epochs never go back",
			What: "leader and partition epochs only rise, and each leader epoch has one leader, elected from the ISR"},
			nil, epochChecker},
		{Info{ID: MetadataAgreement, Family: MetadataAgreement, Short: "all nodes have the same metadata", Live: true,
			What: "all nodes have the same metadata at the same raft index"},
			auditEvents, func(s *shared) Checker { return newMetadataAgreement(s) }},
		{Info{ID: Claims, Family: Claims, Short: "nodes report only what was committed",
			What: "every change that nodes report or confirm to clients is in the committed raft log"},
			auditEvents, func(s *shared) Checker { return newClaims(s) }},
		{Info{ID: Balance, Family: Balance, Short: "leaders are balanced and rarely move",
			What: "in quiet time every partition is led by its preferred replica, and leaders move only for a reason"},
			leaderPolicy, func(s *shared) Checker { return newBalance(s) }},
		{Info{ID: Recovery, Family: Recovery, Short: "the cluster recovers in time",
			What: "leaders, writes and full ISRs are back within their bounds after each fault"},
			recoveryBounds, func(s *shared) Checker { return newRecovery(s) }},
		{Info{ID: Progress, Family: Progress, Short: "a healthy majority accepts writes",
			What: "while a fault leaves a healthy majority, every partition keeps acknowledging writes"},
			outageBounds, func(s *shared) Checker { return newProgress(s) }},
		{Info{ID: LatencyQuiet, Family: LatencyQuiet, Short: "writes are fast while no fault is active",
			What: "without faults, the p99 of writes and of reads stays within a bound"},
			latencyBound, func(s *shared) Checker { return newLatencyQuiet(s) }},
		{Info{ID: ErrorsQuiet, Family: ErrorsQuiet, Short: "operations fail only for a reason",
			What: "without faults, operations succeed, and no server ever answers that it met an unexpected error"},
			nil, func(s *shared) Checker { return newErrorsQuiet(s) }},
		{Info{ID: Resources, Family: Resources, Short: "the nodes' use of resources is bounded",
			What: "no node uses more and more memory, goroutines, descriptors or disk, forgets waiting requests, or is busy for nothing"},
			nodeMetrics, func(s *shared) Checker { return newResources(s) }},
		{Info{ID: NoCrash, Family: NoCrash, Short: "no node crashes", Live: true,
			What: "no node panics, exits unexpectedly, or logs a fatal error or a data race"},
			processExits, func(s *shared) Checker { return newNoCrash(s) }},
		{Info{ID: Coverage, Family: Coverage, Short: "the run covers enough",
			What: "the run saw enough intervals, faults and work to judge it"},
			nil, coverageChecker},
	}
}

// Ids of the checkers.
const (
	SingleLeaderProposing = "single-leader-proposing"
	ZeroProposalErrors    = "zero-proposal-errors"
	LinearizableMetadata  = "linearizable-metadata"
	AckedRecords          = "acked-records"
	NoDuplicates          = "no-duplicates"
	RecordOrder           = "record-order"
	ReplicaAgreement      = "replica-agreement"
	PhantomRead           = "phantom-read"
	HighWatermark         = "high-watermark"
	EpochMonotonic        = "epoch-monotonic"
	MetadataAgreement     = "metadata-agreement"
	Claims                = "claims"
	Balance               = "balance"
	Recovery              = "recovery"
	Progress              = "progress"
	LatencyQuiet          = "latency-quiet"
	ErrorsQuiet           = "errors-quiet"
	Resources             = "resources"
	NoCrash               = "no-crash"
	Coverage              = "coverage"
)

// List describes every checker of this version, in the order of the reports.
func List() []Info {
	var out []Info
	for _, e := range catalogue() {
		out = append(out, e.Info)
	}
	return append(out, ruleInfos()...)
}

// newOn makes every checker of this version. The run's description must be complete when Finish is
// called: all its phases have ended.
func newOn(s *shared) []Checker {
	var out []Checker
	for _, e := range catalogue() {
		out = append(out, e.of(s))
	}
	return append(out, rulesOn(s)...)
}

// of makes the checker for a run.
func (e *entry) of(s *shared) Checker {
	if !e.needs.in(s.run) {
		return &unseen{violations{shared: s, id: e.ID}, e.needs.lack}
	}
	return e.make(s)
}

// epochChecker judges by committed partition states if there are any, else by the brokers' answers.
func epochChecker(s *shared) Checker {
	if t := s.traits(); t.nodeEvents || t.metadataLog {
		return newEpochMonotonic(s)
	}
	return newAttachedEpochs(s)
}

func coverageChecker(s *shared) Checker {
	if s.traits().nodeEvents {
		return newCoverage(s)
	}
	return newAttachedCoverage(s)
}

// NewLive makes the checkers that can judge during a run, from its first event on.
func NewLive(run *history.Run) []Checker {
	var out []Checker
	for _, e := range catalogue() {
		if e.Live && e.needs.in(run) {
			in := newIntake(run, index.NewLiveBuilder(run))
			out = append(out, judgedAlone{e.of(in.shared), in})
		}
	}
	return out
}
