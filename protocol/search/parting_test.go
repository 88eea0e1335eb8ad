package search_test

import (
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history/failure"
	"soak/internal/testkit/longtest"
	"soak/protocol/search"
)

// refuseCommits is an old bug, which parts most tests of commits early.
func refuseCommits(resp kmsg.Response) {
	if r, is := resp.(*kmsg.OffsetCommitResponse); is {
		for _, topic := range r.Topics {
			for i := range topic.Partitions {
				topic.Partitions[i].ErrorCode = kerr.UnknownMemberID.Code
			}
		}
	}
}

func TestAChangeBehindAnOldBugShowsAndAccusesNobody(t *testing.T) {
	play := func(shift int64) failure.Try {
		hasCommitted := false
		o := options(t, func(_ *tampered, _ kmsg.Request, resp kmsg.Response) error {
			refuseCommits(resp)
			hasCommitted = hasCommitted || resp.Key() == kmsg.OffsetCommit.Int16()
			if r, is := resp.(*kmsg.OffsetFetchResponse); is && hasCommitted {
				for _, group := range r.Groups {
					for _, topic := range group.Topics {
						for i := range topic.Partitions {
							topic.Partitions[i].Offset += shift
						}
					}
				}
			}
			return nil
		})
		o.Tests = testsOf("commits/OffsetCommit-2", "")
		return run(t, o).Tries[0]
	}
	old, changed := play(0), play(7)
	if old.PartedAt == 0 || old.PartedAt != changed.PartedAt || slices.Equal(placesOf(old), placesOf(changed)) {
		t.Errorf("want one parting, and other responses after it: %+v and %+v", old, changed)
	}
	for _, s := range changed.Symptoms {
		if s.Step > changed.PartedAt && s.IsHarmful() {
			t.Errorf("after the parting: %s", s.Sentence)
		}
	}
}

// What a test knows of the server's objects must bear any state after a parting.
func TestEachTestGoesOnAfterAnyRefusedChange(t *testing.T) {
	longtest.Medium(t)
	changes := 0
	o := options(t, func(_ *tampered, _ kmsg.Request, resp kmsg.Response) error {
		const every = 3
		if changes++; changes%every != 0 {
			return nil
		}
		refuseCommits(resp)
		switch r := resp.(type) {
		case *kmsg.JoinGroupResponse:
			r.ErrorCode = kerr.InconsistentGroupProtocol.Code
		case *kmsg.EndTxnResponse:
			r.ErrorCode = kerr.InvalidTxnState.Code
		case *kmsg.DeleteTopicsResponse:
			r.Topics = nil
		case *kmsg.ProduceResponse:
			for _, topic := range r.Topics {
				for i := range topic.Partitions {
					topic.Partitions[i].ErrorCode = kerr.InvalidRecord.Code
				}
			}
		}
		return nil
	})
	o.Tests = slices.DeleteFunc(testsOf("", ""), func(name string) bool { return search.PlotOf(name) != "" })
	tries := run(t, o).Tries
	parted := slices.DeleteFunc(slices.Clone(tries), func(try failure.Try) bool { return try.PartedAt == 0 })
	if len(tries) != len(o.Tests) || len(parted) < len(tries)/4 {
		t.Errorf("%d tries of %d tests, of which %d have gone on after a parting", len(tries), len(o.Tests), len(parted))
	}
}
