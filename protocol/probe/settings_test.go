package probe

import (
	"cmp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/testkit/foreign"
	"soak/internal/testkit/longtest"
	"soak/internal/text/hinted"
)

// showing has the brokers show these settings alone, each as NAME=VALUE.
func showing(settings ...string) foreign.Quirk {
	return foreign.OnResponse(func(resp *kmsg.DescribeConfigsResponse) {
		r := &resp.Resources[0]
		r.Configs = nil
		for _, setting := range settings {
			name, value, _ := strings.Cut(setting, "=")
			r.Configs = append(r.Configs, kmsg.DescribeConfigsResponseResourceConfig{Name: name, Value: &value})
		}
	})
}

// onlyIf answers with a refusal where a condition holds.
func onlyIf[R kmsg.Request](holds func(R) bool, refusal func(R) kmsg.Response) foreign.Quirk {
	return instead(func(req R) kmsg.Response {
		if !holds(req) {
			return nil
		}
		return refusal(req)
	})
}

// forgetsIDs invites each member in version 4, and then refuses so many of them.
func forgetsIDs(times int32) foreign.Quirk {
	var refused atomic.Int32
	return onlyIf(func(r *kmsg.JoinGroupRequest) bool { return r.Version == 4 && refused.Load() < times },
		func(r *kmsg.JoinGroupRequest) kmsg.Response {
			if r.MemberID == "" {
				return &kmsg.JoinGroupResponse{ErrorCode: kerr.MemberIDRequired.Code, MemberID: "m"}
			}
			refused.Add(1)
			return &kmsg.JoinGroupResponse{ErrorCode: kerr.UnknownMemberID.Code}
		})
}

func timeoutsUpTo(millis int32) []foreign.Quirk {
	return []foreign.Quirk{
		onlyIf(func(r *kmsg.JoinGroupRequest) bool { return r.SessionTimeoutMillis > millis },
			func(*kmsg.JoinGroupRequest) kmsg.Response {
				return &kmsg.JoinGroupResponse{ErrorCode: kerr.InvalidSessionTimeout.Code}
			}),
		onlyIf(func(r *kmsg.InitProducerIDRequest) bool {
			return r.TransactionalID != nil && r.TransactionTimeoutMillis > millis
		},
			func(*kmsg.InitProducerIDRequest) kmsg.Response {
				return &kmsg.InitProducerIDResponse{ErrorCode: kerr.InvalidTransactionTimeout.Code}
			}),
	}
}

func produced(change func(*kmsg.ProduceResponseTopicPartition)) foreign.Quirk {
	return foreign.OnResponse(func(resp *kmsg.ProduceResponse) { change(&resp.Topics[0].Partitions[0]) })
}

func fromVersionZero(keys ...kmsg.Key) foreign.Quirk {
	return foreign.OnResponse(func(resp *kmsg.ApiVersionsResponse) {
		for i, k := range resp.ApiKeys {
			if slices.Contains(keys, kmsg.Key(k.ApiKey)) {
				resp.ApiKeys[i].MinVersion = 0
			}
		}
	})
}

// servedAs has the broker answer older versions of a request as the oldest that it knows.
func servedAs(key kmsg.Key, oldest int16) foreign.Quirk {
	return func(req kmsg.Request, next foreign.Handler) (kmsg.Response, error) {
		v := req.GetVersion()
		if kmsg.Key(req.Key()) != key || v >= oldest {
			return next(req)
		}
		req.SetVersion(oldest)
		resp, err := next(req)
		if err == nil {
			resp.SetVersion(v)
		}
		return resp, err
	}
}

// zooKeeper keeps the offset of version 0 apart, or loses it.
func zooKeeper(keeps bool) []foreign.Quirk {
	var stored atomic.Int64
	stored.Store(none)
	return []foreign.Quirk{
		fromVersionZero(kmsg.OffsetCommit, kmsg.OffsetFetch), foreign.Without(kmsg.InitProducerID),
		onlyIf(func(r *kmsg.OffsetCommitRequest) bool { return r.Version == 0 }, func(r *kmsg.OffsetCommitRequest) kmsg.Response {
			if keeps {
				stored.Store(r.Topics[0].Partitions[0].Offset)
			}
			return &kmsg.OffsetCommitResponse{Topics: []kmsg.OffsetCommitResponseTopic{{Topic: r.Topics[0].Topic, Partitions: make([]kmsg.OffsetCommitResponseTopicPartition, 1)}}}
		}),
		onlyIf(func(r *kmsg.OffsetFetchRequest) bool { return r.Version == 0 }, func(*kmsg.OffsetFetchRequest) kmsg.Response {
			p := kmsg.OffsetFetchResponseTopicPartition{Offset: stored.Load()}
			if keeps && p.Offset == none {
				p.ErrorCode = kerr.UnknownTopicOrPartition.Code
			}
			return &kmsg.OffsetFetchResponse{Topics: []kmsg.OffsetFetchResponseTopic{{Partitions: []kmsg.OffsetFetchResponseTopicPartition{p}}}}
		}),
		servedAs(kmsg.OffsetCommit, 2),
	}
}

// emptyFetches answers the first Fetch of each version with nothing but a wait.
func emptyFetches(millis int32) foreign.Quirk {
	var seen [32]atomic.Bool
	return onlyIf(func(r *kmsg.FetchRequest) bool { return !seen[r.Version].Swap(true) },
		func(*kmsg.FetchRequest) kmsg.Response { return &kmsg.FetchResponse{ThrottleMillis: millis} })
}

var recordsOnly = foreign.Without(kmsg.FindCoordinator, kmsg.InitProducerID)

// Each refusal that a setting explains has a twin that it does not.
func TestOnlyWhatNoSettingExplainsIsWrong(t *testing.T) {
	longtest.Medium(t)
	t.Parallel()
	type quirks = []foreign.Quirk
	zstd := fetchedPartitions(func(version int16, p *kmsg.FetchResponseTopicPartition) {
		if version < firstWithZstd {
			p.ErrorCode = kerr.UnsupportedCompressionType.Code
		}
	})
	alwaysEmpty := instead(func(*kmsg.FetchRequest) kmsg.Response { return new(kmsg.FetchResponse) })
	tooLarge := produced(func(p *kmsg.ProduceResponseTopicPartition) { p.ErrorCode = kerr.MessageTooLarge.Code })
	noWrites := []string{"write, further checks", "read, all checks", "offsets, all checks"}
	shown := showing("group.max.session.timeout.ms=59000", "transaction.max.timeout.ms=59000", "compression.type=producer")
	for name, c := range map[string]struct {
		quirks                   quirks
		wrong, untested, differs []string
		says                     string // in a note, or as not offered
	}{
		"short timeouts":         {quirks: append(timeoutsUpTo(59_000), shown)},
		"short, hidden timeouts": {quirks: append(timeoutsUpTo(59_000), showing())},
		"a forgotten member id":  {quirks: quirks{forgetsIDs(1)}},
		"no member id is kept":   {quirks: quirks{forgetsIDs(1000)}, wrong: []string{"UNKNOWN_MEMBER_ID"}},
		"no timeout fits": {
			quirks:   append(timeoutsUpTo(1), showing()),
			untested: []string{"group.max.session.timeout.ms can cause that", "groups, further", "transaction.max.timeout.ms can cause that", "transactions, further"},
		},
		"refusals against the settings": {
			quirks:   append(timeoutsUpTo(50_000), shown, zstd),
			wrong:    []string{"UNSUPPORTED_COMPRESSION_TYPE", "INVALID_SESSION_TIMEOUT", "INVALID_TRANSACTION_TIMEOUT"},
			untested: []string{"groups, further", "transactions, further"},
		},
		"zstd":                      {quirks: quirks{recordsOnly, zstd, showing("compression.type=zstd")}, says: "[4 5 6 7 8 9]: with compression.type=zstd"},
		"ZooKeeper":                 {quirks: zooKeeper(true)},
		"ZooKeeper loses an offset": {quirks: zooKeeper(false), wrong: []string{"OffsetCommit [0]: OffsetFetch gives -1"}},
		"a quota":                   {quirks: quirks{recordsOnly, emptyFetches(1)}, says: "a quota throttles the probe: request_percentage"},
		"empty fetches":             {quirks: quirks{recordsOnly, alwaysEmpty}, wrong: []string{otherPartition}, untested: []string{"read, further"}},
		"one empty fetch":           {quirks: quirks{recordsOnly, emptyFetches(0)}, untested: []string{otherPartition + "; it worked when"}},
		"a short retention":         {quirks: quirks{recordsOnly, showing("log.retention.minutes=1")}, says: "topics have retention.ms=1800000"},
		"an old format":             {quirks: quirks{showing("log.message.format.version=0.10.2")}, untested: []string{"with log.message.format.version=0.10.2"}},
		"a small limit that stays": {
			quirks:   quirks{recordsOnly, tooLarge, showing("message.max.bytes=100"), foreign.WithoutSetting("max.message.bytes")},
			untested: append([]string{"max.message.bytes is 100"}, noWrites...),
		},
		"a large limit":     {quirks: quirks{recordsOnly, tooLarge, showing("message.max.bytes=2000")}, wrong: []string{"MESSAGE_TOO_LARGE"}, untested: noWrites},
		"a refused setting": {quirks: quirks{recordsOnly, foreign.WithoutSetting("segment.bytes")}, says: "it refuses segment.bytes=1048576: INVALID_CONFIG"},
		"harmless differences": {
			quirks: quirks{
				foreign.OnRequest(func(r *kmsg.CreateTopicsRequest) { r.Topics[0].Configs = r.Topics[0].Configs[:1] }),
				foreign.OnResponse(func(resp *kmsg.MetadataResponse) {
					for _, t := range resp.Topics {
						for i := range t.Partitions {
							t.Partitions[i].LeaderEpoch = -1
						}
					}
				}),
			},
			differs: []string{"leader epochs", "no key, on a compacted topic"},
		},
		"wrong offsets say nothing of ListOffsets": {
			quirks:   quirks{recordsOnly, showing("max.connections=2"), produced(func(p *kmsg.ProduceResponseTopicPartition) { p.BaseOffset = 0 })},
			wrong:    []string{"acks=all", "acks=1", "the order of offsets"},
			untested: []string{"several topics in one request", "at the end", "the start and the end", "offsets, further"},
		},
		"ignored epochs, and batches for old clients": {
			quirks: quirks{
				foreign.Without(kmsg.FindCoordinator), fromVersionZero(kmsg.Fetch), servedAs(kmsg.Fetch, 4),
				onlyIf(func(r *kmsg.ProduceRequest) bool {
					var b kmsg.RecordBatch
					return b.ReadFrom(r.Topics[0].Partitions[0].Records) == nil && b.ProducerEpoch == 1
				}, func(*kmsg.ProduceRequest) kmsg.Response {
					return &kmsg.ProduceResponse{Topics: []kmsg.ProduceResponseTopic{{Partitions: []kmsg.ProduceResponseTopicPartition{{ErrorCode: kerr.DuplicateSequenceNumber.Code}}}}}
				}),
			},
			wrong: []string{"Fetch [0 1 2 3]: it gives records in format 2", "a new epoch, Produce [12]: it takes new records for a retry"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			server := start(t, 1, c.quirks...)
			r := server.full(t)
			for outcome, want := range map[Outcome][]string{Wrong: c.wrong, NotTested: c.untested, Differs: c.differs} {
				if got := lines(r, outcome); !slices.EqualFunc(got, want, strings.Contains) {
					t.Errorf("%s:\n%s\nwant %q", outcome, strings.Join(got, "\n"), want)
				}
			}
			if said := strings.Join(append(lines(r, NotOffered), r.Notes...), "\n"); !strings.Contains(said, c.says) {
				t.Errorf("want %q in:\n%s", c.says, said)
			}
			if left := slices.Concat(server.has(t), r.Left); len(left) > 0 {
				t.Errorf("left behind: %q", left)
			}
		})
	}
}

func TestOnlyALeaseThatHasEndedExplainsAnExpiry(t *testing.T) {
	for _, c := range []struct {
		age  time.Duration
		code *kerr.Error
		want Outcome
	}{{2 * time.Hour, kerr.UnknownMemberID, NotTested}, {0, kerr.UnknownMemberID, Wrong}, {2 * time.Hour, kerr.InvalidRequest, Wrong}} {
		trial := new(prober).begin(check{}, anyVersion)
		trial.lease = lease{sessions, time.Now().Add(-c.age), time.Hour}
		if got := found(trial.explain(refusal(c.code.Code))); got.outcome != c.want {
			t.Errorf("%s after %v: %+v", c.code.Message, c.age, got)
		}
	}
}

func TestNothingIsCreatedThatWouldStay(t *testing.T) {
	longtest.Medium(t)
	t.Parallel()
	for want, quirk := range map[string]foreign.Quirk{
		"does not know DeleteTopics": foreign.Without(kmsg.DeleteTopics),
		"delete.topic.enable":        foreign.OnResponse(func(r *kmsg.DeleteTopicsResponse) { r.Topics[0].ErrorCode = kerr.TopicDeletionDisabled.Code }),
		"permission Delete": foreign.OnResponse(func(r *kmsg.DeleteRecordsResponse) {
			r.Topics[0].Partitions[0].ErrorCode = kerr.TopicAuthorizationFailed.Code
		}),
	} {
		c := start(t, 1, quirk)
		r, err := Full(t.Context(), c.Server)
		if left := c.has(t); err == nil || !strings.Contains(err.Error(), want) || !strings.Contains(hinted.Hint(err), "--keep-topic") || len(left)+len(r.Results) > 0 {
			t.Errorf("%s: %v; left behind: %q", want, err, left)
		}
	}
}

func TestTheSurveyKnowsThatVersionZeroIsUnreadable(t *testing.T) {
	t.Parallel()
	r, err := Short(t.Context(), start(t, 1, foreign.LayoutOf(kmsg.ApiVersions, 0, 3)).Server)
	if err != nil || !r.Survey.NoVersionZero || len(r.Survey.Brokers) != 1 {
		t.Errorf("%+v, %v", r.Survey, err)
	}
}

func TestTheSurveyReplacesARefusedReplicationFactor(t *testing.T) {
	t.Parallel()
	c := start(t, 3, foreign.OddReplicas)
	c.TopicReplicas = []int16{1, 2, 3}
	r, err := Short(t.Context(), c.Server)
	if err != nil {
		t.Fatal(err)
	}
	if got := r.Survey.OtherReplicas; len(got) != 1 || got[2] != 3 {
		t.Errorf("the substitutes are %v", got)
	}
	if left := c.has(t); len(left) > 0 {
		t.Errorf("%q are left", left)
	}
}

func TestNodesAreFoundByTheirAddresses(t *testing.T) {
	t.Parallel()
	var shift atomic.Int32
	c := start(t, 3, foreign.OnResponse(func(resp *kmsg.MetadataResponse) {
		for i := range resp.Brokers {
			resp.Brokers[i].NodeID += 1000
			resp.Brokers[i].Port = cmp.Or(shift.Load(), resp.Brokers[i].Port)
		}
	}))
	p := newProber(c.Server, true, nil)
	defer p.conns.close()
	p.ctx, p.seed, p.served, p.Logf = t.Context(), c.Bootstrap[0], served{kmsg.Metadata: {1, 9}}, t.Logf
	trial := p.begin(check{}, anyVersion)
	if err := trial.poll(trial.allNodesListed); err != nil {
		t.Errorf("other ids: %v", err)
	}
	shift.Store(1) // nobody dials it
	if err := trial.allNodesListed(); err == nil || !strings.Contains(err.Error(), "the ids are [1001 1002 1003]") {
		t.Errorf("other addresses: %v", err)
	}
}
