// Package clientharm says what current Kafka clients do with a response: they go on, retry, fail,
// hang, or lose or repeat data. The probe, the search and the checker responses ask it whether a
// server's deviation from Kafka harms anybody.
//
//	c := clientharm.OfError(kmsg.JoinGroup, kerr.IllegalGeneration.Code, kerr.UnknownMemberID.Code)
//	fmt.Println(c.Harm, c.Sentence)
//
// Its facts come from the source of the Java client 4.3 and of librdkafka 2. `make client-harm`
// has both clients check what it calls harmless. It must not say what a server should respond: its
// callers know that.
package clientharm

import (
	"slices"

	"soak/history/failure"
)

// Harm is what a response does to a client's application. Run folders store it.
type Harm string

// The harms, from the worst.
const (
	Data    Harm = "data"    // records or offsets are lost, repeated or wrong
	Crash   Harm = "crash"   // a node ends
	Hang    Harm = "hang"    // the client waits, or retries without progress
	Failure Harm = "failure" // a call fails, or gives a wrong result
	Unknown Harm = "unknown" // the table has no row for the response
	None    Harm = "none"    // every client copes
)

var worstFirst = []Harm{Data, Crash, Hang, Failure, Unknown, None}

// Rank is 0 for the worst harm. A harm that this version does not know counts as Unknown.
func (h Harm) Rank() int {
	if i := slices.Index(worstFirst, h); i >= 0 {
		return i
	}
	return Unknown.Rank()
}

var triageRanks = map[Harm]failure.Rank{
	Data: failure.WrongData, Crash: failure.Crash, Hang: failure.Hang, Failure: failure.FailingRequest, None: failure.Harmless,
}

// Triage is the rank of the harm among all failures, also those of runs under faults.
func (h Harm) Triage() failure.Rank {
	if rank, isKnown := triageRanks[h]; isKnown {
		return rank
	}
	return failure.UnknownHarm
}

// OfRank is the harm that has a rank. It is Unknown if none has.
func OfRank(rank failure.Rank) Harm {
	for harm, own := range triageRanks {
		if own == rank {
			return harm
		}
	}
	return Unknown
}

// Consequence is what follows for clients from a deviation.
type Consequence struct {
	Harm Harm
	// Sentence names a client and what happens to it: "a Java consumer skips to the end of the
	// partition". For None it says why nothing happens. It has no capital and no full stop.
	Sentence string
}

// unknown is for a response that the table has no row for.
var unknown = Consequence{Unknown, "what clients do with it is unknown"}
