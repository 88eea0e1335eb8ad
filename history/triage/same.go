package triage

import (
	"cmp"
	"strings"
)

// SameDefect reports whether two findings, each with its rank, show one defect. If both have a
// place in the server's code, that decides. Otherwise one request must be wrong in the same way.
func (f *Facts) SameDefect(rank Rank, other *Facts, otherRank Rank) bool {
	if f.Place != "" && other.Place != "" {
		return f.Place == other.Place
	}
	// Many defects spoil the same field, and one that loses data must not hide among them.
	isOneLoss := (rank == Loss) != (otherRank == Loss)
	return !isOneLoss && sameResponse(f, other)
}

// sameResponse reports whether the same request was answered wrongly in the same way.
func sameResponse(a, b *Facts) bool {
	if a.Request == "" || !strings.EqualFold(a.Request, b.Request) || a.Got != b.Got {
		return false
	}
	if (a.Odd == "") != (b.Odd == "") { // one defect cannot both need an odd request, and do without
		return false
	}
	switch a.Got {
	case "":
		return a.Field != "" && strings.EqualFold(a.Field, b.Field)
	case "NONE":
		return a.Due != "" && checkBehind(a.Due) == checkBehind(b.Due)
	case "UNKNOWN_SERVER_ERROR": // any exception gives this code
		return a.Odd == b.Odd
	}
	return a.Due == b.Due || a.Due == "" || b.Due == ""
}

// sameCheck has the errors that one check of a server gives instead of another, by the state or the
// version of the request.
var sameCheck = map[string]string{
	"UNKNOWN_PRODUCER_ID": "OUT_OF_ORDER_SEQUENCE_NUMBER",
	"PRODUCER_FENCED":     "INVALID_PRODUCER_EPOCH",
}

func checkBehind(code string) string { return cmp.Or(sameCheck[code], code) }
