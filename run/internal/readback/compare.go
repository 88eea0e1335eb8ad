package readback

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"

	"soak/history"
	"soak/servers"
)

// Expected is what a run meant its brokers to have.
type Expected struct {
	Names servers.Settings
	// KRaft says that the server is Apache Kafka without ZooKeeper. It lists each setting that it
	// knows, which other servers need not.
	KRaft bool
	// DynamicQuorum says that the controllers were formatted with their voters.
	DynamicQuorum bool
	// Given are the settings of a broker's file: the profile's, and the user's over them.
	Given map[string]string
	// Written are the user's, with references such as ${env:X} unresolved. nil: there is no such file.
	Written map[string]string
	// Drawn are the thresholds of the run. They are no difference, and a release may lack some.
	Drawn  map[string]string
	Topics []Topic
}

// Topic is a record topic as the run creates it.
type Topic struct {
	Name        string
	Replication int
	Configs     map[string]string
}

// Compare returns where the answers differ from what was expected. What several brokers agree on
// is listed once.
func (e Expected) Compare(answers []Answer) []history.SettingDifference {
	var all []history.SettingDifference
	for _, a := range answers {
		for _, d := range e.ofBroker(a) {
			if d = e.dropped(d, answers); !slices.Contains(all, d) {
				all = append(all, d)
			}
		}
	}
	return slices.Concat(e.uncleanIgnored(answers), all, e.ofTopics())
}

// Effective returns the values of an answer that may be stored: those of the user's file, and those
// that the run depends on.
func (e Expected) Effective(a Answer) map[string]string {
	out := map[string]string{}
	for key, s := range a.Settings {
		if !s.Hidden && e.public(key) {
			out[key] = s.Value
		}
	}
	return out
}

// safety are the settings that decide whether acknowledged records survive.
func (e Expected) safety() []string {
	return []string{e.Names.MinISR, e.Names.Unclean, e.Names.Replication}
}

// public reports whether a value is surely no secret. One behind a reference may be.
func (e Expected) public(key string) bool {
	_, literal := e.literal(key)
	return literal || slices.Contains(append(e.safety(), e.Names.Session, e.Names.ReplicaLag, quorumFeature), key)
}

func (e Expected) literal(key string) (string, bool) {
	text, written := e.Written[key]
	return text, written && !strings.Contains(text, "${")
}

// wanted prefers the user's text, as flags and the profile can replace it in a broker's file.
func (e Expected) wanted(key string) string {
	if text, is := e.literal(key); is {
		return text
	}
	return e.Given[key]
}

func (e Expected) ofBroker(a Answer) []history.SettingDifference {
	if a.Err != nil {
		return []history.SettingDifference{{Kind: history.SettingsUnread, Detail: a.Err.Error(), Decisive: e.KRaft && e.Written != nil}}
	}
	out := e.ofQuorum(a)
	for _, key := range slices.Sorted(maps.Keys(e.Given)) {
		s, known := a.Settings[key]
		_, written := e.Written[key]
		switch {
		case s.Hidden, e.Drawn[key] != "", !written && slices.ContainsFunc(e.Names.Kept, func(k servers.Kept) bool { return k.Keeps(key, e.Given[key]) }):
		case !known && !written && e.Names.Links(key, key): // the profile has it for newer releases
		case !known && (written || e.KRaft):
			out = append(out, e.unknown(key, a))
		case !known:
		case e.public(key) && !same(e.wanted(key), s.Value):
			out = append(out, history.SettingDifference{
				Kind: history.SettingReplaced, Key: key, Wanted: e.wanted(key), Tested: s.Value, Decisive: slices.Contains(e.safety(), key),
			})
		case !written && e.Written != nil && s.Default != "" && !same(s.Default, e.tested(key, s)):
			out = append(out, history.SettingDifference{
				Kind: history.SettingNotDefault, Key: key, Wanted: s.Default, Tested: e.tested(key, s), Safer: e.safer(key, e.tested(key, s), s.Default),
			})
		}
	}
	return out
}

// tested is a broker's value, except for the replicas: the run names them when it creates a topic.
func (e Expected) tested(key string, s Setting) string {
	if key == e.Names.Replication && len(e.Topics) > 0 {
		return strconv.Itoa(e.Topics[0].Replication)
	}
	return s.Value
}

// unknown is decisive if the key was meant as a safety setting, and the run has another value of
// it.
func (e Expected) unknown(key string, a Answer) history.SettingDifference {
	d := history.SettingDifference{Kind: history.SettingUnknown, Key: key, Release: a.Release}
	d.Meant = meant(key, e.Given[key], e.safety(), a.Settings)
	d.Decisive = d.Meant != "" && slices.Contains(e.safety(), d.Meant) && !same(e.Given[key], e.tested(d.Meant, a.Settings[d.Meant]))
	return d
}

// ofTopics finds the topics whose own values override the user's file.
func (e Expected) ofTopics() []history.SettingDifference {
	if e.Written == nil {
		return nil
	}
	var out []history.SettingDifference
	for _, key := range e.safety() {
		for _, t := range e.Topics {
			own := t.Configs[key]
			if key == e.Names.Replication && e.Written[key] != "" {
				own = strconv.Itoa(t.Replication)
			}
			if wanted := e.wanted(key); own != "" && wanted != "" && !same(own, wanted) {
				out = append(out, history.SettingDifference{
					Kind: history.SettingOfTopic, Key: key, Wanted: wanted, Tested: own, Detail: t.Name, Safer: e.safer(key, own, wanted),
				})
			}
		}
	}
	return out
}

// safer reports whether records are safer with the tested value than with the wanted one.
func (e Expected) safer(key, tested, wanted string) bool {
	if key == e.Names.Unclean {
		return same(wanted, "true")
	}
	a, errA := strconv.Atoi(tested)
	b, errB := strconv.Atoi(wanted)
	return slices.Contains(e.safety(), key) && cmp.Or(errA, errB) == nil && a > b
}

// same compares values as Kafka reads them: TRUE is true, .50 is 0.5, and "a, b" is "a,b".
func same(a, b string) bool {
	x, errA := strconv.ParseFloat(a, 64)
	y, errB := strconv.ParseFloat(b, 64)
	return cmp.Or(errA, errB) == nil && x == y || strings.EqualFold(strings.ReplaceAll(a, " ", ""), strings.ReplaceAll(b, " ", ""))
}
