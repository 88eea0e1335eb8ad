package checkers

import (
	"soak/checkers/internal/judge"
	"soak/checkers/internal/topics"
	"soak/history"
)

// Outcome of a checker, and of a whole run. String gives "HOLDS" or "NOT JUDGED". JSON has "holds",
// "violated", "inconclusive" or "not-applicable".
type Outcome = judge.Outcome

// The outcomes.
const (
	// Inconclusive is the zero value: the evidence does not suffice. The reason names what is missing.
	Inconclusive Outcome = judge.Inconclusive
	Holds        Outcome = judge.Holds
	Violated     Outcome = judge.Violated
	// NotApplicable is shown as "not judged": the checker could not have failed in this run.
	NotApplicable Outcome = judge.NotApplicable
)

// Verdict is the result of one checker:
//
//	Checker               its id
//	Outcome, Reason       the result, and one sentence that says why
//	Checked, CheckedWhat  how many things were checked, and what they are: "proposals"
//	Violations, Totals    the first 1,000 violations and of each symptom, and the sums of all
//	Excused               anomalies that are no violations
//	Missing               what an inconclusive checker lacks, if that is more than one thing
//	Measures              what it has counted
//	Situations, Lacks     of coverage: how situations came about, and why a bug could not show
//	Requests              of responses: what came of each type and version of request
//
// Its method Unkept counts the violations beyond those that are kept.
type Verdict = judge.Verdict

// Violation is one thing that must not have happened:
//
//	Kind        as `soak checkers NAME` lists them, or a rule's own
//	Sentence    in plain words, without its time
//	Time        Unix ns, 0 if it has no instant
//	Nodes       the nodes that did it, or where it was seen
//	Faults      ids of the faults that were active
//	Place       the kind of the last active fault, or the phase
//	Operations  ids of the client operations concerned
//	Evidence    events and operations as JSON lines
//	Facts       the sentence as data
//
// A [Rule] sets Kind and Sentence, and may set Nodes and Facts.
type Violation = judge.Violation

// Facts are what a violation's sentence says, as data. A fact is absent if it does not apply to the
// kind, or if the evidence does not show it:
//
//	AtFault, Cause                   the nodes that broke the guarantee, and the fault that led to it
//	Group, Topic, Partition          where; the method Subject gives "orders-0"
//	Offsets, Records, Producer       which records
//	Term, Index, LeaderEpoch         in which raft entry or epoch
//	Bound, Took, Unfinished          the time that was allowed, and the time that was taken
//	Retried, Takeover, Truncation    how records were lost
//	Symptom                          what tells defects of one kind apart: "Produce INVALID_RECORD"
//	Due, Field, CodePlace            the right error code, the wrong field, the server's function
//	Transaction, Request, KnownFlaw  which transaction broke, and why
//	Round                            in which round of a night
//
// The methods By, At, Span, SentBy, InEpoch, Missed and Overdue each return a copy with more facts.
type Facts = judge.Facts

// StopFacts are in Facts.Stop, if a cluster has stopped serving.
type StopFacts = judge.StopFacts

// Range is the offsets from First to Last, both included.
type Range = judge.Range

// Producer names records by their sender (ID, Incarnation) and their sequences (FirstSeq, LastSeq).
type Producer = judge.Producer

// LogChange is a replica's state (Node, Time, LeaderEpoch, LogEnd) when it became the leader, or
// after it truncated its log.
type LogChange = judge.LogChange

// Totals sum up all violations of a verdict, including those that it does not keep: their number
// (Violations), the number of each kind (Kinds), and the records that were lost (Lost).
type Totals = judge.Totals

// Lost sums up the acknowledged records that were lost: how many (Records), where (Partitions), and
// when the first and the last were acknowledged (From, To).
type Lost = judge.Lost

// Measure is a count with a Name and a Unit. Reports show it as Seen/Needed. Needed is 0 if there
// is no minimum.
type Measure = judge.Measure

// Excused sums up the anomalies of one Kind that one Excuse covered in one Place, From one time To
// another. It has their Count, the Ruling, Why the excuse applies, and an Example.
type Excused = judge.Excused

// Excuse names a reason for which an anomaly may be no violation. `soak checkers excuses` lists
// them.
type Excuse = judge.Excuse

// Ruling is what an excuse makes of an anomaly that it covers.
type Ruling = judge.Ruling

// The rulings.
const (
	// RulingTolerated: a correct cluster does that. The checker may hold.
	RulingTolerated Ruling = judge.RulingTolerated
	// RulingInconclusive: the run cannot tell whether the cluster is to blame.
	RulingInconclusive Ruling = judge.RulingInconclusive
)

// Info describes a checker for lists:
//
//	ID      its name in verdicts
//	What    its guarantee, in one sentence
//	Short   the guarantee as a label of at most 42 characters
//	Family  the same for related checkers, else the ID; violations are grouped by [Failure] instead
//	Live    whether it can judge during a run
type Info = judge.Info

// Checker judges one property. Feed it from one goroutine, with its methods Event, Operation and
// Fault. It may keep the pointers. Violations gives those found so far, Finish the [Verdict] after
// the last record, and ID its id.
type Checker = judge.Checker

// Metered is a Checker whose method Metric takes the measurements of each second.
type Metered = judge.Metered

// Pictures are the contents of files that show a violation, by file name.
type Pictures = judge.Pictures

// Window is the shortest part of one topic name's operations that no order explains. It has the
// possible states at its beginning (Before), its Operations, the number of Earlier ones, and the
// writes that the wrong answer Contradicts. Its method Core gives the smallest evidence.
type Window = topics.Window

// WindowOperation is one Operation of a window, with its Words and the possible states After it. It
// may be Open (its outcome is unknown), Last (the wrong answer) or Broken (a contradicted write).
type WindowOperation = topics.WindowOperation

// Unexplained finds the window of a violation of linearizable-metadata from its operations and its
// time. It returns false if operations are missing, or if the search takes too long.
func Unexplained(ops []*history.Operation, at int64) (Window, bool) {
	return topics.Unexplained(ops, at)
}
