package families

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestWhatAFactMayBeAfterItsRequests(t *testing.T) {
	// The fact begins as "0". Request number n sets it to n.
	for _, c := range []struct {
		outcomes []outcome
		allowed  string
	}{
		{[]outcome{accepted}, "1"},
		{[]outcome{refused}, "0"},
		{[]outcome{unclear}, "01"},
		{[]outcome{unclear, accepted}, "2"},
		{[]outcome{unanswered, accepted}, "12"},
		{[]outcome{accepted, refused, unclear}, "13"},
	} {
		l := ledgerOf(facts{"k": "0"})
		for i, came := range c.outcomes {
			l.record([]effect{{"k", string(rune('1' + i))}}, came, nil)
		}
		allowed := ""
		for _, value := range "0123" {
			if _, isWrong := l.firstWrong(facts{"k": string(value)}); !isWrong {
				allowed += string(value)
			}
		}
		if _, isWrong := l.firstWrong(facts{}); allowed != c.allowed || !isWrong {
			t.Errorf("%v allows %q, want %q and never none", c.outcomes, allowed, c.allowed)
		}
	}
}

func TestAFactThatNobodyHasSetIsWrong(t *testing.T) {
	if key, isWrong := ledgerOf(nil).firstWrong(facts{"k": "1"}); !isWrong || key != "k" {
		t.Error(key, isWrong)
	}
}

func TestTheOutcomeOfARequestWithSeveralItems(t *testing.T) {
	with := func(whole int16, items ...int16) kmsg.Response {
		topic := kmsg.AlterShareGroupOffsetsResponseTopic{}
		for _, code := range items {
			topic.Partitions = append(topic.Partitions, kmsg.AlterShareGroupOffsetsResponseTopicPartition{ErrorCode: code})
		}
		return &kmsg.AlterShareGroupOffsetsResponse{ErrorCode: whole, Topics: []kmsg.AlterShareGroupOffsetsResponseTopic{topic}}
	}
	invalid := kerr.InvalidRequest.Code
	for i, c := range []struct {
		resp kmsg.Response
		want outcome
	}{
		{with(0, 0, 0), accepted},
		{with(0, invalid, invalid), refused},
		{with(invalid, 0), refused},
		{with(0, invalid, 0), unclear},
		{with(0, kerr.RequestTimedOut.Code), unclear},
		{nil, unanswered},
	} {
		if got := outcomeOf(c.resp); got != c.want {
			t.Errorf("case %d: got %d, want %d", i, got, c.want)
		}
	}
}

func TestOnlyTheLastOpenValueSettlesAFact(t *testing.T) {
	for seen, mayGoBack := range map[string]bool{"old": true, "new": false} {
		l := ledgerOf(facts{"k": "old"})
		l.record([]effect{{"k", "new"}}, unclear, nil)
		l.narrow(facts{"k": seen})
		_, oldIsWrong := l.firstWrong(facts{"k": "old"})
		_, newIsWrong := l.firstWrong(facts{"k": "new"})
		if oldIsWrong == mayGoBack || newIsWrong {
			t.Errorf("after %q: %v", seen, l["k"].allowed)
		}
	}
}
