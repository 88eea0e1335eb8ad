// Package builds names the builds of a server that a hunt or the suite compares.
//
//	base, err := builds.Baseline(request, map[string]string{"binary": "./base/server"})
//
// It starts no cluster.
package builds

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"strings"

	"soak/internal/input/runspec"
	"soak/internal/input/shard"
	"soak/run/launch"
	"soak/servers"
	"soak/servers/profiles"
)

// These may name another build, beside the variables of its profile.
const (
	ReleaseKey = "release"
	ImageKey   = "image"
	ConfigKey  = "config" // only of a baseline: the user's settings
	bugKey     = "bug"    // only of a baseline of the reference broker
)

// Identity is a digest of all that the nodes of a placed setup are made of, wherever that lies.
func Identity(setup *launch.Setup, sums launch.Digests) string {
	variables := runspec.Spec{Set: setup.Options(0).Server.Set}.Portable()
	return shard.Sum(sums, setup.Driver, setup.Shape.Nodes, PlainVariables(variables.Hidden().Set), variables.SecretsSum())
}

// PlainVariables leaves out those that name a file or folder, as they choose the build.
func PlainVariables(portable map[string]string) map[string]string {
	plain := map[string]string{}
	for name, value := range portable {
		if value != runspec.AnyPath {
			plain[name] = value
		}
	}
	return plain
}

// NamesPlace reports whether a name stands for a release or an image, and not for a variable.
func NamesPlace(name string, p servers.Profile) bool {
	_, isVariable := p.Set[name]
	return name == ImageKey || (name == ReleaseKey && !isVariable)
}

// Other is a request with the values that differ in another build.
func Other(now launch.Request, values map[string]string, p servers.Profile) launch.Request {
	other := now
	other.Set = map[string]string{}
	maps.Copy(other.Set, now.Set)
	for name, value := range values {
		switch {
		case !NamesPlace(name, p):
			other.Set[name] = value
		case name == ReleaseKey:
			other.Release, other.Image = value, ""
			delete(other.Set, "home")
		default:
			other.Release, other.Image = "", value
		}
	}
	return other
}

// Baseline is the request for the values of --baseline. now must have its profile's file, unless
// it is for the reference broker.
func Baseline(now launch.Request, given map[string]string) (launch.Request, error) {
	var p servers.Profile
	if now.File != nil {
		p = now.File.Profile
	}
	values := maps.Clone(given)
	if _, isVariable := p.Set[ConfigKey]; !isVariable {
		if file, isNamed := values[ConfigKey]; isNamed {
			now.Config = file
			delete(values, ConfigKey)
		}
	}
	for name, value := range values {
		switch {
		case name == bugKey && now.Profile == "":
			now.Bugs = strings.Fields(strings.TrimPrefix(value, "none"))
			delete(values, name)
		case name == bugKey && now.Profile == profiles.BlackBox:
			now.Bugs, values[name] = nil, cmp.Or(value, "none")
		case value == "" && (p.Set[name] != "" || NamesPlace(name, p)):
			return now, errors.New(name + " has an empty value, as a variable that is not set gives")
		case name == "home":
			now.Release = ""
		}
	}
	return Other(now, values, p), nil
}

// Name is what people call the baseline with these values.
func Name(profile string, values map[string]string) string {
	var words []string
	hidden := runspec.Spec{Profile: profile, Set: values}.Hidden().Set
	for _, name := range slices.Sorted(maps.Keys(hidden)) {
		switch value := hidden[name]; {
		case name == ReleaseKey:
			words = append(words, value)
		case name == ConfigKey && value == "":
			words = append(words, "the default settings")
		default:
			words = append(words, name+"="+value)
		}
	}
	return strings.Join(words, ", ")
}
