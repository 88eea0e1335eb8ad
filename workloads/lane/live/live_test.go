package live

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/workloads/connect"
	"soak/workloads/lane"
	"soak/workloads/protocol"
	"soak/workloads/workload"
)

// unreachable is a cluster to which no client can be made.
type unreachable struct{ workload.Connector }

func (unreachable) Access() (map[int32]string, connect.Access) { return nil, connect.Access{} }

func (unreachable) Values() protocol.Values { return protocol.Values{} }

func (unreachable) NewClient(...kgo.Opt) (*kgo.Client, error) { return nil, errors.New("no client") }

func (unreachable) Ask(context.Context, *kgo.Client, int32, kmsg.Request, time.Duration) (kmsg.Response, bool, error) {
	panic("asked without a client")
}

type script func(lane.Client)

func (s script) Lanes(lane.Site) []lane.Lane {
	return []lane.Lane{{Client: "a", Run: s}, {Client: "b", Run: s}}
}

// loaded returns an actor whose load is over, and what it records.
func loaded(t *testing.T, s script) (workload.Actor, *[]*history.Operation) {
	var ops []*history.Operation
	a, err := Actor(&workload.Env{
		Connector: unreachable{}, Now: func() int64 { return time.Now().UnixNano() }, Record: func(op *history.Operation) { ops = append(ops, op) },
	}, s)
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()
	if err := a.Run(ctx); err != nil {
		t.Fatal(err)
	}
	return a, &ops
}

func TestFinishWaitsForTheLanes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, ops := loaded(t, func(c lane.Client) {
			for !c.LoadOver() {
				c.Sleep(time.Minute)
			}
			op := lane.Begin(c, "last", 1)
			_, err := c.Ask(1, kmsg.NewPtrMetadataRequest(), time.Second)
			op.Outcome = lane.Lost(err)
			lane.End(c, op)
		})
		if err := a.Finish(t.Context()); err != nil || len(*ops) != 2 || (*ops)[0].Outcome != history.Failed {
			t.Errorf("got %v, %+v; want two operations that surely failed", err, *ops)
		}
	})
}

// A record that was under way may be in a log, and must not look like a phantom.
func TestARunThatEndsEarlyRecordsWhatIsUnderWay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, ops := loaded(t, func(c lane.Client) {
			defer lane.End(c, lane.Begin(c, "slow", 1))
			c.Sleep(time.Hour)
			t.Error("the lane went on after the run")
		})
		if err := a.Close(t.Context()); err != nil || len(*ops) != 2 || (*ops)[0].Outcome != history.Unknown {
			t.Errorf("got %v, %+v; want two operations of unknown outcome", err, *ops)
		}
	})
}
