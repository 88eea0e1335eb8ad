package attached

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/hinted"
	"soak/workloads/connect"
	"soak/workloads/workload"
)

// Settings of brokers that limit a load.
const (
	perAddress     = "max.connections.per.ip"
	someAddresses  = "max.connections.per.ip.overrides"
	allConnections = "max.connections"
	largestBatch   = "message.max.bytes"
	largestGroup   = "group.max.size"
	largestKIP848  = "group.consumer.max.size"
	longestTxn     = "transaction.max.timeout.ms"
)

// ownConnections are those of the run beside its workloads: the watches, and the final read.
const ownConnections = 8

// limits are the settings of each broker that the user may read.
type limits map[int32]map[string]string

func readLimits(ctx context.Context, to *connect.Cluster, client *kgo.Client) limits {
	all := limits{}
	if !knows(to, kmsg.DescribeConfigs) {
		return all
	}
	names := []string{perAddress, someAddresses, allConnections, largestBatch, largestGroup, largestKIP848, longestTxn, minISR, "log." + retentionBytes}
	for _, c := range coordinatorTopics {
		names = append(names, c.setting)
	}
	req := kmsg.NewPtrDescribeConfigsRequest()
	for _, b := range to.Brokers() {
		req.Resources = append(req.Resources, kmsg.DescribeConfigsRequestResource{
			ResourceType: kmsg.ConfigResourceTypeBroker, ResourceName: strconv.Itoa(int(b.ID)), ConfigNames: names,
		})
	}
	ctx, cancel := context.WithTimeout(ctx, foreseeWithin)
	defer cancel()
	for _, shard := range client.RequestSharded(ctx, req) {
		resp, _ := shard.Resp.(*kmsg.DescribeConfigsResponse)
		if shard.Err != nil || resp == nil {
			continue
		}
		values := map[string]string{}
		for _, r := range resp.Resources {
			for _, c := range r.Configs {
				if r.ErrorCode == 0 && c.Value != nil {
					values[c.Name] = strings.TrimSpace(*c.Value)
				}
			}
		}
		all[shard.Meta.NodeID] = values
	}
	return all
}

// limit is a broker's value of a setting.
type limit struct {
	broker int32
	value  int64
}

// lowest is the strictest value of all brokers. A negative one is no limit.
func (all limits) lowest(name string) (l limit, known bool) {
	for _, id := range slices.Sorted(maps.Keys(all)) {
		if n, err := strconv.ParseInt(all[id][name], 10, 64); err == nil && (!known || uint64(n) < uint64(l.value)) {
			l, known = limit{id, n}, true
		}
	}
	return l, known
}

// mostOverridden is the highest limit that a broker has for a single address.
func (all limits) mostOverridden(broker int32) (most int64) {
	for entry := range strings.SplitSeq(all[broker][someAddresses], ",") {
		n, _ := strconv.ParseInt(strings.TrimSpace(entry[strings.LastIndexByte(entry, ':')+1:]), 10, 64)
		most = max(most, n)
	}
	return most
}

// checkLimits refuses a load that the brokers would turn away. It would look like their failure.
func (f *forecast) checkLimits(o *Outlook) error {
	d := workload.DemandsOf(f.load.Active())
	d.Connections += ownConnections
	const fewer = "give the scenario's workloads fewer clients"
	connections := fmt.Sprintf("opens up to %d connections to a broker", d.Connections)
	members := fmt.Sprintf("has groups of up to %d members", d.GroupSize)
	for _, c := range []struct {
		setting    string
		need       int64
		does, hint string
	}{
		{perAddress, int64(d.Connections), connections, fewer},
		{allConnections, int64(d.Connections), connections, fewer},
		{largestGroup, int64(d.GroupSize), members, "give the scenario's groups fewer members"},
		{largestKIP848, int64(d.GroupSize), members, "give the scenario's groups fewer members"},
		{longestTxn, d.TxnTimeout.Milliseconds(), fmt.Sprintf("has transactions with a timeout of %s", d.TxnTimeout), "give the scenario's transactions a shorter timeout"},
	} {
		l, known := f.brokers.lowest(c.setting)
		if !known || l.value < 0 || l.value >= c.need {
			continue
		}
		msg := fmt.Sprintf("the load %s, and %s is %d on broker %d", c.does, c.setting, l.value, l.broker)
		if c.setting == perAddress && f.brokers.mostOverridden(l.broker) >= c.need { // brokers may see another address than this machine's
			o.Warnings = append(o.Warnings, msg+": the run needs its address in "+someAddresses)
			continue
		}
		return &hinted.Problem{Msg: msg, Hint: fmt.Sprintf("raise it to %d or more, or %s", c.need, c.hint)}
	}
	if n, known := f.number("max.message.bytes", largestBatch); known && n < int64(d.BatchBytes) {
		return &hinted.Problem{
			Msg:  fmt.Sprintf("the load writes batches of up to %d bytes, and the topic's max.message.bytes (the brokers' %s) is %d", d.BatchBytes, largestBatch, n),
			Hint: fmt.Sprintf("add --topic-config max.message.bytes=%d, or give the scenario smaller batches", d.BatchBytes),
		}
	}
	return nil
}

// keptFor is how long the first record must stay after a load of this length: the cluster may
// take its time to recover, and then all is read back.
func keptFor(load time.Duration) time.Duration {
	return load + time.Duration(recoverLimit) + min(2*time.Minute+load/10, 12*time.Minute)
}

// checkRetention refuses a topic that could delete records before they are read back. They would
// look lost. An open-ended run is shortened instead.
func (f *forecast) checkRetention(o *Outlook, length time.Duration) error {
	if strings.Contains(cmp.Or(f.topic.Configs[cleanupPolicy], f.controller[cleanupPolicy]), "compact") {
		return &hinted.Problem{Msg: "the cluster's default " + cleanupPolicy + " compacts, and the run's records have no keys", Hint: "leave out --topic-config " + cleanupPolicy + "="}
	}
	o.Longest = LongestRun
	for _, r := range []struct {
		setting, ofBrokers string
		need               func(load time.Duration) int64
	}{
		{retentionTime, "", func(load time.Duration) int64 { return keptFor(load).Milliseconds() }},
		{retentionBytes, "log." + retentionBytes, func(load time.Duration) int64 { return int64(f.partitionRate() * LongestLoad(load).Seconds()) }},
	} {
		kept, known := f.number(r.setting, r.ofBrokers)
		least := r.need(cmp.Or(length, time.Minute))
		switch {
		case !known:
			return &hinted.Problem{
				Msg:  "soak cannot see the " + r.setting + " of the run's topic, and deleted records would look lost",
				Hint: fmt.Sprintf("give a number: --topic-config %s=%d, or more", r.setting, least),
			}
		case kept < 0:
		case kept < least:
			return &hinted.Problem{
				Msg:  fmt.Sprintf("with %s=%d, the run's topic may delete records before they are read back", r.setting, kept),
				Hint: fmt.Sprintf("give --topic-config %s=%d or more, or a shorter --duration", r.setting, least),
			}
		default:
			for o.Longest > time.Minute && r.need(o.Longest) > kept {
				o.Longest -= time.Minute
			}
		}
	}
	return nil
}

// partitionRate is twice the bytes a second that one partition gets, as none gets an even share.
func (f *forecast) partitionRate() float64 {
	p := f.load.Produce
	rate := float64(p.Rate*workload.BatchBytes(1, p.ValueBytes)) / float64(f.topic.Partitions)
	for _, c := range f.load.Active() {
		if w, writes := c.Settings.(workload.Writing); writes {
			records, bytes := w.MostPerSecond()
			rate = max(rate, (bytes+records*float64(workload.BatchBytes(1, 0)))/2) // their topics have two partitions or more
		}
	}
	return 2 * rate
}
