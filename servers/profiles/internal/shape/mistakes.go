package shape

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"soak/history"
	"soak/servers/profiles/internal/configfile"
)

// Mistake says why Kafka refuses a file's listeners; "" if it does not. A run would fix these, as
// it gives the listeners other addresses and sorts them by role.
func Mistake(n configfile.Node) string {
	if !n.Literal && !n.Verbatim {
		return ""
	}
	if why := namesMistake(n); why != "" {
		return why
	}
	s := settings(n.Settings)
	if s[keyRoles] == "" || s.controllerNames() == nil || s.whyUnreadable() != "" {
		return ""
	}
	ports := map[int]bool{}
	for i, name := range s.names(keyListeners) {
		item := list(s[keyListeners])[i]
		port, _ := strconv.Atoi(item[strings.LastIndex(item, ":")+1:]) // 0 for a variable
		if strings.Contains(item, "[") {                               // IPv6 may share a port with IPv4
			port = -port
		}
		switch ofControllers := slices.Contains(s.controllerNames(), name); {
		case ofControllers && s[keyRoles] == "broker":
			return fmt.Sprintf("listeners: a node that is only a broker must not have %s, which is in %s", name, keyControllerNames)
		case !ofControllers && s[keyRoles] == "controller":
			return fmt.Sprintf("listeners: a node that is only a controller must not have %s, which is not in %s", name, keyControllerNames)
		case port != 0 && ports[port]:
			return "listeners: each listener must have a different port"
		}
		ports[port] = true
	}
	if strings.Contains(s[keyAdvertised], "://0.0.0.0:") {
		return "advertised.listeners cannot use the nonroutable meta-address 0.0.0.0"
	}
	return ""
}

// namesMistake finds a listener that one setting names and another lacks. It needs a whole file.
func namesMistake(n configfile.Node) string {
	s := settings{}
	for _, key := range []string{keyRoles, keyListeners, keyAdvertised, keyProtocols, keyControllerNames, keyPeerName, keyPeerProtocol} {
		s[key] = n.Outline(key)
		if !plainNames.MatchString(s[key]) && s.names(key) == nil {
			return "" // a variable or a template may stand for any name
		}
	}
	if s.listeners() == nil || n.HiddenSource() != "" || s[keyRoles]+n.Outline("zookeeper.connect") == "" {
		return ""
	}
	if s[keyPeerName] != "" && s[keyPeerProtocol] != "" {
		return "only one of " + keyPeerName + " and " + keyPeerProtocol + " may be set"
	}
	for _, name := range s.listeners() {
		if s.protocol(name) == "" {
			return fmt.Sprintf("%s lacks the listener %s", keyProtocols, name)
		}
	}
	for _, name := range s.controllerNames() {
		if strings.Contains(s[keyRoles], "controller") && !slices.Contains(s.listeners(), name) {
			return fmt.Sprintf("%s lacks %s, which is in %s", keyListeners, name, keyControllerNames)
		}
	}
	if !n.Broker() {
		return ""
	}
	advertised := s.names(keyAdvertised)
	for _, name := range advertised {
		if !slices.Contains(s.listeners(), name) {
			return fmt.Sprintf("%s lacks %s, which is in %s", keyListeners, name, keyAdvertised)
		}
	}
	if advertised == nil {
		advertised = s.listeners()
	}
	if !slices.Contains(advertised, s.peerName()) {
		return fmt.Sprintf("brokers reach each other by the listener %s, which is not advertised; %s chooses it", s.peerName(), keyPeerName)
	}
	return ""
}

var plainNames = regexp.MustCompile(`^[\w\s,:-]*$`)

// Disputes are the settings in which a node differs from the first of its role, which is rebuilt.
func (p Plan) Disputes(nodes []configfile.Node) (all []history.SettingDifference) {
	firsts := map[string]configfile.Node{}
	for _, n := range nodes {
		first, has := firsts[n.Settings[keyRoles]]
		if !has || p.Broker == nil {
			firsts[n.Settings[keyRoles]] = n
			continue
		}
		tested, own := settingsOf(first).digest(), settingsOf(n).digest()
		both := maps.Clone(own)
		maps.Copy(both, tested)
		for _, key := range slices.Sorted(maps.Keys(both)) {
			if (asWritten(key) || key == keyListeners) && own[key] != tested[key] {
				all = append(all, history.SettingDifference{Kind: history.SettingDisputed, Key: key, Tested: tested[key], Detail: first.Name})
			}
		}
	}
	return all
}
