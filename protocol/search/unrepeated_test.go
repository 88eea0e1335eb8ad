package search_test

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/protocol/search"
)

// responseNumber applies a defect to one response of a kind, counted from 1.
func responseNumber(n int, key kmsg.Key, d defect) defect {
	return func(c *tampered, req kmsg.Request, resp kmsg.Response) error {
		if req.Key() != int16(key) {
			return nil
		}
		if n--; n != 0 {
			return nil
		}
		return d(c, req, resp)
	}
}

// inFirstPlay applies a defect until the step create is repeated.
func inFirstPlay(d defect) defect {
	return func(c *tampered, req kmsg.Request, resp kmsg.Response) error {
		if r, is := req.(*kmsg.CreateTopicsRequest); is && r.Topics[0].NumPartitions == 2 {
			c.notes[r.Topics[0].Topic] = true
		}
		if len(c.notes) != 1 {
			return nil
		}
		return d(c, req, resp)
	}
}

const fetchOffset = `OffsetFetch v7 {Group: $g1, Topics: [{Topic: $c, Partitions: [0]}]}`

func TestHarmThatDoesNotRepeatIsKeptWithItsSteps(t *testing.T) {
	first, retry := writeAs("p1", "0", ""), writeAs("p1", "$sequence(p1)-1", "")
	weakWrite := `Produce v9 {Acks: 1, Topics: [{Topic: $c, Partitions: [{Partition: 0, Records: {Records: [{Time: $time}]}}]}]}`
	for name, c := range map[string]struct {
		defect defect
		steps  []string
		proven bool
	}{
		"a retry gets a second offset": {responseNumber(2, kmsg.Produce, field(kmsg.Produce, "BaseOffset", plus(1))), of(create, getID, first, retry), true},
		"two batches get one offset":   {responseNumber(2, kmsg.Produce, field(kmsg.Produce, "BaseOffset", always(0))), of(create, write, write), true},
		"the first had acks=1":         {responseNumber(2, kmsg.Produce, field(kmsg.Produce, "BaseOffset", always(0))), of(create, weakWrite, write), false},
		"a hole in the log":            {responseNumber(1, kmsg.Fetch, withoutBatch(1)), of(create, write, write, write, read), true},
		"a commit is lost":             {inFirstPlay(field(kmsg.OffsetFetch, "Offset", always(-1))), of(create, commit, fetchOffset), true},
		"an end that is too high":      {inFirstPlay(field(kmsg.ListOffsets, "Offset", plus(1))), of(create, write, strings.Replace(maximum, "-3", "-1", 1)), false},
		"a read fails":                 {inFirstPlay(instead(kmsg.Fetch, success, kerr.UnknownServerError)), of(create, write, read), false},
		"a valid write is refused":     {responseNumber(2, kmsg.Produce, instead(kmsg.Produce, success, kerr.InvalidRecord)), of(create, write, write), false},
	} {
		found := run(t, inexact(t, c.defect, c.steps...)).Findings
		if len(found) != 1 || found[0].Unconfirmed == c.proven || len(found[0].Steps) != len(c.steps) {
			t.Errorf("%s: %+v", name, found)
		}
	}
}

func TestWhatARaceExplainsIsOnlyCounted(t *testing.T) {
	for name, o := range map[string]search.Options{
		"a retriable error": inexact(t, responseNumber(2, kmsg.Produce, instead(kmsg.Produce, success, kerr.RequestTimedOut)), create, write, write),
		"a read that lags":  inexact(t, inFirstPlay(field(kmsg.Fetch, "HighWatermark", plus(1))), create, write, read),
		"a new topic":       inexact(t, inFirstPlay(instead(kmsg.Produce, success, kerr.InvalidRecord)), create, write),
	} {
		if r := run(t, o); len(r.Findings) > 0 || r.Unrepeated != 1 {
			t.Errorf("%s: %d unrepeated, %+v", name, r.Unrepeated, r.Findings)
		}
	}
}

func TestDroppedMetadataHarmsDataUnlessTheProfileSaysSo(t *testing.T) {
	withMetadata := `OffsetCommit v8 {Group: $g1, Topics: [{Topic: $c, Partitions: [{Partition: 0, Offset: 1, Metadata: "m"}]}]}`
	for name, c := range map[string]struct {
		commit   string
		got      *string
		excused  bool
		findings int
	}{
		"null":                      {withMetadata, nil, false, 1},
		"empty":                     {withMetadata, new(""), false, 1},
		"null where there was none": {commit, nil, false, 0},
		"the profile says so":       {withMetadata, new(""), true, 0},
		"but not another string":    {withMetadata, new("x"), true, 1},
	} {
		o := inexact(t, on(func(r *kmsg.OffsetFetchResponse) { r.Topics[0].Partitions[0].Metadata = c.got }), create, c.commit, fetchOffset)
		o.NoCommitMetadata = c.excused
		if found := harmful(run(t, o)); len(found) != c.findings {
			t.Errorf("%s: %+v", name, found)
		}
	}
}

func TestALogMayResetOnlyAProducerWhoseBatchesAreGone(t *testing.T) {
	written := of(create, begin, transact, trimAll, abort)
	for name, c := range map[string]struct {
		field    string
		value    int64
		steps    []string
		findings int
	}{
		"its sequence":                {"LastSequence", -1, append(written, killAll), 0},
		"its timestamp":               {"LastTimestamp", -1, append(written, killAll), 0},
		"its coordinator's epoch":     {"CoordinatorEpoch", -1, append(written, killAll), 0},
		"its open transaction":        {"CurrentTxnStartOffset", -1, of(create, begin, transact, trimAll, killAll), 0},
		"not its epoch":               {"ProducerEpoch", -1, append(written, killAll), 1},
		"not without a restart":       {"LastSequence", -1, of(create, getID, writeAs("p1", "0", ""), trimAll), 1},
		"not while it has a batch":    {"LastSequence", -1, of(create, write, getID, writeAs("p1", "0", ""), trim, killAll), 1},
		"not after its next batch":    {"LastSequence", -1, append(written, killAll, transact), 1},
		"not for another's deletions": {"LastSequence", -1, append(written, getID, writeAs("p1", "0", ""), killAll), 1},
	} {
		o := options(t, field(kmsg.DescribeProducers, c.field, always(c.value)))
		o.Steps = append(c.steps, producers)
		if found := harmful(run(t, o)); len(found) != c.findings {
			t.Errorf("%s: %+v", name, found)
		}
	}
}
