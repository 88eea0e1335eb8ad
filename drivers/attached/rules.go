package attached

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"soak/internal/text/hinted"
	"soak/workloads/catalogue"
)

// Rules adapt what a run creates to the rules of the cluster's owner. The zero value adapts
// nothing.
type Rules struct {
	Prefix     string            // before the "soak-" of topics, groups and transactional ids
	Configs    map[string]string // of the run's topics; an empty value leaves one to the cluster
	Partitions int32             // of the record topic; 0: two for each broker
	Replicas   int16             // 0: the cluster's default, or as the topic that it is made like
}

const (
	nameCharacters = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789._-"
	longestPrefix  = 200  // a topic's name has 249 characters at most
	maxPartitions  = 1000 // each is written to in turn, and the cluster is not Soak's
)

// Check refuses rules that no cluster can follow, or under which no run can be judged. It calls
// them by the flags of `soak run`.
func (r Rules) Check() error {
	refuse := func(hint, format string, args ...any) error {
		return &hinted.Problem{Msg: fmt.Sprintf(format, args...), Hint: hint}
	}
	switch policy := r.Configs[cleanupPolicy]; {
	case strings.Trim(r.Prefix, nameCharacters) != "" || len(r.Prefix) > longestPrefix:
		return refuse("give the plain beginning of a name, as --prefix team.", "--prefix %.50q: want at most %d letters, digits, dots, dashes and underscores", r.Prefix, longestPrefix)
	case r.Partitions < 0 || r.Partitions > maxPartitions:
		return refuse("leave it out for two on each broker", "--partitions %d: want 1 to %d", r.Partitions, maxPartitions)
	case r.Replicas < 0:
		return refuse("leave it out for the cluster's default", "--replication-factor %d: want 1 or more", r.Replicas)
	case strings.Contains(policy, "compact"):
		return refuse("leave it out", "--topic-config %s=%s: the run's records have no keys, and all are read back", cleanupPolicy, policy)
	}
	for _, key := range slices.Sorted(maps.Keys(r.Configs)) {
		if key == "" || strings.Trim(key, nameCharacters) != "" {
			return refuse("write KEY=VALUE, as retention.ms=3600000", "--topic-config: %.50q is no name of a setting", key)
		}
	}
	return nil
}

// Names begins the name of each topic, group and transactional id of a run.
func (r Rules) Names(run string) string { return r.naming().of(run) }

// naming is all of a name before the run's id. It always ends with "soak-": by the user's prefix
// alone, soak clean could take an application's group for a run's.
type naming string

func (r Rules) naming() naming {
	return naming(strings.TrimSuffix(r.Prefix, TopicPrefix) + TopicPrefix)
}

func (n naming) of(run string) string { return string(n) + run + "-" }

// runName is what follows the naming in a group or transactional id.
var runName = regexp.MustCompile(`^([0-9a-f]{16})-(.+)$`)

// runOf is the id of the run that a group or transactional id belongs to, "" for anybody else's.
func (n naming) runOf(name string) string {
	run, _ := n.cut(name)
	return run
}

func (n naming) cut(name string) (run, rest string) {
	if rest, has := strings.CutPrefix(name, string(n)); has {
		if m := runName.FindStringSubmatch(rest); m != nil {
			return m[1], m[2]
		}
	}
	return "", ""
}

var scratchTopic = regexp.MustCompile(`^(` + scratch + `|probe-)[0-9]+$`)

// runOfTopic is the same for a topic. The prefix alone is not enough: somebody may have copied one.
func (n naming) runOfTopic(name string) string {
	run, rest := n.cut(name)
	if run == "" || rest == records || scratchTopic.MatchString(rest) {
		return run
	}
	for _, k := range catalogue.Kinds() {
		if slices.Contains(k.Topics, rest) {
			return run
		}
	}
	return ""
}

// ofAnyRun reports whether a run has made a topic, under whatever prefix.
func ofAnyRun(topic string) bool {
	at := strings.LastIndex(topic, TopicPrefix)
	return at >= 0 && naming(TopicPrefix).runOfTopic(topic[at:]) != ""
}
