package groups

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"soak/history"
	"soak/workloads/connect"
	"soak/workloads/groups/internal/script"
	"soak/workloads/internal/wire"
	"soak/workloads/protocol"
	"soak/workloads/workload"
)

// rig is a member on a scripted library. Its log has deliveries, changes and commits in order.
type rig struct {
	workload.Connector
	*member
	records chan []record

	mu  sync.Mutex
	log []string
}

func (*rig) Access() (map[int32]string, connect.Access) { return nil, connect.Access{} }

func newRig() *rig {
	r := &rig{records: make(chan []record)}
	env := &workload.Env{Connector: r, Now: func() int64 { return time.Now().UnixNano() }, Record: func(op *history.Operation) {
		switch p := op.Payload().(type) {
		case *history.DeliveryOp:
			r.note("%d to %d", p.From, p.To)
		case *history.MemberOp:
			r.note("%s", p.Change)
		}
	}}
	r.member = newMember(&group{env: env, name: "g"}, wire.NewSite(env).Line("m"), "")
	r.tenures.give(both)
	go r.run(r)
	return r
}

func (r *rig) note(format string, args ...any) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.log = append(r.log, fmt.Sprintf(format, args...))
}

func (r *rig) poll(ctx context.Context) []record {
	select {
	case records := <-r.records:
		return records
	case <-ctx.Done():
		return nil
	}
}

func (r *rig) commit(_ context.Context, last []record) {
	r.note("commit %d", last[0].offset+1)
	<-r.line.Thawed()
}

func (*rig) close() {}

func (r *rig) deliver(offsets ...int64) {
	var records []record
	for _, offset := range offsets {
		records = append(records, record{TopicPartition: p0, offset: offset, tenure: polled(r.tenures, p0)})
	}
	r.records <- records
	synctest.Wait()
}

func TestWhatAMemberRecordsAndCommits(t *testing.T) {
	for name, c := range map[string]struct {
		script func(*rig)
		want   []string
	}{
		"gaps and repeats stay visible": {
			func(r *rig) { r.deliver(0, 1); r.deliver(2, 5, 5); r.leave(script.LeaveWithin) },
			[]string{"0 to 3", "5 to 6", "5 to 6", "commit 6", "left"},
		},
		"a delivery has one tenure": {
			func(r *rig) { r.deliver(0); r.tenures.give(both); r.deliver(1); r.leave(script.LeaveWithin) },
			[]string{"0 to 1", "1 to 2", "commit 2", "left"},
		},
		"a crash commits nothing": {
			func(r *rig) { r.deliver(0, 1); r.crash() },
			[]string{"0 to 2", "crashed"},
		},
		"a lost partition is not committed": {
			func(r *rig) { r.deliver(0); r.tenures.take(both); r.leave(script.LeaveWithin) },
			[]string{"0 to 1", "left"},
		},
		"a stall holds a commit, and processes nothing": {
			func(r *rig) {
				r.deliver(0)
				ctx, wake := context.WithCancel(context.Background())
				go r.stall(ctx, time.Hour)
				synctest.Wait()
				r.deliver(1)
				wake()
				synctest.Wait()
				r.crash()
			},
			[]string{"stalled", "0 to 1", "commit 1", "resumed", "1 to 2", "crashed"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := newRig()
				c.script(r)
				if !slices.Equal(r.log, c.want) {
					t.Errorf("got %q, want %q", r.log, c.want)
				}
			})
		})
	}
}

func TestAMemberRecordsWhichRecordsItGot(t *testing.T) {
	const run = 7
	sent := &history.Operation{Produce: &history.ProduceOp{Topic: p0.Topic, Partition: p0.Partition, Producer: 3, FirstSeq: 10, Count: 3}}
	value := func(run uint64, i int) []byte {
		return (&protocol.Values{RunHash: run, Bytes: 64}).Append(nil, sent, i)
	}
	env := &workload.Env{Connector: &rig{}, RunHash: run, Now: func() int64 { return 1 }}
	m := newMember(&group{env: env, name: "g"}, wire.NewSite(env).Line("m"), "")
	for offset, v := range [][]byte{value(run, 0), value(run, 1), nil, value(run, 1), value(run+1, 2)} {
		m.process([]record{{TopicPartition: p0, offset: int64(offset), value: v, marker: v == nil}})
	}
	want := &history.DeliveryOp{
		Group: "g", TopicPartition: p0, To: 5,
		Got: &history.Delivered{
			Spans: []history.Span{{Offset: 0, Producer: 3, Seq: 10, Count: 2}, {Offset: 3, Producer: 3, Seq: 11, Count: 1}},
			Bad:   []history.BadRecord{{Offset: 4, Why: protocol.BadOtherRun}},
		},
	}
	if diff := cmp.Diff(want, m.unrecorded[p0].Payload()); diff != "" {
		t.Error(diff)
	}
}
