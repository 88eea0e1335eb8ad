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
	"soak/workloads/limits"
	"soak/workloads/workload"
)

// Settings of brokers, beside those of package limits.
const (
	someAddresses = limits.PerAddress + ".overrides"
	brokersPolicy = "log." + cleanupPolicy
	brokersBytes  = "log." + retentionBytes
	brokersTime   = "log." + retentionTime
)

// coarserTimes count in this order where brokersTime is not set.
var coarserTimes = []struct {
	setting string
	unit    time.Duration
}{{"log.retention.minutes", time.Minute}, {"log.retention.hours", time.Hour}}

// ownConnections are those of the run beside its workloads: the watches, and the final read.
const ownConnections = 8

// defaults are the settings of each broker that the user may read.
type defaults map[int32]map[string]string

func readDefaults(ctx context.Context, to *connect.Cluster, client *kgo.Client) defaults {
	all := defaults{}
	if !knows(to, kmsg.DescribeConfigs) {
		return all
	}
	names := []string{someAddresses, minISR, brokersPolicy, brokersBytes, brokersTime}
	for _, n := range limits.Of(workload.Demands{}) {
		names = append(names, n.Setting)
	}
	for _, c := range coarserTimes {
		names = append(names, c.setting)
	}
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
		for _, c := range coarserTimes {
			if n, err := strconv.ParseInt(values[c.setting], 10, 32); err == nil && values[brokersTime] == "" {
				values[brokersTime] = strconv.FormatInt(n*c.unit.Milliseconds(), 10)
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
func (all defaults) lowest(name string) (l limit, known bool) {
	for _, id := range slices.Sorted(maps.Keys(all)) {
		if n, err := strconv.ParseInt(all[id][name], 10, 64); err == nil && (!known || uint64(n) < uint64(l.value)) {
			l, known = limit{id, n}, true
		}
	}
	return l, known
}

// mostOverridden is the highest limit that a broker has for a single address.
func (all defaults) mostOverridden(broker int32) (most int64) {
	for entry := range strings.SplitSeq(all[broker][someAddresses], ",") {
		n, _ := strconv.ParseInt(strings.TrimSpace(entry[strings.LastIndexByte(entry, ':')+1:]), 10, 64)
		most = max(most, n)
	}
	return most
}

// checkLimits refuses a load that the brokers would turn away.
func (f *forecast) checkLimits(o *Outlook) error {
	d := workload.DemandsOf(f.load.Active())
	d.Connections += ownConnections
	for _, n := range limits.Of(d) {
		if n.Setting == limits.Batch {
			if err := f.checkBatches(n); err != nil {
				return err
			}
			continue
		}
		l, known := f.brokers.lowest(n.Setting)
		if !known || !n.Exceeds(l.value) {
			continue
		}
		refusal := n.Refusal(l.value, fmt.Sprintf("on broker %d", l.broker))
		if n.Setting != limits.PerAddress || n.Exceeds(f.brokers.mostOverridden(l.broker)) {
			return refusal
		}
		// Brokers may see another address than this machine's.
		o.Warnings = append(o.Warnings, fmt.Sprintf("%v: the run needs its address in %s", refusal, someAddresses))
	}
	return nil
}

func (f *forecast) checkBatches(n limits.Need) error {
	value, known := f.number("max.message.bytes", n.Setting)
	if !known || !n.Exceeds(value) {
		return nil
	}
	return &hinted.Problem{
		Msg:  fmt.Sprintf("the load writes batches of up to %d bytes, and the topic's max.message.bytes (the brokers' %s) is %d", n.Least, n.Setting, value),
		Hint: fmt.Sprintf("add --topic-config max.message.bytes=%d, or give the scenario smaller batches", n.Least),
	}
}

// compacts reports whether the topic would get a policy that wants keys. As with numbers, the
// brokers' defaults count more than what the controller says.
func (f *forecast) compacts() bool {
	policies := f.topic.Configs[cleanupPolicy]
	if policies == "" {
		for _, values := range f.brokers {
			policies += values[brokersPolicy]
		}
	}
	return strings.Contains(cmp.Or(policies, f.controller[cleanupPolicy]), "compact")
}

// keptFor is how long the first record must stay after a load of this length: the cluster may
// take its time to recover, and then all is read back.
func keptFor(load time.Duration) time.Duration {
	return load + time.Duration(recoverLimit) + min(2*time.Minute+load/10, 12*time.Minute)
}

// checkRetention refuses a topic that could delete records before they are read back. They would
// look lost. An open-ended run is shortened instead.
func (f *forecast) checkRetention(o *Outlook, length time.Duration) error {
	if f.compacts() {
		return &hinted.Problem{Msg: "the cluster's default " + cleanupPolicy + " compacts, and the run's records have no keys", Hint: "leave out --topic-config " + cleanupPolicy + "="}
	}
	o.Longest = LongestRun
	for _, r := range []struct {
		setting, ofBrokers string
		need               func(load time.Duration) int64
	}{
		{retentionTime, brokersTime, func(load time.Duration) int64 { return keptFor(load).Milliseconds() }},
		{retentionBytes, brokersBytes, func(load time.Duration) int64 { return int64(f.partitionRate() * LongestLoad(load).Seconds()) }},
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
