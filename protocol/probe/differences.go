package probe

import (
	"cmp"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/clientharm"
)

// These checks find where a server differs from Kafka in what only some clients rely on.

// firstWithEpochs is the version of Metadata from which it gives leader epochs.
const firstWithEpochs = 7

func (p *prober) checkLeaderEpochs(main *topic) {
	p.once(check{area: Metadata, name: "leader epochs", key: kmsg.Metadata, from: firstWithEpochs, kafka: "an epoch of 0 or more"}, func(t *trial) error {
		return needed("describing the topic", t.poll(func() error {
			described, err := t.find(main)
			if err == nil && described.Partitions[0].LeaderEpoch < 0 {
				return differs("it gives none, so clients cannot tell an old leader from a new one")
			}
			return err
		}))
	})
}

const commitMetadata = "soak"

func (p *prober) checkCommitMetadata(m *member, offset int64) {
	p.once(check{area: Groups, name: "a commit's metadata", key: kmsg.OffsetCommit, from: 1, kafka: "OffsetFetch gives the string with the offset"}, func(t *trial) error {
		if err := t.commitWith(m, offset, commitMetadata, none); err != nil {
			return err
		}
		commit, err := t.committed(m, 0, offset)
		got := *cmp.Or(commit.Metadata, new(""))
		deviation := clientharm.Other
		switch {
		case err != nil || got == commitMetadata:
			return err
		case got == "" && t.Stated.NoCommitMetadata:
			return differs("it keeps the offset, and drops the string")
		case got == "":
			deviation = clientharm.Empty
		}
		return wrong("OffsetFetch gives the string %.40q instead of %q", got, commitMetadata).
			inField(kmsg.OffsetFetch, "Metadata", deviation).
			whereKafka(equals(t.committedField("Metadata"), commitMetadata))
	})
}

func (p *prober) checkKeyless() {
	if p.autoOnly || p.frugal {
		return
	}
	p.once(check{area: Write, name: "no key, on a compacted topic", key: kmsg.Produce, kafka: "INVALID_RECORD"}, func(t *trial) error {
		tp, err := t.newTopicWith(map[string]string{"cleanup.policy": "compact"})
		if has(err, kerr.InvalidConfig, kerr.PolicyViolation, kerr.InvalidRequest) {
			return unoffered("it refuses cleanup.policy=compact")
		}
		if err != nil {
			return needed("creating a topic", err)
		}
		w := t.newWrite(anonymous)
		w.keyless = true
		switch err := t.produce(tp, w, allReplicas); {
		case err == nil:
			return differs("it accepts the records")
		case has(err, kerr.InvalidRecord, kerr.CorruptMessage):
			return nil
		default:
			return insteadOf(err, kerr.InvalidRecord, kerr.CorruptMessage)
		}
	})
}
