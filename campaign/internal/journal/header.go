package journal

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"soak/chaos/scenario"
)

// format is the version of the journal.
const format = 1

// another ends the advice where a journal does not fit.
const another = "begin another campaign with --out DIR"

// Header is the first line of a journal: what its seeds were run with. Only a campaign with the
// same header may continue it.
type Header struct {
	Format  int      `json:"format"`  // set by New
	Version string   `json:"version"` // of Soak
	Commit  string   `json:"commit"`
	Build   string   `json:"build,omitempty"` // the checksum of Soak's program
	Bugs    []string `json:"bugs,omitempty"`
	// Scenario is the YAML that every seed runs. Where each draws its own, it is "" in the
	// simulator and Drawn on a real server.
	Scenario string `json:"scenario,omitempty"`
	Shard    string `json:"shard,omitempty"` // as "2/8"

	// The rest is empty for the simulator.
	Profile string            `json:"profile,omitempty"`
	Driver  string            `json:"driver,omitempty"`
	Flags   map[string]string `json:"flags,omitempty"` // the others that shape the runs, by name
	// Digests of the profile's texts, of the server's files or image, and of the user's settings.
	ProfileSum  string `json:"profile_sum,omitempty"`
	ReleaseSum  string `json:"release_sum,omitempty"`
	SettingsSum string `json:"settings_sum,omitempty"`
	SecretsSum  string `json:"secrets_sum,omitempty"` // of the variables that Flags has only masked
}

// Drawn is Header.Scenario where each seed draws its own for a real server.
const Drawn = "drawn"

func (h Header) simulated() bool { return h.Profile == "" && h.Driver == "" }

func readHeader(path string, line []byte) (h Header, err error) {
	err = json.Unmarshal(line, &h)
	switch {
	case err == nil && h.Format > format:
		return h, &scenario.Error{
			Msg:  fmt.Sprintf("%s has the format %d; this version knows %d", path, h.Format, format),
			Hint: "use the version of soak that wrote it, or " + another,
		}
	case err == nil && h.Format < 1:
		err = errors.New("no journal of a campaign begins like this")
	}
	return h, damaged(path, 1, err)
}

// Admit returns a *scenario.Error unless a campaign with the header now may continue the one in
// dir, which has the header h. A hunt names no profile, and goes on whichever one is stored: older
// hunts stored their folder's name there, and a download changes that name.
func (h Header) Admit(dir string, now Header) error {
	switch {
	case h.Shard != now.Shard:
		return Refuse(dir, "had "+otherFlag(map[string]string{"shard": h.Shard}, map[string]string{"shard": now.Shard}))
	case h.simulated() && now.simulated():
		return h.admitSimulated(filepath.Join(dir, File), now)
	case h.simulated():
		return Refuse(dir, "is one of the simulator")
	case now.simulated():
		return Refuse(dir, "ran the profile "+h.Profile)
	case h.Version != now.Version || h.Commit != now.Commit:
		return Refuse(dir, h.otherBuild(now, "and this is"))
	case h.Build != now.Build:
		return Refuse(dir, rebuilt)
	case now.Profile != "" && h.Profile != now.Profile:
		return Refuse(dir, "ran the profile "+h.Profile)
	case h.Driver != now.Driver:
		return Refuse(dir, "ran on the driver "+h.Driver)
	case h.ReleaseSum != now.ReleaseSum:
		return Refuse(dir, "ran another release: the server's files or its image differ")
	case h.SettingsSum != now.SettingsSum:
		return Refuse(dir, "had other settings (--config)")
	case !maps.Equal(h.Flags, now.Flags):
		return Refuse(dir, "had "+otherFlag(h.Flags, now.Flags))
	case h.SecretsSum != now.SecretsSum:
		return Refuse(dir, "had another value of a variable that holds a secret")
	case h.ProfileSum != now.ProfileSum:
		return Refuse(dir, "ran another version of the profile's file")
	case h.Scenario != now.Scenario:
		return Refuse(dir, "ran another scenario")
	}
	return nil
}

func (h Header) admitSimulated(path string, now Header) error {
	switch {
	case h.Version != now.Version || h.Commit != now.Commit:
		return refuse(path, h.otherBuild(now, "this is")+": its seeds may be other runs now", "git checkout "+h.Commit+" and build to go on with it")
	case h.Build != now.Build:
		return refuse(path, rebuilt+": its seeds may be other runs now", "go on with that build")
	case !slices.Equal(h.Bugs, now.Bugs):
		had := fmt.Sprintf("had these injected bugs: %q, this one: %q", strings.Join(h.Bugs, ", "), strings.Join(now.Bugs, ", "))
		return refuse(path, had, "give the same --bug flags")
	case h.Scenario != now.Scenario:
		return refuse(path, "ran another scenario", "give the same one")
	}
	return nil
}

const rebuilt = "was run with another build of soak"

func (h Header) otherBuild(now Header, but string) string {
	return fmt.Sprintf("was run with soak %s (commit %s), %s %s (%s)", h.Version, h.Commit, but, now.Version, now.Commit)
}

// Refuse says that the campaign in dir cannot go on. how follows the words "the campaign".
func Refuse(dir, how string) error { return refuse(dir, how, "give what it had") }

func refuse(where, how, remedy string) error {
	return &scenario.Error{Msg: fmt.Sprintf("the campaign in %s %s", where, how), Hint: remedy + ", or " + another}
}

// otherFlag names the first of the flags that differ, as it was.
func otherFlag(was, is map[string]string) string {
	first := ""
	for _, flags := range []map[string]string{was, is} {
		for name := range flags {
			if was[name] != is[name] && (first == "" || name < first) {
				first = name
			}
		}
	}
	if was[first] == "" {
		return "no --" + first
	}
	return "--" + first + " " + was[first]
}
