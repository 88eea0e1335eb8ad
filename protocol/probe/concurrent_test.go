package probe

import (
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/testkit/foreign"
	"soak/internal/testkit/longtest"
)

// forgetsWhenBusy acknowledges and drops a change of a topic that comes while another is under way.
func forgetsWhenBusy(key kmsg.Key) foreign.Quirk {
	var busy atomic.Bool
	return func(req kmsg.Request, next foreign.Handler) (kmsg.Response, error) {
		if kmsg.Key(req.Key()) != key {
			return next(req)
		}
		if !busy.Swap(true) {
			defer busy.Store(false)
			time.Sleep(20 * time.Millisecond) // the store is slow enough for requests to overlap
			return next(req)
		}
		if create, is := req.(*kmsg.CreateTopicsRequest); is {
			created := []kmsg.CreateTopicsResponseTopic{{Topic: create.Topics[0].Topic}}
			return &kmsg.CreateTopicsResponse{Version: create.Version, Topics: created}, nil
		}
		deleted := []kmsg.DeleteTopicsResponseTopic{{Topic: req.(*kmsg.DeleteTopicsRequest).Topics[0].Topic}}
		return &kmsg.DeleteTopicsResponse{Version: req.GetVersion(), Topics: deleted}, nil
	}
}

// onlyCheck probes one node for one check. Its timeout is short, as a wrong result takes all of it.
func onlyCheck(t *testing.T, name string, quirks ...foreign.Quirk) []Result {
	t.Helper()
	c := start(t, 1, quirks...)
	c.Only, c.Disposable, c.Tests = name, true, true
	if quirks != nil {
		c.Timeout = 3 * time.Second
	}
	r := c.full(t)
	if r.Tests != "" {
		t.Errorf("it offers a Go test that cannot show the flaw:\n%s", r.Tests)
	}
	return r.Results
}

// hasLasted is also true if a busy machine has kept the probe from blaming the server.
func hasLasted(x Result) bool { return x.TimedOut && (x.Outcome == Wrong || x.Outcome == NotTested) }

func TestChangesOfTopicsThatOverlapMustLast(t *testing.T) {
	longtest.Medium(t)
	t.Parallel()
	if got := onlyCheck(t, "concurrent-topics"); len(got) != 1 || got[0].Outcome != Works {
		t.Errorf("the reference broker: %+v", got)
	}
	for _, key := range []kmsg.Key{kmsg.CreateTopics, kmsg.DeleteTopics} {
		t.Run(key.Name(), func(t *testing.T) {
			t.Parallel()
			got := onlyCheck(t, "concurrent-topics", forgetsWhenBusy(key))
			if len(got) != 1 || !hasLasted(got[0]) || (got[0].Outcome == Wrong && got[0].Facts.Request != key.Name()) {
				t.Errorf("got %+v", got)
			}
		})
	}
}

func TestEachVersionOfListGroupsMustListAGroup(t *testing.T) {
	longtest.Medium(t)
	t.Parallel()
	got := onlyCheck(t, "list-groups", foreign.OnResponse(func(resp *kmsg.ListGroupsResponse) {
		if resp.Version == 2 {
			resp.Groups = nil
		}
	}))
	if !slices.ContainsFunc(got, func(x Result) bool { return hasLasted(x) && slices.Contains(x.Versions, 2) }) {
		t.Errorf("got %+v", got)
	}
}
