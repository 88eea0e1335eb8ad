package connect

import (
	"cmp"
	"regexp"
	"strings"
)

// listenerName is the part of SASL_SSL://kafka-1:9093 before the host. Kafka's clients ignore it:
// security.protocol decides how they connect.
var listenerName = regexp.MustCompile(`^[A-Za-z0-9._-]+://`)

// Addresses turns bootstrap addresses as Kafka's tools take them into HOST:PORT. It drops listener
// names, blanks and empty entries, and leaves all checks to Open.
func Addresses(written []string) []string {
	var addrs []string
	for _, addr := range written {
		if addr = strings.TrimSpace(addr); addr != "" {
			addrs = append(addrs, listenerName.ReplaceAllString(addr, ""))
		}
	}
	return addrs
}

// BootstrapServers returns the addresses in a client's settings file, nil if it has none. Errors
// are of type *Problem.
func BootstrapServers(path string) ([]string, error) {
	p, err := readSettings(path)
	if err != nil {
		return nil, err
	}
	return Addresses(strings.Split(cmp.Or(p["bootstrap.servers"], p["metadata.broker.list"]), ",")), nil
}
