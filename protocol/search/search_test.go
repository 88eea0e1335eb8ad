package search_test

import (
	"errors"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/testkit/longtest"
	"soak/protocol/search"
)

func TestTheUnchangedBrokerHasNoDifferences(t *testing.T) {
	longtest.Medium(t)
	o := options(t, nil)
	o.Sequences = 150
	r := run(t, o)
	if len(r.Findings) > 0 || r.Sequences != o.Sequences || r.Restarts == 0 {
		t.Errorf("%d sequences with %d restarts found %+v", r.Sequences, r.Restarts, r.Findings)
	}
	for _, version := range r.Tallies {
		if version.Why == "" && version.Compared == 0 {
			t.Errorf("%s v%d was never judged", version.Request, version.Version)
		}
	}
}

func TestASeedRepeats(t *testing.T) {
	report := func() *search.Report {
		o := options(t, nil)
		o.Sequences = 6
		return run(t, o)
	}
	if a, b := report(), report(); !reflect.DeepEqual(a, b) || a.Requests < 300 {
		t.Errorf("one search sent %d requests, and the other %d", a.Requests, b.Requests)
	}
}

// cannotCreateAgain is KAFKA-14337.
func cannotCreateAgain(c *tampered, _ kmsg.Request, resp kmsg.Response) error {
	switch r := resp.(type) {
	case *kmsg.DeleteTopicsResponse:
		for _, t := range r.Topics {
			if t.ErrorCode == 0 && strings.Contains(*t.Topic, ".") {
				c.notes[*t.Topic] = true
			}
		}
	case *kmsg.CreateTopicsResponse:
		for i, t := range r.Topics {
			if c.notes[t.Topic] && t.ErrorCode == 0 {
				r.Topics[i].ErrorCode = kerr.UnknownServerError.Code
			}
		}
	}
	return nil
}

func forgetsOffsets(c *tampered, req kmsg.Request, resp kmsg.Response) error {
	if commit, is := req.(*kmsg.OffsetCommitRequest); is {
		c.notes[commit.Group] = !c.restarted
	}
	if r, is := resp.(*kmsg.OffsetFetchResponse); is && c.restarted {
		for _, g := range r.Groups {
			for _, t := range g.Topics {
				for i := 0; i < len(t.Partitions) && c.notes[g.Group]; i++ {
					t.Partitions[i].Offset = -1
				}
			}
		}
	}
	return nil
}

func crashesInOneVersion(c *tampered, req kmsg.Request, _ kmsg.Response) error {
	if r, is := req.(*kmsg.SyncGroupRequest); is && r.Version == 2 {
		c.crash = errors.New("panic: index out of range")
		return search.ErrClosed
	}
	return nil
}

// failingFrom advertises more versions of a request than it serves.
func failingFrom(key kmsg.Key, version int16) defect {
	return func(_ *tampered, req kmsg.Request, _ kmsg.Response) error {
		if req.Key() == int16(key) && req.GetVersion() >= version {
			return search.ErrClosed
		}
		return nil
	}
}

var defects = []struct {
	name      string
	defect    defect
	signature string
	harm      search.Harm
	steps     int // at most
}{
	{"never responds", losing(kmsg.DescribeGroups, search.ErrWaiting), "DescribeGroups:no-response", search.Unanswered, 1},
	{"closes the connection", losing(kmsg.AddOffsetsToTxn, search.ErrClosed), "AddOffsetsToTxn:a-closed-connection", search.Unanswered, 2},
	{"lacks its newest Metadata", failingFrom(kmsg.Metadata, 11), "Metadata:a-closed-connection", search.Unanswered, 2},
	{"lacks its newest FindCoordinator", failingFrom(kmsg.FindCoordinator, 3), "FindCoordinator:a-closed-connection", search.Unanswered, 1},
	{"always times out", on(func(r *kmsg.DeleteTopicsResponse) {
		for i := range r.Topics {
			r.Topics[i].ErrorCode = kerr.RequestTimedOut.Code
		}
	}), "DeleteTopics:REQUEST_TIMED_OUT-for-NONE", search.Refused, 2},
	{"fails each change of a config", on(func(r *kmsg.IncrementalAlterConfigsResponse) {
		for i := range r.Resources {
			r.Resources[i].ErrorCode = kerr.UnknownServerError.Code
		}
	}), "IncrementalAlterConfigs:UNKNOWN_SERVER_ERROR-for-NONE", search.Refused, 2},
	{"cannot create a topic again", cannotCreateAgain, "CreateTopics:UNKNOWN_SERVER_ERROR-for-NONE", search.Refused, 3},
	// Two generations take up to five steps, if each member must first ask for its id.
	{"lets an old generation commit", on(func(r *kmsg.OffsetCommitResponse) {
		for _, t := range r.Topics {
			for i, p := range t.Partitions {
				if p.ErrorCode == kerr.IllegalGeneration.Code {
					t.Partitions[i].ErrorCode = 0
				}
			}
		}
	}), "OffsetCommit:NONE-for-ILLEGAL_GENERATION", search.Unguarded, 7},
	{"forgets offsets", forgetsOffsets, "OffsetFetch.Offset", search.Forgotten, 12},
	{"crashes", crashesInOneVersion, "SyncGroup:crash", search.Crash, 3},
}

func TestDefectsAreFoundShrunkAndRepeated(t *testing.T) {
	longtest.Medium(t)
	for _, c := range defects {
		t.Run(c.name, func(t *testing.T) {
			o := options(t, c.defect)
			o.Sequences, o.Outages = 40, false // only a restart of all nodes compares a server with itself
			found := harmful(run(t, o))
			i := slices.IndexFunc(found, func(f search.Finding) bool { return f.Signature == c.signature })
			if i < 0 || found[i].Harm != c.harm || len(found[i].Steps) > c.steps || len(found) > 3 {
				t.Fatalf("want %s (%s) in %d steps at most, and little else; got %+v", c.signature, c.harm, c.steps, found)
			}
			again, sound := options(t, c.defect), options(t, nil)
			again.Steps, sound.Steps = found[i].Steps, found[i].Steps
			if got := harmful(run(t, again)); len(got) != 1 || got[0].Signature != c.signature {
				t.Errorf("its steps %q give %+v", again.Steps, got)
			}
			if got := run(t, sound).Findings; len(got) > 0 {
				t.Errorf("without the defect, its steps give %+v", got)
			}
		})
	}
}

func TestAFindingDoesNotHideWhatLiesBehindIt(t *testing.T) {
	longtest.Medium(t)
	first := on(func(r *kmsg.CreateTopicsResponse) {
		for i := range r.Topics {
			r.Topics[i].NumPartitions += 7
		}
	})
	second := losing(kmsg.EndTxn, search.ErrClosed)
	o := options(t, func(c *tampered, req kmsg.Request, resp kmsg.Response) error {
		return errors.Join(first(c, req, resp), second(c, req, resp))
	})
	o.Sequences = 40
	found := harmful(run(t, o))
	if len(found) != 2 || found[0].Request != "EndTxn" || found[1].Request != "CreateTopics" || found[1].Seen < 10 {
		t.Errorf("got %+v", found)
	}
}

func TestADifferenceThatDoesNotRepeatIsNoFinding(t *testing.T) {
	once := false
	o := options(t, on(func(r *kmsg.ProduceResponse) {
		if p := &r.Topics[0].Partitions[0]; !once && p.ErrorCode == 0 {
			once, p.ErrorCode = true, kerr.RequestTimedOut.Code
		}
	}))
	o.Sequences = 5
	if r := run(t, o); len(harmful(r)) > 0 || r.Unrepeated != 1 {
		t.Errorf("%d did not repeat; found %+v", r.Unrepeated, r.Findings)
	}
}

func TestStepsThatCannotBePlayedProveNothing(t *testing.T) {
	o := options(t, nil)
	o.Steps = []string{create, heartbeat}
	if r := run(t, o); r.Open != 1 {
		t.Errorf("a heartbeat of nobody left %d open", r.Open)
	}
	for _, steps := range [][]string{{"start the last broker"}, {killOne, killOne}, {killOne, restarted}} {
		o := options(t, nil)
		o.Steps = steps
		if _, err := search.Run(t.Context(), o); err == nil || !strings.Contains(err.Error(), "cannot") {
			t.Errorf("%q: %v", steps, err)
		}
	}
}

func TestNoVersionIsNewerThanItsLimit(t *testing.T) {
	o := options(t, nil)
	o.Sequences, o.Releases = 5, []string{"", "2.8"}
	for _, version := range run(t, o).Tallies {
		newer := version.Request == "Fetch" && version.Version > 12 || version.Request == "ListTransactions"
		if newer && (version.Sent > 0 || !strings.Contains(version.Why, "older release")) || version.Request == "Fetch" && version.Version == 12 && version.Sent == 0 {
			t.Errorf("%+v", version)
		}
	}
}

// Kafka gives these responses.
func TestTheReferenceBrokerRespondsLikeKafka(t *testing.T) {
	var partitions, timeout int32
	o := options(t, func(_ *tampered, _ kmsg.Request, resp kmsg.Response) error {
		switch r := resp.(type) {
		case *kmsg.CreateTopicsResponse:
			partitions = r.Topics[0].NumPartitions
		case *kmsg.DescribeTransactionsResponse:
			timeout = r.TransactionStates[0].TimeoutMillis
		}
		return nil
	})
	o.Steps = []string{create, begin, transact, strings.Replace(resume, "{", "{TransactionTimeoutMillis: 500000, ", 1), inspect,
		`CreateTopics v7 {Topics: [{Topic: $d, NumPartitions: 5, ReplicationFactor: 3}], ValidateOnly: true}`}
	if run(t, o); partitions != 5 || timeout != 500_000 {
		t.Errorf("a validated topic has %d partitions, and a resumed producer the timeout %d", partitions, timeout)
	}
}
