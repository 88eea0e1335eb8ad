package upgrade

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"soak/history"
	"soak/internal/kafka/kafkafacts"
	"soak/internal/kafka/kafkarelease"
	"soak/internal/text/english"
	"soak/internal/text/nearest"
)

// Action is what a finding asks of the user.
type Action string

// The actions, the most urgent first.
const (
	Fix   Action = "fix"   // the upgrade must wait for it
	Check Action = "check" // Soak cannot see whether it matters
	Drop  Action = "drop"  // the setting has no effect any more
	Know  Action = "know"  // nothing needs to be done
)

var actions = []Action{Fix, Check, Drop, Know}

// The kinds of finding that `soak inspect` and runs report too.
const (
	KindRemoved = "dropped"
	KindRefused = "refused-setting"
)

const (
	kindMisspelt = "misspelt-setting"
	kindDefault  = "changed-default"
	kindNote     = "upgrade-note"
)

// Finding is one thing to do or to know about the settings.
type Finding struct {
	Action Action `json:"action"`
	history.UnsafeSetting
	// The corrected file lacks the setting Remove, and has those of Set.
	Remove string            `json:"remove,omitempty"`
	Set    map[string]string `json:"set,omitempty"`
}

func finding(action Action, kind, setting, harm, fix string) Finding {
	return Finding{Action: action, UnsafeSetting: history.UnsafeSetting{Kind: kind, Setting: setting, Harm: harm, Fix: fix}}
}

// Words are the finding as a sentence.
func (f Finding) Words() string {
	if f.Fix == "" {
		return f.Brief()
	}
	return f.Brief() + ": " + f.Fix
}

// Key is the setting without its value.
func (f Finding) Key() string {
	key, _, _ := strings.Cut(f.Setting, "=")
	return key
}

// Findings judges the settings for a release that package kafkafacts knows. from is the release
// that the cluster has now, or "" if only the new one is of interest.
func (c *Cluster) Findings(from, to string) (all []Finding) {
	release := kafkafacts.Of(to)
	if c.UsesZooKeeper() && !kafkarelease.Before(to, 4, 0) {
		fix := "migrate to KRaft on 3.9 first, and then ask again with the new files"
		return []Finding{finding(Fix, KindRefused, "zookeeper.connect", "keeps Kafka "+to+" from starting, which has no ZooKeeper mode", fix)}
	}
	for _, key := range c.keys() {
		all = append(all, c.judgeSetting(key, to, release)...)
	}
	all = slices.Concat(all, c.judgeTopics(to, release), c.applyNotes(from, to), c.changedDefaults(from, release))
	for i := range all {
		if slices.ContainsFunc(c.values(all[i].Remove), isOpaque) { // a diff would show the secret
			all[i].Remove = ""
		}
	}
	return Sorted(slices.Concat(c.judgeLevel(to), all))
}

// Sorted puts the most urgent first, and keeps only the first finding that asks to fix a setting.
func Sorted(all []Finding) (sorted []Finding) {
	for _, f := range all {
		fixesTheSame := func(other Finding) bool { return other.Action == Fix && other.Key() == f.Key() }
		if f.Action != Fix || !slices.ContainsFunc(sorted, fixesTheSame) {
			sorted = append(sorted, f)
		}
	}
	slices.SortStableFunc(sorted, func(a, b Finding) int {
		return cmp.Compare(slices.Index(actions, a.Action), slices.Index(actions, b.Action))
	})
	return sorted
}

// notOfKafkaConfig matches the settings that other parts of a broker read, such as its authorizer.
var notOfKafkaConfig = regexp.MustCompile(`^(listener\.name|config\.providers|kafka\.(csv\.)?metrics|metrics\.jmx|rsm\.config|rlmm\.config|` +
	`remote\.log\.metadata|super\.users|allow\.everyone\.if\.no\.acl\.found)\b`)

func (c *Cluster) judgeSetting(key, to string, release *kafkafacts.Release) (found []Finding) {
	setting, exists := release.Broker[key]
	last := kafkafacts.LastWith(key)
	switch {
	case exists:
		for _, value := range c.values(key) {
			found = append(found, judgeValue(key, value, to, setting)...)
		}
		return found
	case last != nil && kafkarelease.Compare(last.Version, release.Version) < 0,
		successors[key] != nil && !kafkarelease.Before(to, 4, 0):
		return []Finding{c.removed(key, to)}
	case last != nil:
		return []Finding{finding(Check, kindNote, key, "is a setting of a later release, and Kafka "+to+" ignores it", "")}
	case notOfKafkaConfig.MatchString(key):
		return nil
	}
	return []Finding{c.unknown(key, release)}
}

func judgeValue(key, value, to string, setting kafkafacts.Setting) []Finding {
	f := finding(Fix, KindRefused, key+"="+value, "keeps Kafka "+to+" from starting", "")
	switch nearest := setting.Nearest(value); {
	case nearest != "":
		if value == "-1" { // it used to ask for the default
			nearest = setting.Default
		}
		f.Fix, f.Set = "set it to "+nearest, map[string]string{key: nearest}
	case value == "" && setting.RefusesEmpty:
		f.Fix, f.Remove = "remove it, or give it a value", key
	default:
		return nil
	}
	return []Finding{f}
}

// removed asks for a fix if the setting has successors that the files lack.
func (c *Cluster) removed(key, to string) Finding {
	f := finding(Drop, KindRemoved, key, "has no effect on Kafka "+to, "remove it")
	f.Remove = key
	lacking := slices.DeleteFunc(slices.Clone(successors[key]), c.has)
	if len(lacking) == 0 {
		return f
	}
	f.Action, f.Fix = Fix, "set "+strings.Join(lacking, " and ")+" instead"
	f.Harm += withoutSuccessor[key]
	c.moveValue(&f, lacking...)
	return f
}

// moveValue has the correction give a removed setting's value to others. A secret, or a value in
// which nodes differ, is left to the user.
func (c *Cluster) moveValue(f *Finding, keys ...string) {
	values := c.values(f.Remove)
	if len(values) > 1 || isOpaque(values[0]) {
		f.Remove = ""
		return
	}
	f.Set = map[string]string{}
	for _, key := range keys {
		f.Set[key] = values[0]
	}
}

// unknown judges a name that no release has. A plugin may read it, so only a slip needs a fix.
func (c *Cluster) unknown(key string, release *kafkafacts.Release) Finding {
	const mostEdits, lettersPerEdit = 3, 8
	meant := nearest.Within(key, slices.Sorted(maps.Keys(release.Broker)), min(mostEdits, len(key)/lettersPerEdit))
	if _, isOfTopics := release.Topic[key]; isOfTopics {
		meant = cmp.Or(brokerNames[key], "log."+key)
	}
	setting, exists := release.Broker[meant]
	if !exists {
		return finding(Check, kindNote, key, "is no setting of Kafka", "remove it, unless a plugin reads it")
	}
	f := finding(Drop, kindMisspelt, key, "is no setting of a broker, and "+meant+" is set too", "remove it")
	f.Remove = key
	if !c.has(meant) {
		f.Action, f.Fix = Fix, "write "+meant
		f.Harm = fmt.Sprintf("is no setting of a broker, so %s has its default, %s", meant, cmp.Or(setting.Default, "none"))
		if deletesData(meant, c.value(key), setting) {
			f.Fix, f.Remove = "remove it, or write "+meant+" if that value may delete your data", ""
		} else {
			c.moveValue(&f, meant)
		}
	}
	return f
}

var ofRetention = regexp.MustCompile(`^log\.(cleanup\.policy|(local\.)?retention\.(ms|minutes|hours|bytes))$`)

// deletesData reports whether a value that the broker has ignored so far may delete records or
// offsets. No patch may put that in force.
func deletesData(key, value string, setting kafkafacts.Setting) bool {
	atLeastDefault := kafkafacts.Setting{Lowest: setting.Default}
	return ofRetention.MatchString(key) || (key == "offsets.retention.minutes" && atLeastDefault.Nearest(value) != "")
}

// brokerNames has the settings of topics whose default a broker does not have as "log." and their
// name.
var brokerNames = map[string]string{
	"max.message.bytes": "message.max.bytes", "segment.ms": "log.roll.ms", "delete.retention.ms": "log.cleaner.delete.retention.ms",
	"min.cleanable.dirty.ratio": "log.cleaner.min.cleanable.ratio", "min.compaction.lag.ms": "log.cleaner.min.compaction.lag.ms",
	"max.compaction.lag.ms": "log.cleaner.max.compaction.lag.ms", "flush.ms": "log.flush.interval.ms",
	"flush.messages": "log.flush.interval.messages",
}

// judgeTopics has one finding for each setting of topics that the release lacks or refuses.
func (c *Cluster) judgeTopics(to string, release *kafkafacts.Release) (found []Finding) {
	type problem struct{ key, harm, fix string }
	var problems []problem
	topics := map[problem][]string{}
	for _, topic := range slices.Sorted(maps.Keys(c.Topics)) {
		for _, key := range slices.Sorted(maps.Keys(c.Topics[topic])) {
			setting, exists := release.Topic[key]
			var p problem
			if nearest := setting.Nearest(c.Topics[topic][key]); nearest != "" {
				p = problem{key, "has a value that Kafka " + to + " refuses", "set it to " + nearest}
			} else if !exists && wasOfTopics(key) {
				p = problem{key, "has no effect on Kafka " + to, "delete it with kafka-configs.sh"}
			} else {
				continue
			}
			if topics[p] == nil {
				problems = append(problems, p)
			}
			topics[p] = append(topics[p], topic)
		}
	}
	for _, p := range problems {
		names := english.Some(topics[p], 3)
		found = append(found, finding(Fix, KindRefused, "topics:"+p.key, p.harm+", in "+names, p.fix+" before the upgrade"))
	}
	return found
}

func wasOfTopics(key string) bool {
	return slices.ContainsFunc(kafkafacts.All(), func(r *kafkafacts.Release) bool {
		_, has := r.Topic[key]
		return has
	})
}

// changedDefaults lists those that some node goes by. A default that appears or vanishes is only
// another way to write the same.
func (c *Cluster) changedDefaults(from string, release *kafkafacts.Release) (found []Finding) {
	if from == "" {
		return nil
	}
	old := kafkafacts.Of(from)
	for _, key := range slices.Sorted(maps.Keys(release.Broker)) {
		was, now := old.Broker[key].Default, release.Broker[key].Default
		lacksIt := func(n Node) bool { return n.Settings[key] == "" && !n.inherits(key) }
		if was == now || was == "" || now == "" || !slices.ContainsFunc(c.Nodes, lacksIt) || !c.goesBy(key) {
			continue
		}
		f := finding(Know, kindDefault, key, fmt.Sprintf("has the default %s instead of %s", now, was), "")
		if effect := effectsOfDefaults[key]; effect != "" {
			f.Action, f.Fix = Check, "set it to keep the old value"
			f.Harm = "has a new default: " + effect
		}
		found = append(found, f)
	}
	return found
}

// inherits reports whether the correction gives the node a setting instead of a removed one.
func (n Node) inherits(key string) bool {
	return slices.ContainsFunc(slices.Collect(maps.Keys(n.Settings)), func(own string) bool { return slices.Contains(successors[own], key) })
}

// goesBy reports whether a setting's feature is on.
func (c *Cluster) goesBy(key string) bool {
	return !strings.HasPrefix(key, "remote.") || c.mentions("remote.log.storage.system.enable", "TRUE")
}

// OfUnsafe turns a finding of `soak inspect` into one of the plan, with its correction if its fix
// names a value.
func OfUnsafe(u history.UnsafeSetting) Finding {
	f := Finding{Action: Fix, UnsafeSetting: u}
	setting, isSetting := kafkafacts.Newest().Broker[f.Key()]
	value, hasValue := strings.CutPrefix(u.Fix, "set it to ")
	switch {
	case isSetting && hasValue:
		value, _, _ = strings.Cut(value, ",")
		f.Set = map[string]string{f.Key(): value}
	case isSetting && u.Fix == "remove it":
		f.Set = map[string]string{f.Key(): setting.Default}
	}
	return f
}

// OfRefusal turns a refusal by Kafka's own validation into a finding.
func (c *Cluster) OfRefusal(r kafkafacts.Refusal, release string) Finding {
	node := c.Nodes[r.File]
	setting := node.Name
	if r.Key != "" {
		setting = r.Key + "=" + node.Settings[r.Key]
	}
	return finding(Fix, KindRefused, setting, "keeps Kafka "+release+" from starting: "+strings.TrimSuffix(r.Why, "."), "")
}
