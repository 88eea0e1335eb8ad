package search

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/clientprotocol"
	"soak/internal/kafka/request"
)

// traits are what a server has of its own. The search asks for them once, and then holds the
// server to them.
type traits struct {
	versions         map[kmsg.Key][2]int16
	newestProduce    int16 // whatever may be sent
	newProtocol      bool  // of transactions
	alwaysCreates    bool  // Metadata creates a missing topic, whatever the request says
	noTopicIDs       bool  // Metadata gives none, so clients use names
	takesAssignments bool  // it replicates, and puts replicas where CreateTopics says
	addresses        map[int32]address
	clusterID        string
	sweep            time.Duration     // how often it looks for transactions that have timed out
	defaults         map[string]string // of topics' configs
	readOnly         []string          // of those
	refusedConfigs   []string          // for a new topic; only fixed tests ask for these
	ruled            []feature         // that it has, of those that only ruled sequences use
	memberSession    time.Duration     // in groups of KIP-848 and share groups; 0: it does not say
}

type address struct {
	host string
	port int32
}

// nearest is the version that stands in for one that the server lacks. Only an older one can:
// it has the same meaning, with fewer fields.
func (t *traits) nearest(k *kind, version int16) (int16, bool) {
	offered, has := t.versions[k.key]
	version = min(version, offered[1])
	return version, has && version >= offered[0] && unsent(k.key, version) == ""
}

// meeting is how long a new cluster may take for its first responses.
const meeting = 30 * time.Second

// until asks until the response has no error. It returns the last one, which may be nil.
func (st *stage) until(ctx context.Context, req kmsg.Request) (resp kmsg.Response) {
	c := st.cluster
	for end := c.Now().Add(meeting); ctx.Err() == nil && c.Crashed() == nil; c.Sleep(ctx, 100*time.Millisecond) {
		broker := c.Brokers()[0]
		if kindOf(kmsg.Key(req.Key())).route == toController {
			broker, st.led = st.controller(ctx, c.Brokers()), false
		}
		_, offered := st.traits.versions[kmsg.Key(req.Key())]
		resp = st.askFirst(ctx, broker, req)
		if resp != nil && !passing.has(code(request.Code(resp))) && !lagging.has(code(request.Code(resp))) {
			return resp
		}
		if c.Now().After(end) || !offered && st.traits.versions != nil {
			break
		}
	}
	return resp
}

// meet learns a server's traits.
func (st *stage) meet(ctx context.Context) error {
	const withFeatures = 3
	offer, _ := st.ask(ctx, st.cluster.Brokers()[0], request.APIVersions(withFeatures), searching.response).(*kmsg.ApiVersionsResponse)
	if offer == nil || offer.ErrorCode != 0 {
		offer, _ = st.until(ctx, request.APIVersions(0)).(*kmsg.ApiVersionsResponse)
	}
	if offer == nil || offer.ErrorCode != 0 {
		return errors.Join(errors.New("it does not say which requests it offers"), st.cluster.Crashed())
	}
	st.traits.versions, st.advertised = map[kmsg.Key][2]int16{}, request.Offered(offer)
	for key, offered := range request.Offered(offer, st.without...) {
		if newest := st.newest(key, offered[1]); newest >= offered[0] {
			st.traits.versions[key] = [2]int16{offered[0], newest}
		}
	}
	st.traits.newestProduce = st.advertised[kmsg.Produce][1]
	st.traits.newProtocol = clientprotocol.CurrentFinalized(offer) && st.traits.versions[kmsg.EndTxn][1] >= newProtocol[kmsg.EndTxn]
	if err := st.greet(ctx); err != nil {
		return err
	}
	st.learnDefaults(ctx)
	st.learnSweep(ctx)
	st.learnRuledFeatures(ctx)
	if err := st.learnReadiness(ctx); err != nil {
		return err
	}
	if err := st.learnPlacement(ctx); err != nil {
		return err
	}
	return st.learnService(ctx)
}

// newest is the newest version that may be sent; -1 if none may.
func (st *stage) newest(key kmsg.Key, newest int16) int16 {
	for _, release := range st.releases {
		if limit, has := clientprotocol.Newest(release)(key.Int16()); has {
			newest = min(newest, limit)
		} else if release != "" {
			return -1
		}
	}
	return newest
}

// firstLookUp is until for a request by which the search finds its brokers. If the newest version
// gets no response, an older one takes its place. Sequences still send the newest, and report it.
func (st *stage) firstLookUp(ctx context.Context, req kmsg.Request) kmsg.Response {
	const oldest = 1 // before it, Metadata names no controller, and only groups have coordinators
	if resp := st.until(ctx, req); resp != nil {
		return resp
	}
	key := kmsg.Key(req.Key())
	earlier := st.fallbacks[key] // it may serve groups, though none serves transactions
	for v := req.GetVersion() - 1; v >= oldest && ctx.Err() == nil; v-- {
		st.fallbacks[key] = v
		if st.ask(ctx, st.cluster.Brokers()[0], req, searching.lag) != nil {
			return st.until(ctx, req)
		}
	}
	st.fallbacks[key] = earlier
	return nil
}

// greet learns the addresses of new nodes, and has them make their coordinators.
func (st *stage) greet(ctx context.Context) error {
	cluster, _ := st.firstLookUp(ctx, request.Metadata()).(*kmsg.MetadataResponse)
	if cluster == nil {
		return errors.Join(errors.New("it does not respond to Metadata"), ctx.Err(), st.cluster.Crashed())
	}
	st.traits.clusterID, st.traits.addresses = request.Text(cluster.ClusterID), map[int32]address{}
	for _, b := range cluster.Brokers {
		st.traits.addresses[b.NodeID] = address{b.Host, b.Port}
	}
	for sort, needs := range []feature{request.OfGroup: groups, request.OfTransaction: transactions} {
		if !slices.Contains(st.without, string(needs)) {
			st.firstLookUp(ctx, request.FindCoordinator(int8(sort), "soak-first"))
		}
	}
	return nil
}

func (st *stage) learnDefaults(ctx context.Context) {
	const first, missing = "soak-first", "soak-missing"
	st.until(ctx, &kmsg.CreateTopicsRequest{
		TimeoutMillis: int32(meeting.Milliseconds()),
		Topics:        []kmsg.CreateTopicsRequestTopic{{Topic: first, NumPartitions: 1, ReplicationFactor: int16(st.replicas)}},
	})
	st.traits.defaults = map[string]string{}
	for _, c := range request.ConfigsOf(st.until(ctx, request.DescribeConfigs(kmsg.ConfigResourceTypeTopic, nil, first))) {
		st.traits.defaults[c.Name] = request.Text(c.Value)
		if c.ReadOnly {
			st.traits.readOnly = append(st.traits.readOnly, c.Name)
		}
	}
	if described, _ := st.until(ctx, request.Metadata(first)).(*kmsg.MetadataResponse); described != nil && len(described.Topics) == 1 {
		st.traits.noTopicIDs = described.Topics[0].ErrorCode == 0 && described.Topics[0].TopicID == [16]byte{}
	}
	resp, _ := st.ask(ctx, st.cluster.Brokers()[0], request.Metadata(missing), searching.response).(*kmsg.MetadataResponse)
	st.traits.alwaysCreates = resp != nil && len(resp.Topics) == 1 && !lagging.has(code(resp.Topics[0].ErrorCode))
}

func (st *stage) learnSweep(ctx context.Context) {
	const name, longest = "transaction.abort.timed.out.transaction.cleanup.interval.ms", 5 * time.Minute
	st.traits.sweep = min(max(usualSweep, st.brokerMillis(ctx, name, usualSweep)), longest)
}

// brokerMillis asks for a setting that is a time.
func (st *stage) brokerMillis(ctx context.Context, name string, otherwise time.Duration) time.Duration {
	broker := st.cluster.Brokers()[0]
	req := request.DescribeConfigs(kmsg.ConfigResourceTypeBroker, []string{name}, fmt.Sprint(broker))
	for _, c := range request.ConfigsOf(st.ask(ctx, broker, req, searching.lag)) {
		if millis, err := strconv.ParseInt(request.Text(c.Value), 10, 32); c.Name == name && err == nil {
			return time.Duration(millis) * time.Millisecond
		}
	}
	return otherwise
}

type setting struct{ name, value string }

func below(least int64) func(string) bool {
	return func(value string) bool {
		n, err := strconv.ParseInt(value, 10, 64)
		return err == nil && n >= 0 && n < least
	}
}

// longSegments are the configs that keep a topic in one segment, if a server's defaults do not.
// A marker is ten minutes younger than a sequence's records, and a sequence may write megabytes.
func longSegments(server, second *traits) (configs []setting) {
	isBelow := func(name string, least int64) bool {
		return below(least)(server.defaults[name]) || below(least)(second.defaults[name])
	}
	if isBelow(segmentAge, time.Hour.Milliseconds()) {
		configs = append(configs, setting{segmentAge, longSegmentAge})
	}
	if isBelow("segment.bytes", 1<<24) {
		configs = append(configs, setting{"segment.bytes", "1073741824"})
	}
	return configs
}

const segmentAge, longSegmentAge = "segment.ms", "604800000"

// pinned are the configs that each topic must set, as a server's defaults would change or delete
// its records.
func (t *traits) pinned() (configs []setting) {
	for _, c := range []struct {
		name, plain string
		unfit       func(string) bool // nil: any other value
	}{
		{"cleanup.policy", "delete", nil}, {"compression.type", "producer", nil}, {"message.timestamp.type", "CreateTime", nil},
		{"retention.ms", "-1", below(time.Hour.Milliseconds())}, {"retention.bytes", "-1", below(1 << 24)},
	} {
		if value, has := t.defaults[c.name]; has && value != c.plain && (c.unfit == nil || c.unfit(value)) {
			configs = append(configs, setting{c.name, c.plain})
		}
	}
	return configs
}

// tallied lists each version that the server advertises.
func (st *stage) tallied(second *traits) (all []Tally) {
	for key := range kmsg.Key(1000) {
		offered, has := st.advertised[key]
		for v := max(offered[0], 0); has && v <= min(offered[1], 99); v++ {
			t := *st.tally(&step{kind: &kind{key: key}, version: v})
			t.Request, t.Version, t.Why = key.Name(), v, unsent(key, v)
			if key.Request() == nil {
				t.Request = fmt.Sprint("key ", int16(key))
			}
			if k := kindOf(key); t.Why == "" && t.Sent == 0 {
				_, isOffered := st.traits.versions[key]
				if v > st.newest(key, offered[1]) {
					t.Why = "clients are limited to an older release"
				} else if !isOffered || slices.Contains(st.without, string(k.needs)) {
					t.Why = "the server has no " + string(k.needs)
				} else if st.traits.noTopicIDs && hasOnlyTopicIDs(key, v) {
					t.Why = "the server gives no topic ids"
				} else if k.ruled && !slices.Contains(st.traits.ruled, k.needs) {
					t.Why = "the server has no " + string(k.needs)
				} else if _, shared := second.nearest(k, v); !shared && k.changes && !k.ruled {
					t.Why = "the second server lacks it"
				}
			}
			all = append(all, t)
		}
	}
	return all
}
