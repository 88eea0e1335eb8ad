package configfile

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"soak/internal/input/secret"
	"soak/internal/kafka/harmless"
	"soak/workloads/connect/properties"
)

// This file finds what may be a misplaced secret in a node. It changes no value, as rules and a
// run's nodes need the real ones. Package profiles hides them in its output.

// usualVariable matches the error about a variable that somebody has named. Any other name may be
// what follows a dollar sign in a password.
var usualVariable = regexp.MustCompile(`^the environment variable [A-Z][A-Z0-9_]* |^the template `)

// screen drops the names that may not be shown, and notes the values that may not.
func (r Reader) screen(n *Node, texts map[string][]byte) {
	n.Digests = map[string][sha256.Size]byte{}
	n.Masked = map[string]harmless.Masked{}
	partsOf := n.joinedValues(texts)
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
		isOfPlugin := !harmless.IsKnown(key) && harmless.IsOpaque(key, written)
		if !r.OfKafka || isOfPlugin {
			continue
		}
		parts := partsOf[key]
		if parts == nil {
			parts = []string{written}
		}
		value := strings.Join(parts, "")
		if shown := harmless.Joined(key, parts); shown != value {
			n.Masked[key] = harmless.Masked{Value: value, Shown: shown}
		}
	}
	for _, file := range slices.Sorted(maps.Keys(dropped)) {
		n.Unread = append(n.Unread, placeOf(dropped[file], file, texts[file], n.Literal))
	}
	n.Strays = slices.DeleteFunc(n.Strays, func(s Stray) bool { return !r.mayName(s.Key, s.Value) })
}

// joinedValues has the parts of each value that comes from a file of properties.
func (n Node) joinedValues(texts map[string][]byte) map[string][]string {
	partsOf := map[string][]string{}
	for _, file := range n.Files {
		text := string(texts[file])
		for _, e := range properties.Entries(text) {
			if strings.TrimSpace(e.Value) == strings.TrimSpace(n.Settings[e.Key]) {
				partsOf[e.Key] = e.Parts(text)
			}
		}
	}
	return partsOf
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
