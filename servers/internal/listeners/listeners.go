// Package listeners finds the address at which a broker tells the others to replicate from it.
// Package inspect reads it from running brokers, and package configfile from files. It resolves no
// name, and connects to nothing.
//
//	host, port, found := listeners.InterBroker(node.Outline)
package listeners

import (
	"cmp"
	"net"
	"strings"
)

// InterBroker returns the advertised address of the inter-broker listener. An empty host stands for
// the name of the broker's machine.
func InterBroker(setting func(name string) string) (host, port string, found bool) {
	wanted := cmp.Or(setting("inter.broker.listener.name"), setting("security.inter.broker.protocol"), "PLAINTEXT")
	for entry := range strings.SplitSeq(cmp.Or(setting("advertised.listeners"), setting("listeners")), ",") {
		name, address, _ := strings.Cut(strings.TrimSpace(entry), "://")
		if strings.EqualFold(name, strings.TrimSpace(wanted)) {
			host, port, err := net.SplitHostPort(address)
			return strings.ToLower(host), port, err == nil
		}
	}
	return "", "", false
}
