package profiles

import (
	"path"
	"slices"
	"strings"

	"soak/history"
	"soak/internal/input/yamlfile"
	"soak/internal/kafka/kafkarelease"
	"soak/servers/profiles/internal/configfile"
)

const (
	kafkaZooKeeper = "zookeeper.connect"
	kafkaRoles     = "process.roles"
)

// parts are what a cluster has if its files have such a setting. Addresses, ids and folders are no
// parts: a run has its own, and tests the same with them.
var parts = []struct {
	name string
	keys []string // patterns
}{
	{configfile.Encryption, []string{"ssl.*", "listener.name.*.ssl.*"}},
	{configfile.Logins, []string{"sasl.*", "listener.name.*.sasl.*"}},
	{configfile.Authorizer, []string{"authorizer.class.name"}},
	{configfile.Racks, []string{"broker.rack"}},
	{"plugins", []string{"*.class", "*.policy.class.name", "*.reporters", "ssl.provider", "security.providers"}},
}

// noteUntested records the parts of the user's cluster that a run goes without. A verdict that did
// not name them would pass for one about that cluster.
func (l *Laid) noteUntested(n configfile.Node) {
	names := slices.Clone(n.Parts)
	for _, part := range parts {
		for key, value := range n.Settings {
			matches := func(pattern string) bool { is, _ := path.Match(pattern, key); return is } // the patterns are well-formed
			if strings.TrimSpace(value) != "" && slices.ContainsFunc(part.keys, matches) && l.refuses(key, value) != "" {
				names = append(names, part.name)
				break
			}
		}
	}
	if slices.ContainsFunc([]string{"delegation.token.secret.key", "delegation.token.master.key"}, func(key string) bool { return n.Settings[key] != "" }) {
		names = append(names, "delegation tokens")
	}
	if l.inZooKeeperMode(n) {
		names = append(names, configfile.ZooKeeper)
	}
	for _, name := range names {
		d := history.SettingDifference{Kind: history.SettingsLeftOut, Key: name}
		for _, lack := range l.lacks {
			if lack.Part == name {
				d.Detail = lack.Why
			}
		}
		if !l.plan.Has(name) {
			l.differ(d)
		}
	}
}

// inZooKeeperMode is false for a controller that is migrating a cluster, and for a profile that
// takes the setting.
func (l *Laid) inZooKeeperMode(n configfile.Node) bool {
	_, named := n.Settings[kafkaZooKeeper]
	named = named || slices.Contains(n.Parts, configfile.ZooKeeper)
	return named && n.Settings[kafkaRoles] == "" && l.refuses(kafkaZooKeeper, "") != ""
}

// CheckRunOn refuses files for ZooKeeper mode if a run has Kafka 4. The run's own nodes have KRaft,
// so it would hold on a release that the user's cluster cannot start.
func (l *Laid) CheckRunOn(release string) error {
	if release == "" || kafkarelease.Before(release, 4, 0) || !slices.ContainsFunc(l.nodes, l.inZooKeeperMode) {
		return nil
	}
	why, hint := configfile.ZooKeeperOn4(l.File, release)
	return &yamlfile.Error{Msg: why, Hint: hint + ". Until then, --release 3.9.2 tests your other settings"}
}

// HasBroker is false for the files of dedicated controllers alone.
func (l *Laid) HasBroker() bool { return slices.ContainsFunc(l.nodes, configfile.Node.Broker) }
