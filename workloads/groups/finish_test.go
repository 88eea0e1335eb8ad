package groups

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"soak/history"
	"soak/workloads/connect"
	"soak/workloads/groups/internal/script"
	"soak/workloads/internal/wire"
	"soak/workloads/workload"
)

// unreachable is a cluster to which no connection opens.
type unreachable struct{ workload.Connector }

func (unreachable) NewClient(options ...kgo.Opt) (*kgo.Client, error) {
	return kgo.NewClient(append(options, kgo.DisableClientMetrics())...)
}

func (unreachable) Access() (map[int32]string, connect.Access) {
	return map[int32]string{1: "n1:9092"}, connect.Access{Dial: func(context.Context, string, string) (net.Conn, error) {
		return nil, errors.New("no route")
	}}
}

func TestAGroupThatStaysBehindGetsNewMembers(t *testing.T) {
	ends := []history.PartitionOffset{{TopicPartition: p0, Offset: 10}, {TopicPartition: p1}} // p1 is empty
	for name, c := range map[string]struct {
		ends       []history.PartitionOffset
		old, fresh int64 // how far the old members get, and the new ones
		want       []string
	}{
		"caught up":       {ends, 10, 0, []string{"ok []"}},
		"no ends":         {nil, 10, 0, []string{"unknown []"}},
		"clients stopped": {ends, 7, 10, []string{"failed [orders-0 at 7]", "left kafka-go", "started franz-go", "replaced: ok []"}},
		"group stuck":     {ends, 7, 7, []string{"failed [orders-0 at 7]", "left kafka-go", "started franz-go", "replaced: failed [orders-0 at 7]"}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var got []string
				o := &observer{highest: map[history.TopicPartition]int64{p0: c.old}}
				env := &workload.Env{Connector: unreachable{}, Topics: []history.TopicInfo{{Name: "orders", Partitions: 2}}}
				env.Now = func() int64 { return time.Now().UnixNano() }
				env.Record = func(op *history.Operation) {
					switch p := op.Payload().(type) {
					case *history.MemberOp:
						if got = append(got, fmt.Sprintf("%s %s", p.Change, op.Library)); op.Library == history.FranzGo {
							o.highest[p0] = c.fresh
						}
					case *history.GroupEndOp:
						got = append(got, fmt.Sprintf("%s%s %v", map[bool]string{true: "replaced: "}[p.Replaced], op.Outcome, p.Behind))
					}
				}
				s := &settings{Session: 3 * time.Second}
				g := &group{Group: s.group(flavourKafkaGo, env.Topics), env: env, site: wire.NewSite(env), name: "g", seats: make([]*member, 1), observer: o}
				defer g.empty(script.LeaveWithin)
				if err := errors.Join(g.fill(), g.drain(t.Context(), c.ends)); err != nil {
					t.Fatal(err)
				}
				if want := append([]string{"started kafka-go"}, c.want...); !slices.Equal(got, want) {
					t.Errorf("got %q, want %q", got, want)
				}
			})
		})
	}
}
