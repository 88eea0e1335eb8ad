package servers

import (
	"bytes"
	"errors"
	"path"
	"regexp"
	"slices"
	"time"
)

// Settings say how a user's own settings of a server are laid over those of its profile.
type Settings struct {
	File string // of the profile's files that takes them; "": the profile takes none. Its format is Java's
	// A Kubernetes resource of this kind has them at this path: spec.kafka.config.
	Kind, At string
	// Shaped says that the server takes Kafka's settings for listeners, logins, racks and folders.
	Shaped bool
	// Kept are those that a run on one machine has of its own or cannot have.
	Kept []Kept
	// Unsaid are the server's own defaults where the profile has others. They hold if the user's
	// file says nothing: its cluster has them too.
	Unsaid map[string]string
	// Linked are lists of patterns of settings that the server checks against each other. Whoever
	// sets one of a list gets none of the profile's from that list. Older releases may lack them.
	Linked [][]string
	// Copies count replicas. There are no more than nodes.
	Copies []string
	// Names of settings that a run must know: they say how record topics are made, and for how long
	// a node may be silent.
	MinISR, Replication, Unclean, Session string
	// ReplicaLag names the setting for how long a follower may lag and stay in the ISR, in ms.
	ReplicaLag string
	// Thresholds are the settings that a seed draws, if the scenario asks for it.
	Thresholds []Choice
	// Extremes are values at the ends of their ranges with which the server still serves in full. A
	// seed draws a few, if the scenario asks for it. They are stored as thresholds.
	Extremes []Choice
	// Limits are small ones for a trial of request families. They are drawn and stored likewise.
	Limits []Choice
	// Searched are settings for the nodes of a search, unless the user or the scenario has set them.
	Searched   map[string]string
	Holds      Holds
	FirstDelay FirstDelay
}

// FirstDelay is how long a node waits after its start before its periodic work begins.
type FirstDelay struct {
	Key       string        // of the threshold that shortens it
	Otherwise time.Duration // in releases that lack this setting
}

// Holds names the settings that decide how many files a node holds open.
type Holds struct {
	SegmentAge, SegmentSize string // at which a partition's segment ends, in ms and bytes
	MetadataAge             string // the same for the metadata log, in ms
	DeleteDelay             string // for which a deleted log stays open, in ms
}

// Draws reports whether a setting is among the thresholds, the extremes or the limits.
func (s Settings) Draws(key string) bool {
	hasKey := func(c Choice) bool { return c.Key == key }
	return slices.ContainsFunc(slices.Concat(s.Thresholds, s.Extremes, s.Limits), hasKey)
}

// Links reports whether two settings are in one list of Linked.
func (s Settings) Links(a, b string) bool {
	return slices.ContainsFunc(s.Linked, func(patterns []string) bool {
		list := Kept{Keys: patterns}
		return list.Keeps(a, "") && list.Keeps(b, "")
	})
}

// Kept are settings that are not taken from the user.
type Kept struct {
	Why  string   // in a word or two: "addresses"
	Keys []string // patterns, in which * stands for any text
	// Unless is a pattern of values that are taken all the same.
	Unless string
	// Swept says that a sweep of extremes tries them all the same.
	Swept bool
}

// Keeps reports whether a setting is among them.
func (k Kept) Keeps(key, value string) bool {
	return slices.ContainsFunc(k.Keys, func(pattern string) bool { return like(pattern, key) }) && (k.Unless == "" || !like(k.Unless, value))
}

// like matches names that have no slash.
func like(pattern, text string) bool {
	ok, err := path.Match(pattern, text)
	return ok && err == nil
}

// SettingsError is a start that a server refused for its settings.
type SettingsError struct {
	Why string
	// Denied: the settings are well formed, but the nodes do not let each other in.
	Denied bool
}

func (e *SettingsError) Error() string {
	if e.Denied {
		return "the nodes turn each other away, by super.users or their logins: " + e.Why
	}
	return "the server refuses its settings: " + e.Why
}

// rejected is what a LogPattern is called that finds the reason for such a refusal.
const rejected = "rejected"

// LastWords says why a server did not start, as its log has it: a *SettingsError, or the log's end.
func (p Profile) LastWords(log []byte) error {
	for line := range bytes.Lines(log) {
		line = bytes.TrimSpace(line)
		for _, l := range p.Log {
			if l.Is == rejected && l.matches(line) {
				return &SettingsError{Why: Quote(group(l.Match, "why", line))}
			}
		}
	}
	return &logEndError{quote: Tail(log), end: string(log[max(0, len(log)-maxQuote):])}
}

// logEndError quotes why a log has ended. A profile's hints also see the log's last bytes.
type logEndError struct{ quote, end string }

func (e *logEndError) Error() string { return "its log ends: " + e.quote }

// group is what a named group of a pattern finds in a line that it matches; the line without one.
func group(r *regexp.Regexp, name string, line []byte) []byte {
	if i := r.SubexpIndex(name); i > 0 {
		return r.FindSubmatch(line)[i]
	}
	return line
}

// StartHint is advice for a start that failed with an error of the server or the engine.
type StartHint struct {
	Match *regexp.Regexp
	Hint  string
}

// HintFor returns the profile's advice for a failed start, or "".
func (p Profile) HintFor(err error) string {
	text := err.Error()
	if log, has := errors.AsType[*logEndError](err); has {
		text += "\n" + log.end
	}
	for _, h := range p.Hints {
		if h.Match.MatchString(text) {
			return h.Hint
		}
	}
	return ""
}
