package probe

import (
	"context"
	"encoding/binary"
	"io"
	"net"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/roster"
	"soak/internal/testkit/foreign"
	"soak/internal/testkit/longtest"
)

// flawed lists the results that are wrong or not tested.
func flawed(r *Report) []string {
	return summaries(slices.DeleteFunc(slices.Clone(r.Results), func(x Result) bool {
		return x.Outcome != Wrong && x.Outcome != NotTested
	}))
}

func wantFlawed(t *testing.T, r *Report, want ...string) {
	t.Helper()
	if got := flawed(r); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q:\n%s", got, want, strings.Join(lines(r, Wrong, NotTested), "\n"))
	}
}

// lateConn responds to acks=0, but only after the response to the next request.
type lateConn struct {
	net.Conn
	unanswered []byte // the correlation id
	due        []byte
}

func (c *lateConn) Write(frame []byte) (int, error) {
	const keyAt, versionAt, correlationAt, bodyAt = 4, 6, 8, 19 // after the client id and no tags
	req := kmsg.ProduceRequest{Version: int16(binary.BigEndian.Uint16(frame[versionAt:]))}
	if binary.BigEndian.Uint16(frame[keyAt:]) == 0 && req.IsFlexible() && req.ReadFrom(frame[bodyAt:]) == nil && req.Acks == 0 {
		c.unanswered = slices.Clone(frame[correlationAt : correlationAt+4])
	}
	return c.Conn.Write(frame)
}

func (c *lateConn) Read(b []byte) (int, error) {
	if len(c.due) == 0 && c.unanswered != nil {
		size := make([]byte, 4)
		if _, err := io.ReadFull(c.Conn, size); err != nil {
			return 0, err
		}
		next := make([]byte, binary.BigEndian.Uint32(size))
		if _, err := io.ReadFull(c.Conn, next); err != nil {
			return 0, err
		}
		c.due, c.unanswered = slices.Concat(size, next, []byte{0, 0, 0, 5}, c.unanswered, []byte{0}), nil
	}
	if len(c.due) == 0 {
		return c.Conn.Read(b)
	}
	// One byte at a time, so that no reader gets the late response with the one before it.
	n := copy(b, c.due[:1])
	c.due = c.due[n:]
	return n, nil
}

func TestALateResponseToAcksZeroSpoilsNoOtherCheck(t *testing.T) {
	longtest.Medium(t)
	t.Parallel()
	c := start(t, 1, recordsOnly)
	c.Access.Dial = func(ctx context.Context, network, addr string) (net.Conn, error) {
		conn, err := new(net.Dialer).DialContext(ctx, network, addr)
		return &lateConn{Conn: conn}, err
	}
	wantFlawed(t, c.full(t), "acks-0 wrong failure")
}

// closesFirst closes the connection for the first requests of a kind.
func closesFirst(key kmsg.Key, requests int32) foreign.Quirk {
	var seen atomic.Int32
	return func(req kmsg.Request, next foreign.Handler) (kmsg.Response, error) {
		if kmsg.Key(req.Key()) == key && seen.Add(1) <= requests {
			return nil, foreign.ErrClose
		}
		return next(req)
	}
}

func TestASlowStartIsNoFinding(t *testing.T) {
	longtest.Medium(t)
	t.Parallel()
	r := start(t, 1, recordsOnly, closesFirst(kmsg.ApiVersions, 6), closesFirst(kmsg.Metadata, 10)).full(t)
	wantFlawed(t, r)
	if r.Abilities.Client != "" || r.Survey.NoVersionZero {
		t.Errorf("a version is blamed: %+v", r.Abilities)
	}
}

func TestWhatWorksAloneIsWrongOnlyIfItHarmsData(t *testing.T) {
	longtest.Medium(t)
	t.Parallel()
	var refused, shifted atomic.Bool
	c := start(t, 1, recordsOnly,
		fetchedPartitions(func(version int16, p *kmsg.FetchResponseTopicPartition) {
			if version == 12 && !refused.Swap(true) {
				p.ErrorCode = kerr.InvalidRequest.Code
			}
		}),
		foreign.OnResponse(func(resp *kmsg.ListOffsetsResponse) {
			if resp.Version == 6 && !shifted.Swap(true) {
				resp.Topics[0].Partitions[0].Offset++
			}
		}))
	c.Tests = true
	r := c.full(t)
	wantFlawed(t, r, "fetch not tested ", "list-offsets wrong data")
	if r.Tests != "" {
		t.Errorf("it offers a test that passes:\n%s", r.Tests)
	}
}

func TestARequestThatClosesConnectionsBlocksNoOtherCheck(t *testing.T) {
	longtest.Medium(t)
	t.Parallel()
	beyondTheEnd := func(req kmsg.Request, next foreign.Handler) (kmsg.Response, error) {
		if fetch, is := req.(*kmsg.FetchRequest); is && fetch.Topics[0].Partitions[0].FetchOffset >= 1000 {
			return nil, foreign.ErrClose
		}
		return next(req)
	}
	c := start(t, 1, beyondTheEnd, foreign.Without(kmsg.FindCoordinator))
	c.Limit = "2.4" // fewer versions to try
	wantFlawed(t, c.full(t), "fetch-beyond-end wrong hang")
}

func TestWrongOffsetsAreNotTakenForLostOrRepeatedRecords(t *testing.T) {
	longtest.Medium(t)
	t.Parallel()
	r := start(t, 1, produced(func(p *kmsg.ProduceResponseTopicPartition) { p.BaseOffset = 0 })).full(t)
	want := []string{"acks-all wrong data", "acks-1 wrong data", "offset-order wrong data"}
	if got := summaries(r.WorstFirst()); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// deadlocking is a node that Fetch v7 stops for good, except for ApiVersions.
type deadlocking struct {
	t     *testing.T
	stuck atomic.Bool
}

func (n *deadlocking) Running() context.Context { return context.Background() }

func (n *deadlocking) Restart(context.Context) ([]string, error) {
	n.stuck.Store(false)
	return start(n.t, 1, recordsOnly).Bootstrap, nil
}

// stuckConn times out at once, so that the test needs no clock.
type stuckConn struct {
	net.Conn
	node *deadlocking
}

func (c stuckConn) Write(frame []byte) (int, error) {
	key, version := kmsg.Key(binary.BigEndian.Uint16(frame[4:])), binary.BigEndian.Uint16(frame[6:])
	c.node.stuck.CompareAndSwap(false, key == kmsg.Fetch && version == 7)
	if c.node.stuck.Load() && key != kmsg.ApiVersions {
		return 0, os.ErrDeadlineExceeded
	}
	return c.Conn.Write(frame)
}

func TestADeadlockIsOneFinding(t *testing.T) {
	longtest.Medium(t)
	t.Parallel()
	n := &deadlocking{t: t}
	s := Server{Prefix: "soak-", Timeout: patient, Disposable: true, Nodes: n}
	s.Bootstrap, _ = n.Restart(t.Context())
	s.Access.Dial = func(ctx context.Context, network, addr string) (net.Conn, error) {
		conn, err := new(net.Dialer).DialContext(ctx, network, addr)
		return stuckConn{conn, n}, err
	}
	r, err := Full(t.Context(), s)
	if got := lines(r, Wrong); err != nil || len(got) != 1 || !strings.Contains(got[0], "Fetch [7]: Fetch makes a node stop responding") {
		t.Errorf("%q, %v", lines(r, Wrong, NotTested), err)
	}
}

// bound are nodes that advertise other ports than those at which Soak asks them.
type bound []roster.Node

func (bound) Running() context.Context                  { return context.Background() }
func (bound) Restart(context.Context) ([]string, error) { return nil, nil }
func (b bound) Roster() []roster.Node                   { return b }

func TestANodeMayAdvertiseThePortThatItBinds(t *testing.T) {
	t.Parallel()
	c := start(t, 3, foreign.OnResponse(func(resp *kmsg.MetadataResponse) {
		for i, b := range resp.Brokers {
			resp.Brokers[i].NodeID, resp.Brokers[i].Port = b.NodeID+10, b.NodeID // nobody dials it
		}
	}))
	var nodes bound
	for i, addr := range c.Bootstrap {
		nodes = append(nodes, roster.Node{Number: int32(i + 1), Addrs: []string{addr, hostPort("127.0.0.1", int32(i+1))}})
	}
	c.Nodes = nodes
	p := newProber(c.Server, true, nil)
	defer p.conns.close()
	p.ctx, p.seed, p.served, p.Logf = t.Context(), c.Bootstrap[0], served{kmsg.Metadata: {1, 9}}, t.Logf
	trial := p.begin(check{}, anyVersion)
	if err := trial.poll(trial.allNodesListed); err != nil {
		t.Error(err)
	}
}

func committedPartitions(change func(p *kmsg.OffsetFetchResponseGroupTopicPartition)) foreign.Quirk {
	return foreign.OnResponse(func(resp *kmsg.OffsetFetchResponse) {
		for _, g := range resp.Groups {
			for _, topic := range g.Topics {
				for i := range topic.Partitions {
					change(&topic.Partitions[i])
				}
			}
		}
	})
}

func TestForgottenFieldsAreFound(t *testing.T) {
	longtest.Medium(t)
	t.Parallel()
	type partition = kmsg.OffsetFetchResponseGroupTopicPartition
	var loaded atomic.Bool
	for name, c := range map[string]struct {
		quirks []foreign.Quirk
		want   []string
	}{
		"zeros": {
			[]foreign.Quirk{
				foreign.OnResponse(func(resp *kmsg.FindCoordinatorResponse) {
					resp.NodeID = 0
					for i := range resp.Coordinators {
						resp.Coordinators[i].NodeID = 0
					}
				}),
				committedPartitions(func(p *partition) {
					p.LeaderEpoch = 0
					if p.Partition == 1 {
						p.Offset = 0
					}
				}),
				foreign.OnResponse(func(resp *kmsg.DescribeGroupsResponse) { resp.Groups[0].ProtocolType = "range" }),
				fetchedPartitions(func(_ int16, p *kmsg.FetchResponseTopicPartition) { p.LogStartOffset = p.HighWatermark }),
			},
			[]string{
				"fetch-log-start wrong failure", "coordinator-id wrong hang", "describe-group wrong failure",
				"uncommitted-partition wrong data", "commit-leader-epoch wrong data",
			},
		},
		"epochs that only Metadata counts": {
			[]foreign.Quirk{foreign.OnResponse(func(resp *kmsg.MetadataResponse) {
				for _, topic := range resp.Topics {
					for i := range topic.Partitions {
						topic.Partitions[i].LeaderEpoch += 50
					}
				}
			})},
			[]string{"fetch-leader-epoch wrong data"},
		},
		"errors instead of no commit": {
			[]foreign.Quirk{committedPartitions(func(p *partition) {
				switch {
				case p.Offset == none && p.Partition == 0:
					p.ErrorCode = kerr.GroupIDNotFound.Code
				case !loaded.Swap(true):
					p.ErrorCode = kerr.CoordinatorLoadInProgress.Code
				}
			})},
			[]string{"passing-error wrong failure", "no-committed-offset wrong failure"},
		},
		"a partition is left out": {
			[]foreign.Quirk{foreign.OnResponse(func(resp *kmsg.OffsetFetchResponse) {
				if len(resp.Groups) > 0 && resp.Groups[0].Topics[0].Partitions[0].Partition == 1 {
					resp.Groups[0].Topics = nil
				}
			})},
			[]string{"uncommitted-partition wrong hang"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			server := start(t, 1, append(c.quirks, foreign.Without(kmsg.InitProducerID))...)
			server.Tests = true
			r := server.full(t)
			wantFlawed(t, r, c.want...)
			for _, x := range r.WorstFirst() {
				if x.Test == "" && x.Check != passingError {
					t.Errorf("%s has no Go test", x.Name)
				}
			}
			if left := slices.Concat(server.has(t), r.Left); len(left) > 0 {
				t.Errorf("left behind: %q", left)
			}
		})
	}
}

// The server misplaces only the start of a long log, and a test has few of the probe's writes.
func TestAGoTestThatWouldPassIsNotOffered(t *testing.T) {
	longtest.Medium(t)
	t.Parallel()
	c := start(t, 1, recordsOnly, fetchedPartitions(func(_ int16, p *kmsg.FetchResponseTopicPartition) {
		if p.HighWatermark > 8*perWrite {
			p.LogStartOffset = 1
		}
	}))
	c.Tests = true
	r := c.full(t)
	wantFlawed(t, r, "fetch-log-start wrong failure")
	if r.Tests != "" {
		t.Errorf("it offers a test that passes:\n%s", r.Tests)
	}
}
