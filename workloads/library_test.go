package workloads

import (
	"context"
	"net"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/workloads/connect"
)

func eachLibrary(t *testing.T, test func(*testing.T, history.Library)) {
	for _, name := range history.LibraryNames() {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, history.Library(name))
		})
	}
}

// The version on the wire proves the label: kafka-go speaks Produce up to version 8.
func TestTheRecordedLibraryIsTheOneThatWrote(t *testing.T) {
	for name, tc := range map[string]struct {
		cfg     Config
		want    history.Library
		version int16
	}{
		"default":            {Config{}, history.KafkaGo, 8},
		"chosen":             {Config{Library: history.FranzGo}, history.FranzGo, 9},
		"franz-go's options": {Config{Options: []kgo.Opt{kgo.ClientID("x")}}, history.FranzGo, 9},
	} {
		b, _ := newLeader(t, always(0))
		tc.cfg.Addrs = map[int32]string{1: b.addr()}
		op := produceOp("p1", 1, 0, 0, 2)
		newClients(t, tc.cfg).Do(t.Context(), op)
		sent := askedFor[*kmsg.ProduceRequest](b)
		if op.Library != tc.want || len(sent) != 1 || sent[0].Version != tc.version || sent[0].TimeoutMillis != 2500 {
			t.Errorf("%s: recorded %q, want %q with version %d; sent %+v", name, op.Library, tc.want, tc.version, sent)
		}
	}
}

func TestProduceReachesALeaderThatJoinedLater(t *testing.T) {
	eachLibrary(t, func(t *testing.T, library history.Library) {
		joined, _ := newLeader(t, always(0))
		known := newFakeBroker(t, func(kmsg.Request) kmsg.Response { return joined.metadata(4, "orders") })
		op := produceOp("p1", 1, 0, 0, 2)
		newClients(t, Config{Library: library, Addrs: map[int32]string{2: known.addr()}}).Do(t.Context(), op)
		if op.Outcome != history.OK || op.Node != 1 {
			t.Errorf("%q (%s) at node %d, want ok at node 1", op.Outcome, op.Error, op.Node)
		}
	})
}

func TestAnAnswerAboutAnotherPartitionAcknowledgesNothing(t *testing.T) {
	eachLibrary(t, func(t *testing.T, library history.Library) {
		b, _ := newLeader(t, always(0))
		b.alter(func(resp kmsg.Response) {
			if r, ok := resp.(*kmsg.ProduceResponse); ok {
				r.Topics[0].Partitions[0].Partition++
			}
		})
		op := produceOp("p1", 1, 0, 0, 2)
		newClients(t, Config{Library: library, Addrs: map[int32]string{1: b.addr()}}).Do(t.Context(), op)
		if op.Outcome != history.Unknown {
			t.Errorf("%q (%s), want unknown", op.Outcome, op.Error)
		}
	})
}

func TestBothLibrariesDialThroughAccess(t *testing.T) {
	eachLibrary(t, func(t *testing.T, library history.Library) {
		b, _ := newLeader(t, always(0))
		tunnel := connect.Access{Dial: func(ctx context.Context, network, _ string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, network, b.addr())
		}}
		op := produceOp("p1", 1, 0, 0, 2)
		newClients(t, Config{Library: library, Access: tunnel, Addrs: map[int32]string{1: closedPort(t)}}).Do(t.Context(), op)
		if op.Outcome != history.OK {
			t.Errorf("%q (%s), want ok", op.Outcome, op.Error)
		}
	})
}
