package probe

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/broker"
	"soak/broker/api"
	"soak/drivers/ports"
	"soak/internal/kafka/request"
	"soak/internal/kafka/tap"
	"soak/internal/testkit/foreign"
	"soak/internal/testkit/longtest"
	"soak/internal/text/hinted"
	"soak/workloads/connect"
)

// patient keeps a busy machine from looking like a silent server.
const patient = time.Minute

// cluster is the reference broker behind proxies.
type cluster struct {
	Server
	honest atomic.Bool // the quirks are off
}

func start(t *testing.T, nodes int, quirks ...foreign.Quirk) *cluster {
	t.Helper()
	c := &cluster{Server: Server{Prefix: "soak-test-", Brokers: nodes, Timeout: patient}}
	chosen, err := ports.Choose(2 * nodes)
	if err != nil {
		t.Fatal(err)
	}
	peers := map[int32]string{}
	for i := range nodes {
		peers[int32(i+1)] = chosen[nodes+i].Addr()
	}
	var switched []foreign.Quirk
	for _, q := range quirks {
		switched = append(switched, func(req kmsg.Request, next foreign.Handler) (kmsg.Response, error) {
			if c.honest.Load() {
				return next(req)
			}
			return q(req, next)
		})
	}
	ctx, stop := context.WithCancelCause(context.Background())
	var running sync.WaitGroup
	for i := range nodes {
		front, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { front.Close() })
		go foreign.Serve(front, chosen[i].Addr(), switched...)
		o := broker.Options{
			ID: int32(i + 1), Data: t.TempDir(), Listen: chosen[i].Addr(), Advertise: front.Addr().String(), Peers: peers,
			SessionTimeout: patient, ReplicaLag: patient, ElectionInterval: 2 * patient, Flush: "none", Stdout: io.Discard,
		}
		running.Go(func() {
			if err := broker.Run(ctx, o); err != nil {
				t.Errorf("broker %d: %v", o.ID, err)
			}
		})
		c.Bootstrap = append(c.Bootstrap, o.Advertise)
	}
	t.Cleanup(func() {
		stop(broker.ErrAtOnce)
		running.Wait()
		for _, p := range chosen {
			p.Release()
		}
	})
	c.honest.Store(true)
	defer c.honest.Store(false)
	admin := c.admin(t)
	for until := time.Now().Add(patient); time.Now().Before(until); time.Sleep(20 * time.Millisecond) {
		if resp, err := request.Metadata().RequestWith(t.Context(), admin.client.SeedBrokers()[0]); err == nil && len(resp.Brokers) == nodes {
			return c
		}
	}
	t.Fatal("the brokers did not start")
	return nil
}

type admin struct {
	*kadm.Client
	client *kgo.Client
}

func (c *cluster) admin(t *testing.T) admin {
	t.Helper()
	client, err := kgo.NewClient(kgo.SeedBrokers(c.Bootstrap...))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.Close)
	return admin{kadm.NewClient(client), client}
}

// has lists the topics, groups and open transactions of the cluster.
func (c *cluster) has(t *testing.T) []string {
	t.Helper()
	c.honest.Store(true)
	admin := c.admin(t)
	topics, err := admin.ListTopics(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	groups, err := admin.ListGroups(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	open, err := admin.ListTransactions(t.Context(), nil, []string{"Ongoing"})
	if err != nil {
		t.Fatal(err)
	}
	return slices.Concat(topics.Names(), groups.Groups(), open.TransactionalIDs())
}

func (c *cluster) full(t *testing.T) *Report {
	t.Helper()
	r, err := Full(t.Context(), c.Server)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func lines(r *Report, outcomes ...Outcome) (list []string) {
	for _, x := range r.Results {
		if slices.Contains(outcomes, x.Outcome) {
			list = append(list, fmt.Sprintf("%s, %s, %s %v: %s", x.Area, x.Check, x.API, x.Versions, x.Why))
		}
	}
	return list
}

// profile leaves out the line that depends on this machine's speed.
func profile(r *Report) (list []string) {
	for _, s := range r.Profile {
		if !strings.HasPrefix(s.Line, "timeouts") {
			list = append(list, s.Line)
		}
	}
	return list
}

func TestTheReferenceBrokerPassesInEveryVersion(t *testing.T) {
	t.Parallel()
	var sent sync.Map
	c := start(t, 3, func(req kmsg.Request, next foreign.Handler) (kmsg.Response, error) {
		sent.Store(versionOf{kmsg.Key(req.Key()), req.GetVersion()}, true)
		return next(req)
	})
	r := c.full(t)
	if bad := slices.Concat(lines(r, Wrong, NotTested), r.Left, profile(r)); len(bad) > 0 {
		t.Errorf("the reference broker does not pass:\n%s", strings.Join(bad, "\n"))
	}
	if got := lines(r, NotOffered); len(got) != 1 || !strings.Contains(got[0], "Produce [0 1 2]") {
		t.Errorf("not offered: %q", got)
	}
	for _, key := range tested {
		advertised, _ := api.Find(int16(key))
		for v := advertised.Min; v <= advertised.Max; v++ {
			_, was := sent.Load(versionOf{key, v})
			if !was || !slices.ContainsFunc(r.Results, func(x Result) bool { return x.API == key.Name() && slices.Contains(x.Versions, v) }) {
				t.Errorf("%s v%d is not tested", key.Name(), v)
			}
		}
	}
	works := Ability{Outcome: Works}
	if want := (Abilities{Brokers: 3, Replicas: 3, APIVersions: 5, Idempotence: works, Groups: works, Transactions: works, AutoCreation: works}); r.Abilities != want {
		t.Errorf("abilities %+v, want %+v", r.Abilities, want)
	}
	if left := c.has(t); len(left) > 0 {
		t.Errorf("left behind: %q", left)
	}
}

// instead answers the requests of one type without the broker.
func instead[R kmsg.Request](respond func(R) kmsg.Response) foreign.Quirk {
	return func(req kmsg.Request, next foreign.Handler) (kmsg.Response, error) {
		if r, is := req.(R); is {
			if resp := respond(r); resp != nil {
				resp.SetVersion(req.GetVersion())
				return resp, nil
			}
		}
		return next(req)
	}
}

func fetchedPartitions(change func(version int16, p *kmsg.FetchResponseTopicPartition)) foreign.Quirk {
	return foreign.OnResponse(func(resp *kmsg.FetchResponse) {
		for _, t := range resp.Topics {
			for i := range t.Partitions {
				change(resp.Version, &t.Partitions[i])
			}
		}
	})
}

// Each server has several flaws that do not hide each other. want has a part of each line that is
// not "works", in the report's order; no other line may be wrong or untested.
func TestFlawsAreNamed(t *testing.T) {
	longtest.Medium(t)
	var lagged atomic.Bool // one old high watermark is no flaw
	t.Parallel()
	for name, c := range map[string]struct {
		quirks          []foreign.Quirk
		wrong, untested []string
		unoffered       []string
		profile         []string
	}{
		"a young server": {
			quirks: []foreign.Quirk{
				foreign.ClosesWhenNamed, foreign.AlwaysCreates, foreign.LayoutOf(kmsg.CreateTopics, 1, 2),
				foreign.Without(kmsg.InitProducerID), foreign.OneBatchAFetch,
			},
			wrong: []string{
				"newer than the server, ApiVersions [5]: it closes the connection",
				`Metadata [4 5 6 7 8 9 10 11 12 13]: it ignores "do not auto-create"`,
				"CreateTopics [1]: the response is unreadable: 2",
			},
			unoffered: []string{"idempotence, a producer id, InitProducerID []: ApiVersions does not list", "transactions, "},
			profile:   []string{`client: "4.3"`, "idempotence: false"},
		},
		"the newest versions are broken": {
			quirks: []foreign.Quirk{
				foreign.ClosesFrom(kmsg.Metadata, 13), foreign.LayoutOf(kmsg.CreateTopics, 7, 6), foreign.ClosesFrom(kmsg.Fetch, 16),
				foreign.Without(kmsg.JoinGroup, kmsg.EndTxn),
			},
			wrong: []string{
				"the list of brokers, Metadata [13]: it closes", `auto-create", Metadata [13]: it closes`, "leaders, Metadata [13]: it closes",
				"CreateTopics [7]: the response is unreadable", "all records, Fetch [16 17]: it closes",
			},
			unoffered: []string{"groups, a group's coordinator, FindCoordinator []: ApiVersions does not list JoinGroup"},
			profile:   []string{`client: "2.7"`}, // CreateTopics 7 came with 2.8
		},
		"records and offsets are falsified": {
			quirks: []foreign.Quirk{
				foreign.StoresRetries,
				instead(func(req *kmsg.ProduceRequest) kmsg.Response {
					if req.Version != 1 {
						return nil
					}
					return &kmsg.ProduceResponse{}
				}),
				fetchedPartitions(func(version int16, p *kmsg.FetchResponseTopicPartition) {
					if p.AbortedTransactions = nil; version == 7 && len(p.RecordBatches) > 0 {
						p.RecordBatches[len(p.RecordBatches)-2]++
					}
					if version == 8 || version == 9 && !lagged.Swap(true) {
						p.HighWatermark--
					}
					if p.ErrorCode == kerr.OffsetOutOfRange.Code {
						p.ErrorCode = 0
					}
				}),
				foreign.OnResponse(func(resp *kmsg.ListOffsetsResponse) {
					if p := &resp.Topics[0].Partitions[0]; resp.Version == 3 && p.Offset > 0 {
						p.Offset--
					}
				}),
				instead(func(req *kmsg.ProduceRequest) kmsg.Response {
					if req.Acks != 0 {
						return nil
					}
					return req.ResponseKind()
				}),
			},
			wrong: []string{
				"acks=0, Produce [12]: it responds", "old format, Produce [1]: the response is not about", "Fetch [7]: its records cannot be read", "Fetch [8]: it returns records above its high watermark",
				"beyond the end, Fetch [17]: it gives no error", "ListOffsets [3]: it gives offset",
				"a retried write, Produce [12]: the retry is acknowledged at offset 2, and the first attempt at 0", "a gap in the sequence, Produce [12]: it acknowledges",
				"an old epoch, Produce [12]: it acknowledges",
				"read_committed gives the records of an aborted transaction", "a replaced producer, EndTxn [5]: read_committed gives them",
			},
		},
		"requests are acknowledged and dropped": {
			quirks: []foreign.Quirk{
				instead(func(req *kmsg.OffsetCommitRequest) kmsg.Response {
					if req.Version != 4 {
						return nil
					}
					return &kmsg.OffsetCommitResponse{Topics: []kmsg.OffsetCommitResponseTopic{{Topic: req.Topics[0].Topic, Partitions: make([]kmsg.OffsetCommitResponseTopicPartition, 1)}}}
				}),
				instead(func(req *kmsg.LeaveGroupRequest) kmsg.Response {
					if req.Version != 1 {
						return nil
					}
					return req.ResponseKind()
				}),
				foreign.OnResponse(func(resp *kmsg.CreateTopicsResponse) {
					if resp.Topics[0].ErrorCode == kerr.TopicAlreadyExists.Code {
						resp.Topics[0].ErrorCode = 0
					}
				}),
				foreign.OnRequest(func(req *kmsg.CreateTopicsRequest) {
					if req.Version == 3 {
						req.Topics[0].NumPartitions = 1
					}
				}),
				foreign.OnResponse(func(resp *kmsg.EndTxnResponse) {
					if resp.ErrorCode == kerr.ProducerFenced.Code {
						resp.ErrorCode, resp.ProducerID = 0, -1
					}
				}),
			},
			wrong: []string{
				"CreateTopics [3]: the topic has 1 partition instead of 2", "it acknowledges the creation again",
				"OffsetCommit [4]: OffsetFetch gives 5 instead of 6", "LeaveGroup [1]: the member still belongs", "it acknowledges the old producer's commit",
			},
		},
		"topics come only by auto-creation": {
			quirks:    []foreign.Quirk{foreign.Without(kmsg.CreateTopics, kmsg.FindCoordinator)},
			unoffered: []string{"create, a new topic, CreateTopics []: ApiVersions does not list"},
		},
		"the user may not write": {
			quirks: []foreign.Quirk{
				foreign.Without(kmsg.FindCoordinator, kmsg.InitProducerID),
				foreign.OnResponse(func(resp *kmsg.ProduceResponse) {
					resp.Topics[0].Partitions[0].ErrorCode = kerr.TopicAuthorizationFailed.Code
				}),
			},
			untested: []string{"the user lacks a permission: TOPIC_AUTHORIZATION_FAILED", "write, further checks", "read, all checks", "offsets, all checks"},
			profile:  []string{"idempotence: false"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			server := start(t, 1, c.quirks...)
			server.Tests = true
			r := server.full(t)
			for outcome, want := range map[Outcome][]string{Wrong: c.wrong, NotTested: c.untested} {
				if got := lines(r, outcome); !slices.EqualFunc(got, want, strings.Contains) {
					t.Errorf("%s:\n%s\nwant:\n%s", outcome, strings.Join(got, "\n"), strings.Join(want, "\n"))
				}
			}
			for _, want := range c.unoffered {
				if got := strings.Join(lines(r, NotOffered), "\n"); !strings.Contains(got, want) {
					t.Errorf("not offered:\n%s\nwant %q", got, want)
				}
			}
			for _, x := range r.Results {
				if x.Outcome == Wrong && slices.Contains([]string{x.Request, x.Response, x.Kafka, x.Consequence, x.Test}, "") {
					t.Errorf("a wrong result without its evidence: %+v", x)
				}
			}
			if !slices.Equal(profile(r), c.profile) {
				t.Errorf("profile lines %q, want %q", profile(r), c.profile)
			}
			if left := slices.Concat(server.has(t), r.Left); len(left) > 0 {
				t.Errorf("left behind: %q", left)
			}
		})
	}
}

func TestAShortProbeGivesTheAbilities(t *testing.T) {
	t.Parallel()
	var created atomic.Int32
	c := start(t, 3, foreign.ClosesFrom(kmsg.ApiVersions, 5), foreign.AlwaysCreates, foreign.Replicas(1), foreign.Without(kmsg.InitProducerID),
		foreign.OnRequest(func(*kmsg.CreateTopicsRequest) { created.Add(1) }),
		foreign.OnRequest(func(*kmsg.FindCoordinatorRequest) { t.Error("a short probe has the internal topics created") }))
	r, err := Short(t.Context(), c.Server)
	if err != nil {
		t.Fatal(err)
	}
	works, without := Ability{Outcome: Works}, Ability{NotOffered, "ApiVersions does not list InitProducerID"}
	want := Abilities{Brokers: 3, Replicas: 1, APIVersions: 4, Client: "4.3", AlwaysCreates: true, Idempotence: without, Groups: works, Transactions: without, AutoCreation: works}
	if r.Abilities != want {
		t.Errorf("abilities %+v, want %+v", r.Abilities, want)
	}
	if left := c.has(t); len(left) > 0 || created.Load() != 1 {
		t.Errorf("%d topics were created, and %q are left", created.Load(), left)
	}
}

func TestAnInterruptedProbeRemovesWhatItMade(t *testing.T) {
	t.Parallel()
	for _, at := range []kmsg.Key{kmsg.CreateTopics, kmsg.SyncGroup, kmsg.TxnOffsetCommit} {
		t.Run(at.Name(), func(t *testing.T) {
			t.Parallel()
			ctx, interrupt := context.WithCancel(t.Context())
			defer interrupt()
			c := start(t, 1, func(req kmsg.Request, next foreign.Handler) (kmsg.Response, error) {
				if kmsg.Key(req.Key()) == at {
					interrupt() // while the request is on its way
				}
				return next(req)
			})
			r, err := Full(ctx, c.Server)
			if !errors.Is(err, context.Canceled) {
				t.Errorf("the probe ended with %v", err)
			}
			if left := slices.Concat(c.has(t), r.Left, lines(r, Wrong, NotTested)); len(left) > 0 {
				t.Errorf("left behind, or blamed on the server: %q", left)
			}
		})
	}
}

func TestWhatCannotBeRemovedIsNamed(t *testing.T) {
	longtest.Medium(t)
	t.Parallel()
	c := start(t, 1, foreign.Without(kmsg.DeleteTopics, kmsg.DeleteGroups, kmsg.EndTxn))
	c.Keep = true
	r := c.full(t)
	if bad := lines(r, Wrong, NotTested); len(bad) > 0 {
		t.Errorf("%q", bad)
	}
	left := c.has(t)
	for _, name := range left {
		if !slices.ContainsFunc(r.Left, func(line string) bool { return strings.Contains(line, name+":") }) {
			t.Errorf("%s is left, and the report has only %q", name, r.Left)
		}
	}
	if len(left) == 0 || len(left) != len(r.Left) {
		t.Errorf("%q are left, and the report has %q", left, r.Left)
	}
}

func TestASilentServerIsWrongAndAnAbsentOneIsAnError(t *testing.T) {
	longtest.Medium(t)
	t.Parallel()
	l, err := net.Listen("tcp", "127.0.0.1:0") // the kernel accepts, and nobody reads
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	r, err := Full(t.Context(), Server{Bootstrap: []string{l.Addr().String()}, Timeout: time.Second})
	if got := lines(r, Wrong); err != nil || len(got) != 1 || !strings.Contains(got[0], "no complete response in 1s") || r.Count(Works) > 0 {
		t.Errorf("%q, %v", got, err)
	}
	if r.Abilities.Idempotence.Outcome != NotTested || len(r.Profile) > 0 {
		t.Errorf("silence is taken for a refusal: %+v", r)
	}
	absent := Server{Bootstrap: []string{"nowhere:1"}, Timeout: time.Millisecond}
	absent.Access.Dial = func(context.Context, string, string) (net.Conn, error) { return nil, errors.New("refused") }
	if _, err := Full(t.Context(), absent); hinted.Hint(err) == "" {
		t.Errorf("the error has no hint: %v", err)
	}
}

// Kafka on a busy machine was once called wrong, because its writes took longer than the timeout.
func TestATimeoutAccusesOnlyAServerThatIsOtherwiseQuick(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, c := range []struct {
			slowest, waits time.Duration
			want           Outcome
		}{{time.Second, 10 * time.Second, Wrong}, {3 * time.Second, 24 * time.Second, NotTested}, {9 * time.Second, time.Minute, NotTested}} {
			p := &patience{timeout: 10 * time.Second}
			conns := newPool(connect.Access{Dial: func(context.Context, string, string) (net.Conn, error) {
				client, server := net.Pipe()
				go io.Copy(io.Discard, server)
				return client, nil
			}}, p)
			time.AfterFunc(9*time.Second, func() { p.saw(c.slowest) }) // another check's request
			began := time.Now()
			_, _, err := conns.exchange(t.Context(), "silent:1", request.APIVersions(0))
			if f := found(err); f.outcome != c.want || f.unusable != (c.want == Wrong) || time.Since(began) != c.waits {
				t.Errorf("with a step of %v: %+v after %v", c.slowest, f, time.Since(began))
			}
		}
	})
}

func TestACoordinatorThatStartsMakesTheProbePatient(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for code, want := range map[*kerr.Error]Outcome{kerr.NotCoordinator: Works, kerr.NotLeaderForPartition: Wrong} {
			p := &prober{Server: Server{Logf: t.Logf}, ctx: t.Context(), patience: &patience{timeout: 10 * time.Second}}
			ready := time.Now().Add(30 * time.Second)
			err := p.begin(check{}, anyVersion).poll(func() error {
				if time.Now().Before(ready) {
					return refusal(code.Code)
				}
				return nil
			})
			if found(err).outcome != want {
				t.Errorf("after 30 s of %s: %v", code.Message, err)
			}
		}
	})
}

func TestOnlyAServerWhoseWritesAreAllSlowGetsATimeout(t *testing.T) {
	for want, writes := range map[string][]time.Duration{
		"[]": {9 * time.Second, 9 * time.Second, 50 * time.Millisecond},
		"[{timeouts: {request: 9s} a write takes 2s or more, and a run waits 3s}]": {5 * time.Second, 2 * time.Second},
	} {
		p := &prober{writes: writes}
		if p.advise(); fmt.Sprint(p.report.Profile) != want {
			t.Errorf("writes of %v: %v", writes, p.report.Profile)
		}
	}
}

func TestNoLineIsSuggestedThatTheProfileHas(t *testing.T) {
	lacking := Abilities{Brokers: 3, Replicas: 1, Idempotence: Ability{Outcome: NotOffered}}
	all := []string{`client: "4.3"`, "replication: 1", "idempotence: false", "timeouts: {request: 9s}"}
	for _, c := range []struct {
		stated Stated
		want   []string
	}{
		{Stated{}, all},
		{Stated{Client: "4.4", Replication: 3, RequestTimeout: 4 * time.Second}, all},
		{Stated{Client: "3.5", Replication: 1, NoIdempotence: true, RequestTimeout: 9 * time.Second}, nil},
	} {
		p := &prober{
			Server: Server{Replicas: 3, Stated: c.stated}, report: Report{Abilities: lacking}, writes: []time.Duration{2 * time.Second},
			limit: func(int16) (int16, bool) { return 0, false }, served: served{kmsg.ApiVersions: {min: 0, max: 4}},
			flaws: map[versionOf]flaw{{kmsg.ApiVersions, 5}: misbehaves},
		}
		if p.advise(); !slices.EqualFunc(p.report.Profile, c.want, func(s Suggestion, line string) bool { return s.Line == line }) {
			t.Errorf("with %+v: %q", c.stated, p.report.Profile)
		}
	}
}

func FuzzTagsOfAHeader(f *testing.F) {
	f.Add([]byte{1, 0, 2, 7, 7, 9})
	f.Add([]byte{0xff, 0xff, 0xff, 0xff, 0x0f})
	f.Fuzz(func(t *testing.T, b []byte) {
		if rest, whole := tap.AfterTags(b); whole && len(rest) >= len(b) {
			t.Errorf("%x is left of %x", rest, b)
		}
	})
}

func TestGroupsAndTransactionsAreSuggestedAsTheyAre(t *testing.T) {
	for stated, want := range map[Stated][]string{
		{}:                 nil,
		{GroupsOpen: true}: {"groups: true"},
		{GroupsOpen: true, TransactionsOpen: true}: {"groups: true", "transactions: false"},
	} {
		found := Abilities{Groups: Ability{Outcome: Works}, Transactions: Ability{Outcome: NotOffered}}
		p := &prober{Server: Server{Stated: stated}, report: Report{Abilities: found}, limit: func(int16) (int16, bool) { return 0, false }}
		if p.advise(); !slices.Equal(profile(&p.report), want) {
			t.Errorf("with %+v: %q", stated, p.report.Profile)
		}
	}
}
