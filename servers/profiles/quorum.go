package profiles

import (
	"slices"
	"strings"

	"soak/history"
	"soak/servers"
	"soak/servers/profiles/internal/configfile"
)

// hasDynamicQuorum reports whether the nodes keep their voters in the metadata log (KIP-853). A
// list of voters makes the quorum static, even beside bootstrap servers. The controllers decide, as
// a broker finds a quorum of either kind with either setting.
func hasDynamicQuorum(nodes []configfile.Node) bool {
	deciders := slices.DeleteFunc(slices.Clone(nodes), func(n configfile.Node) bool { return !n.Controller() })
	if len(deciders) == 0 {
		deciders = nodes
	}
	anySets := func(key string) bool {
		return slices.ContainsFunc(deciders, func(n configfile.Node) bool {
			return strings.TrimSpace(n.Settings[key]) != "" || n.Unresolved[key] != nil
		})
	}
	return anySets(kafkaBootstrap) && !anySets(kafkaVoters)
}

// DynamicQuorum reports whether the nodes of a profile need [servers.ExtraDynamicQuorum] to be like
// the user's. If the profile lacks that extra and lists its voters, it records the difference.
func (l *Laid) DynamicQuorum(p servers.Profile) bool {
	if !l.plan.DynamicQuorum {
		return false
	}
	_, offered := p.Extras[servers.ExtraDynamicQuorum]
	if !offered && Given(p, p.Session)[kafkaVoters] != "" {
		l.differ(history.SettingDifference{
			Kind:   history.SettingsLeftOut,
			Key:    "dynamic quorum",
			Detail: "the profile has no extras." + string(servers.ExtraDynamicQuorum),
		})
	}
	return offered
}
