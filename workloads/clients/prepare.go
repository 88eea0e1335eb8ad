package clients

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/clientlib"
	"soak/internal/kafka/request"
	"soak/workloads/internal/groupinfo"
	"soak/workloads/workload"
)

// This file decides which groups can run, and makes what they need.

// requestLimit bounds one try of a request. A young controller is busy with internal topics.
const requestLimit = 15 * time.Second

// serverOffer is what the server has of the modes.
type serverOffer struct {
	whyNot               map[history.ClientMode]string
	hasIdempotence       bool
	hasOlderTransactions bool
}

func (a *actor) prepare(ctx context.Context) (err error) {
	libraries := a.findLibraries(ctx)
	if len(libraries) == 0 {
		return nil
	}
	bootstrap, whyNot, err := a.findBootstrap(ctx)
	if err != nil {
		return err
	}
	if whyNot != "" {
		for _, l := range libraries {
			a.leaveLibraryOut(l, whyNot)
		}
		return nil
	}
	if a.offer, err = a.askOffer(ctx); err != nil {
		return err
	}
	a.planGroups(libraries)
	for _, l := range libraries {
		a.processes = append(a.processes, &libraryProcess{actor: a, library: l, bootstrap: bootstrap})
	}
	if err := a.createTopics(ctx); err != nil {
		return err
	}
	a.groups = slices.DeleteFunc(a.groups, func(g *copyGroup) bool {
		err := a.configureShareGroup(ctx, g)
		if err != nil {
			a.recordUnstarted(g.ClientGroup, err)
		}
		return err != nil
	})
	return nil
}

func (a *actor) findLibraries(ctx context.Context) (found []clientlib.Library) {
	for _, name := range a.libraries() {
		l := clientlib.Find(ctx, name)
		if l.Missing == "" {
			found = append(found, l)
			continue
		}
		a.leaveLibraryOut(l, l.Absence().Why)
	}
	return found
}

func (a *actor) leaveLibraryOut(l clientlib.Library, why string) {
	a.env.LeaveOut(l.Name, "the library %s is left out: %s", l.Name, why)
	a.record(&history.ClientCopyOp{ClientGroup: history.ClientGroup{Library: l.Name, Version: l.Version}, Absent: why})
}

// leaveModeOut reports a mode only if the scenario names it. The default is all modes that the
// server and the library have.
func (a *actor) leaveModeOut(g history.ClientGroup, why string) {
	if len(a.Modes) > 0 {
		a.env.LeaveOut(string(g.Mode), "%s is left out: %s", g.Name(), why)
	}
	a.record(&history.ClientCopyOp{ClientGroup: g, Absent: why})
}

// findBootstrap also says why no library may connect. Unlike Soak's own clients, a library dials
// whatever a broker advertises. It needs no TLS and no login: the proxy at a node's address does
// both for every client.
func (a *actor) findBootstrap(ctx context.Context) (bootstrap, whyNot string, err error) {
	byNode, access := a.env.Access()
	addrs := slices.Compact(slices.Sorted(maps.Values(byNode)))
	var described *kmsg.MetadataResponse
	err = a.retry(ctx, func(ctx context.Context) (err error) {
		described, err = request.Metadata(a.env.Topics[0].Name).RequestWith(ctx, a.admin)
		return err
	})
	if err != nil {
		return "", "", fmt.Errorf("listing the brokers: %w", err)
	}
	for _, b := range described.Brokers {
		addr := net.JoinHostPort(b.Host, strconv.Itoa(int(b.Port)))
		if slices.Contains(addrs, addr) {
			continue
		}
		conn, err := access.Untapped(ctx, "tcp", addr) // it refuses addresses outside the cluster
		if err != nil {
			return "", fmt.Sprintf("a broker advertises %q, which Soak cannot reach: %v", addr, err), nil
		}
		conn.Close()
	}
	return strings.Join(addrs, ","), "", nil
}

// askOffer trusts the levels of Kafka's features. Other servers advertise only what they have.
func (a *actor) askOffer(ctx context.Context) (offer serverOffer, err error) {
	var resp *kmsg.ApiVersionsResponse
	err = a.retry(ctx, func(ctx context.Context) (err error) {
		resp, err = request.APIVersions(0).RequestWith(ctx, a.admin)
		return err
	})
	if err != nil {
		return offer, fmt.Errorf("asking for the server's requests: %w", err)
	}
	offered, levels := request.Offered(resp), request.FinalizedFeatures(resp)
	has := func(key kmsg.Key) bool {
		_, isOffered := offered[key]
		return isOffered
	}
	offer = serverOffer{whyNot: map[history.ClientMode]string{}, hasIdempotence: has(kmsg.InitProducerID)}
	offer.hasOlderTransactions = levels["transaction.version"] < 2
	if a.LacksTransactions || !has(kmsg.EndTxn) || !has(kmsg.TxnOffsetCommit) {
		offer.whyNot[history.ModeTransactions] = "the server has no transactions"
	}
	if !has(kmsg.ShareFetch) || levels["share.version"] < 1 {
		offer.whyNot[history.ModeShare] = "the server has no share groups"
	}
	if !has(kmsg.JoinGroup) {
		for _, mode := range history.ClientModes() {
			offer.whyNot[mode] = "the server has no groups"
		}
		return offer, nil
	}
	offer.whyNot[history.ModeKIP848], err = groupinfo.LacksKIP848(ctx, a.admin, a.env.Prefix+groupinfo.TrialGroup)
	return offer, err
}

// whyNot says what keeps a library from a mode; "" if nothing does.
func (a *actor) whyNot(l clientlib.Library, mode history.ClientMode) string {
	if (mode == history.ModeKIP848 && !l.HasKIP848) || (mode == history.ModeShare && !l.HasShareGroups) {
		return "this version of the library lacks it"
	}
	return a.offer.whyNot[mode]
}

func (a *actor) planGroups(libraries []clientlib.Library) {
	for _, mode := range a.modes() {
		if mode == history.ModeMixed && a.offer.whyNot[mode] == "" {
			a.groups = append(a.groups, newCopyGroup(mode, libraries...))
			continue
		}
		for _, l := range libraries {
			g := newCopyGroup(mode, l)
			if why := a.whyNot(l, mode); why != "" {
				a.leaveModeOut(g.ClientGroup, why)
				continue
			}
			// librdkafka sends an old EndTxn to every server.
			isOlder := a.offer.hasOlderTransactions || l.Name == clientlib.Librdkafka
			g.hasOlderTransactions = mode == history.ModeTransactions && isOlder
			a.groups = append(a.groups, g)
		}
	}
	if len(a.groups) == 0 && len(a.Modes) == 0 {
		a.env.LeaveOut("", "no client library has run: %s", a.offer.whyNot[history.ModeClassic])
	}
}

// createTopics gives them the replicas and the minimum ISR of the first record topic.
func (a *actor) createTopics(ctx context.Context) error {
	like := a.env.Topics[0]
	replicas := cmp.Or(int16(len(like.ReplicasOf(0))), -1)
	configs := map[string]*string{}
	if like.MinISR > 0 {
		configs["min.insync.replicas"] = new(strconv.Itoa(like.MinISR))
	}
	for _, topic := range []string{a.topics.input, a.topics.output} {
		err := a.retry(ctx, func(ctx context.Context) error {
			_, err := kadm.NewClient(a.admin).CreateTopic(ctx, partitions, replicas, configs, topic)
			if errors.Is(err, kerr.InvalidConfig) { // the next try has the server's default
				clear(configs)
			}
			if errors.Is(err, kerr.TopicAlreadyExists) { // an earlier try got no response
				return nil
			}
			return err
		})
		if err != nil {
			return fmt.Errorf("creating the topic %s: %w", topic, err)
		}
	}
	return nil
}

// configureShareGroup lets it begin with the first record. No setting of a client does that.
func (a *actor) configureShareGroup(ctx context.Context, g *copyGroup) error {
	if g.Mode != history.ModeShare {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, requestLimit) // the other modes wait meanwhile
	defer cancel()
	earliest := request.SetConfig("share.auto.offset.reset", "earliest")
	req := request.IncrementalAlterConfigs(kmsg.ConfigResourceTypeGroupConfig, a.env.Prefix+g.tag, earliest)
	err := a.retry(ctx, func(ctx context.Context) error {
		addrs, _ := a.env.Access() // franz-go cannot route a group's settings
		resp, err := a.admin.Broker(int(slices.Min(slices.Collect(maps.Keys(addrs))))).Request(ctx, req)
		if err != nil {
			return err
		}
		return kerr.ErrorForCode(request.Code(resp))
	})
	if err != nil {
		return fmt.Errorf("changing the settings of a share group: %w", err)
	}
	return nil
}

// retry calls try, each time with a bound, until it succeeds or ctx ends.
func (a *actor) retry(ctx context.Context, try func(context.Context) error) error {
	for {
		bounded, cancel := context.WithTimeout(ctx, requestLimit)
		err := try(bounded)
		cancel()
		a.env.Retrying(err)
		if err == nil || !workload.Sleep(ctx, writeEvery) {
			return err
		}
	}
}
