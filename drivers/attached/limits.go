package attached

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"time"

	"soak/internal/kafka/survey"
	"soak/internal/text/hinted"
	"soak/workloads/limits"
	"soak/workloads/workload"
)

const someAddresses = limits.PerAddress + ".overrides"

// ownConnections are those of the run beside its workloads: the watches, and the final read.
const ownConnections = 8

// mostOverridden is the highest limit that a broker has for a single address.
func mostOverridden(b survey.Broker) (most int64) {
	for entry := range strings.SplitSeq(b.Settings[someAddresses], ",") {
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
		l, known := f.survey.Lowest(n.Setting)
		lacking := l.Number == 0 && strings.HasSuffix(n.Setting, ".expiration.ms") // Kafka allows no 0
		if !known || lacking || !n.Exceeds(l.Number) {
			continue
		}
		refusal := n.Refusal(l.Number, fmt.Sprintf("on broker %d", l.Broker.ID))
		if n.Setting != limits.PerAddress || n.Exceeds(mostOverridden(l.Broker)) {
			return refusal
		}
		// Brokers may see another address than this machine's.
		o.Warnings = append(o.Warnings, fmt.Sprintf("%v: the run needs its address in %s", refusal, someAddresses))
	}
	return nil
}

func (f *forecast) checkBatches(n limits.Need) error {
	value, known := f.number("max.message.bytes")
	if !known || !n.Exceeds(value) {
		return nil
	}
	return &hinted.Problem{
		Msg:  fmt.Sprintf("the load writes batches of up to %d bytes, and the topic's max.message.bytes (the brokers' %s) is %d", n.Least, n.Setting, value),
		Hint: fmt.Sprintf("add --topic-config max.message.bytes=%d, or give the scenario smaller batches", n.Least),
	}
}

// compacts reports whether the topic would get a policy that wants keys.
func (f *forecast) compacts() bool {
	if own := f.topic.Configs[cleanupPolicy]; own != "" {
		return strings.Contains(own, "compact")
	}
	return f.survey.Has(cleanupPolicy, "compact")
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
		setting string
		need    func(load time.Duration) int64
	}{
		{retentionTime, func(load time.Duration) int64 { return keptFor(load).Milliseconds() }},
		{retentionBytes, func(load time.Duration) int64 { return int64(f.partitionRate() * LongestLoad(load).Seconds()) }},
	} {
		kept, known := f.number(r.setting)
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
