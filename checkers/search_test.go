package checkers

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/history/traffic"
)

func TestNeverSentCountsTheLoadAndStaysShort(t *testing.T) {
	advertised := []history.SearchTally{
		{Request: "SASLHandshake", Why: "no login"}, {Request: "Fetch", Version: 4, Sent: 1}, {Request: "Fetch", Version: 5},
		{Request: "InitProducerID"}, {Request: "EndTxn", Version: 1}, {Request: "EndTxn", Version: 2},
	}
	ofLoad := []traffic.Count{{Request: traffic.Request(kmsg.InitProducerID), Sent: 1}}
	if got, want := neverSent(advertised, ofLoad), "EndTxn, SASLHandshake, Fetch v5"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	advertised = append(advertised, history.SearchTally{Request: "Vote"})
	if got, want := neverSent(advertised, nil), "InitProducerID, EndTxn, Vote, 1 more kind, 1 request version"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
