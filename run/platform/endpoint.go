package platform

import (
	"context"
	"fmt"
	"net"
	"strconv"
	"strings"

	"soak/internal/text/shell"
	"soak/workloads/connect"
)

// Endpoint says how clients connect to a cluster.
type Endpoint struct {
	Bootstrap []string
	Config    string   // client.properties
	Map       []string // ID=HOST:PORT
	Partial   bool     // some brokers may be unreachable
	// ClientProtocol and Fallback are those of connect.Options.
	ClientProtocol string
	Fallback       []string
	// Kubernetes is NAMESPACE/NAME of pods that the tunnel leads to, in Context.
	Kubernetes, Context string
	// Tunnel dials addresses that this machine cannot reach; nil: none is needed.
	Tunnel func(ctx context.Context, addr string) (net.Conn, error)
}

// Open connects to the cluster. It logs the brokers' addresses before it follows them.
func (e Endpoint) Open(ctx context.Context, logf Logf) (*connect.Cluster, error) {
	mapped, err := parseMaps(e.Map)
	if err != nil {
		return nil, err
	}
	return connect.Open(ctx, connect.Options{
		Bootstrap: e.Bootstrap, Config: e.Config, Map: mapped, Partial: e.Partial, Reach: e.Tunnel,
		ClientProtocol: e.ClientProtocol, Fallback: e.Fallback,
		Found: func(brokers []connect.Broker) {
			for _, l := range brokerLines(brokers) {
				logf("%s", l)
			}
		},
	})
}

// Flags are those by which a command of soak reaches the same cluster.
func (e Endpoint) Flags() []string {
	var words []string
	if e.Kubernetes != "" {
		words = append(words, "--kubernetes", e.Kubernetes)
	}
	if e.Context != "" {
		words = append(words, "--context", e.Context)
	}
	if len(e.Bootstrap) > 0 {
		words = append(words, "--bootstrap", strings.Join(e.Bootstrap, ","))
	}
	if e.Config != "" {
		words = append(words, "--command-config", e.Config)
	}
	for _, m := range e.Map {
		words = append(words, "--map", m)
	}
	if e.ClientProtocol != "" {
		words = append(words, "--client-protocol", e.ClientProtocol)
	}
	return words
}

// InspectCommand is the command that inspects the cluster.
func (e Endpoint) InspectCommand() string {
	return shell.Command(append([]string{"soak", "inspect"}, e.Flags()...)...)
}

// brokerLines show each broker's address, and the one that is dialled where that differs.
func brokerLines(brokers []connect.Broker) []string {
	var lines []string
	for _, b := range brokers {
		l := fmt.Sprintf("broker %d at %s", b.ID, b.Advertised)
		if b.Address != b.Advertised {
			l += ", dialled at " + b.Address
		}
		lines = append(lines, l)
	}
	return lines
}

// parseMaps reads the values of --map: ID=HOST:PORT, several separated by commas.
func parseMaps(values []string) (map[int32]string, error) {
	mapped := map[int32]string{}
	for _, value := range values {
		for part := range strings.SplitSeq(value, ",") {
			name, addr, found := strings.Cut(part, "=")
			id, err := strconv.ParseInt(name, 10, 32)
			if !found || err != nil || id < 0 {
				return nil, problem(fmt.Sprintf("--map: %q is not ID=HOST:PORT", part), "for example --map 1=localhost:19092")
			}
			if before, twice := mapped[int32(id)]; twice && before != addr {
				return nil, problem(fmt.Sprintf("--map names broker %d twice: %s and %s", id, before, addr), "keep one of them")
			}
			mapped[int32(id)] = addr
		}
	}
	return mapped, nil
}
