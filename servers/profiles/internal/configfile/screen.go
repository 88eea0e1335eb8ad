package configfile

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"

	"soak/internal/input/secret"
	"soak/internal/kafka/harmless"
	"soak/workloads/connect/properties"
)

// This file takes out of a node what may be a misplaced secret, before any other package sees it.
// Opaque values stay, as a run's nodes may need them. Package profiles hides those.

// usualVariable matches the error about a variable that somebody has named. Any other name may be
// what follows a dollar sign in a password.
var usualVariable = regexp.MustCompile(`^the environment variable [A-Z][A-Z0-9_]* |^the template `)

// screen drops the names that may not be shown, and masks the text that a slip has added to a
// value.
func (r Reader) screen(n *Node, texts map[string][]byte) {
	n.Digests = map[string][sha256.Size]byte{}
	dropped := map[string]map[string]bool{} // the names, by their file
	for key := range n.Settings {
		written := n.Outline(key)
		if !r.mayName(key, written) {
			if dropped[n.Origin[key]] == nil {
				dropped[n.Origin[key]] = map[string]bool{}
			}
			dropped[n.Origin[key]][key] = true
			delete(n.Settings, key)
			delete(n.Unresolved, key)
			continue
		}
		n.Digests[key] = sha256.Sum256([]byte(written))
		unset, isUnset := errors.AsType[Unset](n.Unresolved[key])
		if isUnset && !harmless.IsKnown(key) && !usualVariable.MatchString(string(unset)) {
			n.Unresolved[key] = Unset("a variable in its value is not set")
		}
		switch {
		case !r.OfKafka, harmless.IsOpaque(key, written):
		case n.Unresolved[key] != nil:
			n.outlines[key] = harmless.Value(key, written)
		default:
			n.Settings[key] = harmless.Value(key, written)
		}
	}
	for _, file := range slices.Sorted(maps.Keys(dropped)) {
		n.Unread = append(n.Unread, placeOf(dropped[file], file, texts[file], n.Literal))
	}
	n.Strays = slices.DeleteFunc(n.Strays, func(s Stray) bool { return !r.mayName(s.Key, s.Value) })
}

// mayName knows nothing of another server's names, except that they come with a value.
func (r Reader) mayName(key, value string) bool {
	if r.OfKafka {
		return harmless.Name(key, value)
	}
	return !secret.RunsOn(key) && foreignName.MatchString(key+"="+value)
}

var foreignName = regexp.MustCompile(`^[\w.\[\]-]+=[^=]|^[a-z._-]+=$`)

// placeOf says where a file has some names, without quoting them.
func placeOf(names map[string]bool, file string, text []byte, isProperties bool) string {
	if isProperties {
		entries := properties.Entries(string(text))
		if i := slices.IndexFunc(entries, func(e properties.Entry) bool { return names[e.Key] }); i >= 0 {
			file = fmt.Sprintf("%s:%d", file, entries[i].Line)
		}
	}
	if len(names) > 1 {
		return fmt.Sprintf("%s, with %d more,", file, len(names)-1)
	}
	return file
}

// shownName is a name for an error.
func shownName(key, value string) string {
	if harmless.Name(key, value) {
		return key
	}
	return "a setting"
}
