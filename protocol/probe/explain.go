package probe

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// explain turns a wrong response into "not tested" if a setting can cause it. A setting whose value
// is known, and cannot, explains nothing.
func (t *trial) explain(err error) error {
	f := found(err)
	cause := cmp.Or(f.step, f)
	if cause.outcome != Wrong {
		return err
	}
	why := cmp.Or(t.settingBehind(cause), t.lease.expiredAt(cause), t.retentionBehind(cause))
	if why == "" {
		return err
	}
	explained := *f
	explained.outcome, explained.why = NotTested, f.why+"; "+why
	return &explained
}

func (t *trial) settingBehind(f *finding) string {
	switch {
	case f.closed:
		return t.knownBelow(t.last.took.Milliseconds(), "connections.max.idle.ms")
	case f.silent && t.check.key == kmsg.JoinGroup && t.survey.Hidden:
		return t.unseen(joinDelay)
	case has(f, kerr.InvalidSessionTimeout):
		return t.unseen(sessions.least, sessions.most)
	case has(f, kerr.InvalidTransactionTimeout) && t.check.area != Idempotence: // no setting bounds those
		return t.unseen(transactionTimes.most)
	case has(f, kerr.MessageTooLarge):
		return t.mayBeBelow(leastBatch, "max.message.bytes")
	case has(f, kerr.RecordListTooLarge):
		return t.mayBeBelow(leastBatch, "segment.bytes")
	case has(f, kerr.InvalidTimestamp):
		return t.mayBeBelow(leastMillis, "message.timestamp.before.max.ms", "message.timestamp.after.max.ms", "message.timestamp.difference.max.ms")
	case has(f, kerr.OffsetMetadataTooLarge):
		return t.mayBeBelow(int64(len(commitMetadata)), "offset.metadata.max.bytes")
	case has(f, kerr.GroupMaxSizeReached):
		return t.mayBeBelow(2, "group.max.size")
	case has(f, kerr.InvalidProducerIDMapping):
		return t.knownBelow(time.Since(t.began).Milliseconds(), "transactional.id.expiration.ms")
	case has(f, kerr.UnsupportedForMessageFormat):
		if old := t.survey.OldFormat(nil); old != "" {
			return "the brokers have " + old
		}
		return t.unseen("message.format.version")
	case has(f, kerr.NotEnoughReplicas) && (!t.configs || t.autoOnly):
		return cmp.Or(t.knownAbove(int64(t.report.Abilities.Replicas), "min.insync.replicas"), t.unseen("min.insync.replicas"))
	case t.check.area != Groups && t.check.area != Transactions:
	case has(f, kerr.InvalidCommitOffsetSize, kerr.UnknownServerError): // internal topics have the brokers' limits
		return t.knownBelow(leastBatch, "message.max.bytes")
	case has(f, kerr.CoordinatorNotAvailable):
		return t.coordinatorsNeed()
	}
	return ""
}

// coordinatorsNeed names the setting by which an internal topic cannot be created or written.
func (t *trial) coordinatorsNeed() string {
	topics := [][2]string{{"transaction.state.log.replication.factor", "transaction.state.log.min.isr"}, {"offsets.topic.replication.factor", "min.insync.replicas"}}
	if t.check.area != Transactions {
		topics = topics[1:]
	}
	if t.survey.Hidden {
		return t.unseen(topics[0][0])
	}
	for _, settings := range topics {
		if why := t.knownAbove(int64(len(t.survey.Brokers)), settings[0]); why != "" {
			return why + ", above the number of brokers"
		}
		replicas, known := t.survey.Lowest(settings[0])
		if why := t.knownAbove(replicas.Number, settings[1]); known && why != "" {
			return why + ", above " + settings[0]
		}
	}
	return ""
}

// retentionBehind is for topics that had to keep the cluster's short retention.
func (t *trial) retentionBehind(f *finding) string {
	if !f.vanished {
		return ""
	}
	return cmp.Or(t.knownBelow(time.Since(t.started).Milliseconds(), "retention.ms"), t.knownBelow(16*leastBatch, "retention.bytes"))
}

func (p *prober) mayBeBelow(least int64, settings ...string) string {
	return cmp.Or(p.knownBelow(least, settings...), p.unseen(settings...))
}

func (p *prober) knownBelow(least int64, settings ...string) string {
	for _, name := range settings {
		if v, _ := p.survey.Lowest(name); p.below(name, least) && p.overrides[name] == "" {
			return name + " is " + v.Text
		}
	}
	return ""
}

func (p *prober) knownAbove(most int64, setting string) string {
	if v, known := p.survey.Highest(setting); known && v.Number > most {
		return setting + " is " + v.Text
	}
	return ""
}

// unseen is "" if the server shows any of the settings.
func (p *prober) unseen(settings ...string) string {
	for _, name := range settings {
		if p.survey.Values(name) != nil {
			return ""
		}
	}
	return fmt.Sprintf("%s can cause that, and the server does not show it", strings.Join(settings, " or "))
}
