package hunt

import (
	"regexp"
	"slices"
	"strings"

	"soak/checkers"
	"soak/protocol/probe"
)

// This file says when the probe, the search and the checkers have found the same defect. They name
// it differently, but agree in its request, in its errors, and in what it does to clients.

var (
	errorName   = regexp.MustCompile(`\b[A-Z]+(_[A-Z]+)+\b`)
	requestName = regexp.MustCompile(`^[A-Z][a-z]+([A-Z][A-Za-z]+)+\b`)
)

// sameGuarantee has, for some failures of the checkers, the search's names of the same guarantee.
var sameGuarantee = map[string][]string{
	"sequence-ignored":   {"unguarded:Produce:NONE-for-OUT_OF_ORDER_SEQUENCE_NUMBER"},
	"stale-epoch-served": {"unguarded:Fetch:NONE-for-FENCED_LEADER_EPOCH"},
	"member-not-fenced":  {"unguarded:OffsetCommit:NONE-for-UNKNOWN_MEMBER_ID", "unguarded:OffsetCommit:NONE-for-ILLEGAL_GENERATION"},
	"producer-not-fenced": {
		"unguarded:Produce:NONE-for-INVALID_PRODUCER_EPOCH", "unguarded:EndTxn:NONE-for-PRODUCER_FENCED",
	},
}

func marksOfFailure(f *checkers.Failure) []string {
	marks := slices.Concat([]string{f.ID}, f.Aliases(), sameGuarantee[f.ID])
	if sequence := f.Root.Facts.Sequence; sequence != nil {
		return append(marks, marksOfResponse(sequence.Request, sequence.Sentence, sequence.Consequence)...)
	}
	request, errors, _ := strings.Cut(f.Root.Facts.Symptom, " ")
	return append(marks, marksOfResponse(request, errors, "")...)
}

func marksOfCheck(x probe.Result) []string {
	request := x.API
	if readBack := requestName.FindString(x.Why); readBack != "" { // that one has given the wrong response
		request = readBack
	}
	return marksOfResponse(request, x.Why, x.Consequence)
}

func marksOfResponse(request, sentence, consequence string) (marks []string) {
	if request == "" {
		return nil
	}
	request = strings.ToLower(request) // franz-go writes ID where Kafka writes Id
	if errors := errorName.FindAllString(sentence, -1); errors != nil {
		slices.Sort(errors)
		marks = append(marks, request+": "+strings.Join(slices.Compact(errors), " "))
	}
	if consequence != "" {
		marks = append(marks, request+": "+consequence)
	}
	return marks
}
