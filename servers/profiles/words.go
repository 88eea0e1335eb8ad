package profiles

import (
	"cmp"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"soak/history"
	"soak/internal/text/english"
)

// Most of a list that a line names.
const (
	takenShown = 6
	leftShown  = 3
)

// Words tell a person in a few lines what became of the file.
func (l *Laid) Words() []string {
	var taken, left []string
	keys := slices.SortedFunc(maps.Keys(l.Taken), func(a, b string) int { return cmp.Or(l.rank(a)-l.rank(b), cmp.Compare(a, b)) })
	for _, key := range keys {
		taken = append(taken, key+"="+l.Taken[key])
	}
	out := []string{fmt.Sprintf("settings: %d taken from %s: %s", len(taken), l.File, english.Some(taken, takenShown))}
	if l.shaped != nil {
		out = append(out, fmt.Sprintf("settings: %d more taken for each role: %s", len(l.shaped), english.Some(l.shaped, leftShown)))
	}
	for _, of := range l.Left {
		left = append(left, fmt.Sprintf("%s (%s)", of.Why, english.Some(of.Keys, leftShown)))
	}
	if left != nil {
		out = append(out, "settings: not taken, as the run has its own or none: "+strings.Join(left, "; "))
	}
	for _, key := range slices.Sorted(maps.Keys(l.Unsaid)) {
		out = append(out, fmt.Sprintf("settings: %s=%s, the server's default, as the file does not name it", key, l.Unsaid[key]))
	}
	if l.spec.Replication != "" && l.Replication() == 0 {
		out = append(out, fmt.Sprintf("settings: topics get a replica on every broker, as the file does not name %s", l.spec.Replication))
	}
	changed := func(d history.SettingDifference) bool { return d.Kind == history.SettingReplaced && l.counts(d.Key) }
	for _, line := range slices.DeleteFunc(slices.Clone(l.Differences), changed).Lines() {
		out = append(out, "settings: "+line)
	}
	if l.Changed != nil {
		out = append(out, "settings: changed, as the run has no more nodes: "+strings.Join(l.Changed, ", "))
	}
	if l.fitting > 0 {
		out = append(out, fmt.Sprintf("settings: yours spare more brokers than this run can; soak run --nodes %d tests that", l.fitting))
	}
	return out
}

// Risk says that the settings allow the loss of acknowledged records, "" if they do not.
func (l *Laid) Risk() string {
	if !strings.EqualFold(l.values[l.spec.Unclean], "true") {
		return ""
	}
	return fmt.Sprintf("%s is on in %s: a replica that lacks acknowledged records may lead, and they are lost then", l.spec.Unclean, filepath.Base(l.File))
}

func (l *Laid) rank(key string) int {
	if i := slices.Index(judged(l.spec), key); i >= 0 {
		return i
	}
	return len(judged(l.spec))
}
