// Package shape rebuilds a user's Kafka cluster on one machine: its listeners, logins, authorizer,
// racks, folders and feature levels. Package profiles calls it.
//
//	plan, lacks := shape.Read(nodes)
//	cluster := plan.Build(shape.Run{Brokers: 3, Controllers: 1})
//
// It must not open a file that the settings name, nor pass on an address, a class or a password of
// theirs. So a Plan has only the settings that this package lists.
package shape

import (
	"cmp"
	"encoding/json"
	"errors"
	"maps"
	"regexp"
	"slices"
	"strings"

	"soak/history"
	"soak/servers/profiles/internal/configfile"
)

// Layout says where the controllers run. The zero value is unknown.
type Layout string

// The known layouts.
const (
	Dedicated Layout = "dedicated"
	Combined  Layout = "combined"
)

// Plan is what the files show of a cluster. Run folders store it.
type Plan struct {
	// Broker is nil if the listeners are not known, and Controller if no file has a controller.
	Broker     settings `json:"broker,omitempty"`
	Controller settings `json:"controller,omitempty"`
	// Literal files are all that Kafka gets. An image's scripts may add what other files lack.
	Literal bool `json:"literal,omitempty"`

	// Tuning has the threads, buffers and timeouts of a broker and of a dedicated controller. It is
	// nil unless the files have both.
	Tuning *[2]settings `json:"tuning,omitempty"`

	Layout      Layout `json:"layout,omitempty"`
	Brokers     int    `json:"brokers,omitempty"` // 0: unknown
	Controllers int    `json:"controllers,omitempty"`

	DynamicQuorum bool `json:"dynamic_quorum,omitempty"` // the voters are in the metadata log

	// Racked clusters have racks. The lists have each node's, or are nil.
	Racked          bool     `json:"racked,omitempty"`
	BrokerRacks     []string `json:"broker_racks,omitempty"`
	ControllerRacks []string `json:"controller_racks,omitempty"`

	LogDirs     int    `json:"log_dirs,omitempty"` // 0 for one
	MetadataDir bool   `json:"metadata_dir,omitempty"`
	Levels      string `json:"levels,omitempty"`     // the metadata version, as "3.9-IV0"
	OldLevels   bool   `json:"old_levels,omitempty"` // it is from a setting that Kafka 4 ignores
}

// Lack is a part of the user's cluster that a run goes without.
type Lack struct{ Part, Why string }

// mostLogDirs is enough for all that Kafka does differently with several.
const mostLogDirs = 4

var levelsName = regexp.MustCompile(`^(3\.[3-9]|[4-9]\.\d+)(-IV\d)?$`)

// Read takes the first broker and the first controller. The caller adds the counts and racks.
func Read(nodes []configfile.Node) (p Plan, lacks []Lack) {
	first := slices.IndexFunc(nodes, configfile.Node.Broker)
	if first < 0 {
		return p, nil
	}
	broker := nodes[first]
	all := settingsOf(broker)
	p.Layout, p.Levels = layoutOf(broker), levelsName.FindString(broker.Operated[keyLevels])
	if all[keyRoles] != "" { // up to 3.9, Kafka formats with it
		p.Levels = levelsName.FindString(all[keyOldLevels])
		p.OldLevels = p.Levels != ""
	}
	_, p.Racked = all[keyRack]
	dirs := list(cmp.Or(all[keyLogDirs], all["log.dir"]))
	if p.MetadataDir = all[keyMetadataDir] != "" && !slices.Contains(dirs, all[keyMetadataDir]); len(dirs) > 1 {
		p.LogDirs = min(len(dirs), mostLogDirs)
	}
	p.Literal = broker.Literal && all[keyRoles] != "" && all[keyControllerNames] != ""
	roles := []configfile.Node{broker}
	if i := slices.IndexFunc(nodes, isController); i >= 0 {
		roles, p.Literal = append(roles, nodes[i]), p.Literal && nodes[i].Literal
		if !nodes[i].Broker() {
			p.Tuning = &[2]settings{all.tuning(), settingsOf(nodes[i]).tuning()}
		}
	}
	return p, p.readListeners(roles)
}

func isController(n configfile.Node) bool {
	return strings.Contains(n.Settings[keyRoles], "controller")
}

func layoutOf(broker configfile.Node) Layout {
	dedicated := func(p configfile.Pool) bool { return p.Controller && !p.Broker }
	combined := func(p configfile.Pool) bool { return p.Controller && p.Broker }
	switch {
	case broker.Settings[keyRoles] == "broker", slices.ContainsFunc(broker.Pools, dedicated):
		return Dedicated
	case isController(broker), slices.ContainsFunc(broker.Pools, combined):
		return Combined
	}
	return ""
}

// settingsOf has a reference instead of each value that is not known. It leaves such a setting out
// if the listeners can be rebuilt without it.
func settingsOf(n configfile.Node) settings {
	all := maps.Clone(n.Settings)
	for key := range n.Settings {
		if n.Unresolved[key] != nil {
			all[key] = n.Outline(key)
		}
	}
	for key := range n.Settings {
		_, rest := split(key)
		if !asWritten(key) || !unknown(all[key]) || slices.Contains(essential, key) {
			continue
		}
		delete(all, key)
		if rest == keyRules || rest == keyClientAuth { // without them, nodes have other principals
			all[keySuperUsers] = "${}"
		}
	}
	maps.Copy(all, n.Operated)
	return all
}

// Unset names the settings of a node's shape whose values are not in the files.
func Unset(n configfile.Node) (all []history.SettingDifference) {
	for _, key := range slices.Sorted(maps.Keys(n.Settings)) {
		hidesNames := key == keyListeners && settingsOf(n).listeners() == nil
		if !unknown(n.Outline(key)) || !asWritten(key) && !hidesNames {
			continue
		}
		why := "it has a reference"
		if err := n.Unresolved[key]; err != nil {
			why = err.Error()
		}
		all = append(all, history.SettingDifference{Kind: history.SettingUnset, Key: key, Detail: why})
	}
	return all
}

// readListeners takes a broker, and maybe a controller.
func (p *Plan) readListeners(roles []configfile.Node) (lacks []Lack) {
	var digests [2]settings
	whyNoAuthorizer := ""
	for i, n := range roles {
		all := settingsOf(n)
		digests[i] = all.digest()
		if why := all.whyUnreadable(); why != "" {
			return securityLacks(why)
		}
		if all[keyRoles] != "" && all.controllerNames() == nil {
			return securityLacks("the files do not show " + keyControllerNames)
		}
		whyNoAuthorizer = cmp.Or(whyNoAuthorizer, all.whyNoAuthorizer(n.Live))
	}
	if why := digests[0].whyIncomplete(); why != "" && !p.Literal {
		return securityLacks(why)
	}
	if p.Broker, p.Controller = digests[0], digests[1]; whyNoAuthorizer == "" {
		return nil
	}
	for _, s := range digests {
		maps.DeleteFunc(s, func(key, _ string) bool { return key == keyAuthorizer || key == keySuperUsers || key == keyEveryone })
	}
	return []Lack{{configfile.Authorizer, whyNoAuthorizer}}
}

func securityLacks(why string) []Lack {
	return []Lack{{configfile.Encryption, why}, {configfile.Logins, why}, {configfile.Authorizer, why}}
}

// Has reports whether a run gets this part of the user's cluster.
func (p Plan) Has(part string) bool {
	switch part {
	case configfile.Encryption, configfile.Logins:
		return p.Broker != nil
	case configfile.Authorizer:
		return p.Broker[keyAuthorizer] != "" || p.Controller[keyAuthorizer] != ""
	}
	return part == configfile.Racks && p.Racked
}

// Takes reports whether a run gets a setting as it is written, and from the plan alone.
func (p Plan) Takes(key string) bool {
	_, ofBroker := p.Broker[key]
	_, ofController := p.Controller[key]
	return (ofBroker || ofController) && asWritten(key) || p.ByRole(key) && p.Tuning[0][key] == ""
}

// ByRole reports whether brokers and controllers differ in a setting, and each keep their own.
func (p Plan) ByRole(key string) bool { return p.Tuning != nil && p.Tuning[0][key] != p.Tuning[1][key] }

// String is the stored form: one line, and "" for a plan that has nothing.
func (p Plan) String() string {
	line, _ := json.Marshal(p) // strings and numbers cannot fail
	return strings.TrimPrefix(string(line), "{}")
}

// Parse reads the stored form. It may be a stranger's, so it gets no more trust than a file.
func Parse(line string) (p Plan, err error) {
	if err := json.Unmarshal([]byte(line), &p); err != nil {
		return p, err
	}
	if p.LogDirs < 0 || p.LogDirs > mostLogDirs || p.Brokers < 0 || p.Controllers < 0 || p.Levels != levelsName.FindString(p.Levels) {
		return p, errors.New("a value is out of range")
	}
	for _, s := range []settings{p.Broker, p.Controller} {
		if s != nil && (!maps.Equal(s, s.digest()) || s.whyUnreadable() != "" || s.whyNoAuthorizer(false) != "") {
			return p, errors.New("it has settings that no run takes")
		}
	}
	return p, nil
}
