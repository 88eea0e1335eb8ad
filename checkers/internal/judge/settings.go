package judge

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
)

// SettingRule names the broker settings that can cause some error codes. A setting excuses no other
// code.
type SettingRule struct {
	Codes []*kerr.Error
	Names []string // as Kafka calls them, with * for any text
	// Constant: such a setting refuses all of a client's requests of a type, or none.
	Constant bool
	// Rare: it is not presumed of a server whose settings are unknown.
	Rare bool
}

// SettingRules is the table of those settings.
func SettingRules() []SettingRule {
	type codes = []*kerr.Error
	type names = []string
	return []SettingRule{
		{Codes: codes{kerr.MessageTooLarge, kerr.RecordListTooLarge}, Names: names{"message.max.bytes", "log.segment.bytes", "compression.*"}},
		{Codes: codes{kerr.InvalidTimestamp}, Names: names{"log.message.timestamp.*"}},
		{Codes: codes{kerr.InvalidRecord, kerr.UnsupportedForMessageFormat}, Names: names{"log.cleanup.policy", "log.message.format.version"}, Constant: true},
		{
			Codes: codes{kerr.TopicAuthorizationFailed, kerr.GroupAuthorizationFailed, kerr.ClusterAuthorizationFailed, kerr.TransactionalIDAuthorizationFailed},
			Names: names{"authorizer.*"}, Constant: true,
		},
		{Codes: codes{kerr.ThrottlingQuotaExceeded}, Names: names{"*quota*"}},
		{Codes: codes{kerr.PolicyViolation, kerr.InvalidRequest, kerr.InvalidTopicException, kerr.InvalidPartitions}, Names: names{"*.policy.class.name"}},
		{Codes: codes{kerr.InvalidConfig}, Names: names{"*.policy.class.name", "log.cleaner.*.lag.ms", "remote.log.*"}},
		{Codes: codes{kerr.InvalidReplicationFactor}, Names: names{"*.policy.class.name", "*.replication.factor"}},
		{
			Codes: codes{kerr.CoordinatorNotAvailable}, Constant: true,
			Names: names{"offsets.topic.replication.factor", "transaction.state.log.replication.factor", "transaction.state.log.min.isr", "min.insync.replicas"},
		},
		{Codes: codes{kerr.CoordinatorNotAvailable}, Names: names{"offsets.commit.timeout.ms"}, Rare: true},
		{Codes: codes{kerr.InvalidSessionTimeout}, Names: names{"group.*.session.timeout.ms"}},
		{Codes: codes{kerr.GroupMaxSizeReached}, Names: names{"group.*max.size"}},
		{Codes: codes{kerr.InconsistentGroupProtocol}, Names: names{"group.consumer.migration.policy", "group.coordinator.rebalance.protocols"}},
		{Codes: codes{kerr.OffsetMetadataTooLarge, kerr.InvalidCommitOffsetSize}, Names: names{"offset.metadata.max.bytes", "message.max.bytes"}},
		{Codes: codes{kerr.InvalidTransactionTimeout}, Names: names{"transaction.max.timeout.ms"}},
		{Codes: codes{kerr.OutOfOrderSequenceNumber, kerr.UnknownProducerID}, Names: names{"producer.id.expiration.ms"}, Rare: true},
		{Codes: codes{kerr.InvalidProducerIDMapping, kerr.TransactionalIDNotFound}, Names: names{"transactional.id.expiration.ms"}, Rare: true},
	}
}

// SettingBehind says which setting may have caused an error code, "" if none can. accepted says
// that the server has accepted the same request before.
func (t *Traits) SettingBehind(code int16, accepted bool) (why string) {
	for _, r := range SettingRules() {
		if !slices.Contains(r.Codes, kerr.TypedErrorForCode(code)) || r.Constant && accepted && t.OwnCluster {
			continue
		}
		for _, settings := range t.settings {
			for _, name := range slices.Sorted(maps.Keys(settings)) {
				if slices.ContainsFunc(r.Names, func(pattern string) bool { is, _ := path.Match(pattern, name); return is }) {
					return "the setting " + name + " can cause that"
				}
			}
		}
		if !t.KnownSettings && !r.Rare {
			return "the server's settings are not known, and one like " + r.Names[0] + " can cause that"
		}
	}
	return ""
}

// Sets reports whether the user or the scenario has given a setting.
func (t *Traits) Sets(name string) bool {
	return t.settings[0][name] != "" || t.settings[1][name] != ""
}

// JoinDelay is how long the user's settings hold the first member of a group; 0 if they are silent.
func (t *Traits) JoinDelay() (longest time.Duration) {
	for _, settings := range t.settings {
		if millis, err := strconv.ParseInt(settings["group.initial.rebalance.delay.ms"], 10, 32); err == nil {
			longest = max(longest, time.Duration(millis)*time.Millisecond)
		}
	}
	return longest
}

// QuorumFetchTimeout is how long a KRaft controller waits for its peers: the longest value in the
// settings, and at least Kafka's default.
func (t Traits) QuorumFetchTimeout() time.Duration {
	longest := 2 * time.Second
	for _, settings := range t.settings {
		value := strings.TrimSpace(settings["controller.quorum.fetch.timeout.ms"])
		if millis, err := strconv.ParseInt(value, 10, 32); err == nil {
			longest = max(longest, time.Duration(millis)*time.Millisecond)
		}
	}
	return longest
}

// AllowsSession reports whether a broker has stated both bounds of classic sessions, and this one
// is between them.
func (t *Traits) AllowsSession(session time.Duration) bool {
	least, err1 := strconv.ParseInt(t.reported["group.min.session.timeout.ms"], 10, 64)
	most, err2 := strconv.ParseInt(t.reported["group.max.session.timeout.ms"], 10, 64)
	return err1 == nil && err2 == nil && least <= session.Milliseconds() && session.Milliseconds() <= most
}

var replicaFetchSize = regexp.MustCompile(`replica\.fetch\.(?:response\.)?max\.bytes"?: *"?(\d+)`)

// ReplicaFetchBytes is the most that a follower gets of a partition in one fetch, by the settings
// of the user, the scenario or the seed. It is 0 if they name no limit.
func (s *Shared) ReplicaFetchBytes() (least int64) {
	for _, m := range replicaFetchSize.FindAllStringSubmatch(fmt.Sprint(s.Run.ScenarioYAML, s.Traits().settings), -1) {
		if size, err := strconv.ParseInt(m[1], 10, 32); err == nil && size > 0 {
			least = min(size, cmp.Or(least, size))
		}
	}
	return least
}
