package servers

import (
	"cmp"
	"net"
	"strings"
)

// InterBrokerAddress returns the advertised address of the inter-broker listener. An empty host
// stands for the name of the broker's machine.
func InterBrokerAddress(setting func(name string) string) (host, port string, found bool) {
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
