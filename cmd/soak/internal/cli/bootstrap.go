package cli

import (
	"context"
	"fmt"
	"net"
	"strconv"
	"strings"

	"github.com/spf13/pflag"

	"soak/workloads/connect"
)

// bootstrapFlags say which cluster that runs already a command works on, and how to connect to it.
type bootstrapFlags struct {
	addrs  []string
	config string
	maps   []string

	partial bool                                                     // some brokers may be unreachable
	reach   func(ctx context.Context, addr string) (net.Conn, error) // connect.Options.Reach
}

// add defines the flags. what says what the command does with the cluster: "inspect".
func (b *bootstrapFlags) add(fs *pflag.FlagSet, what string) {
	fs.StringSliceVar(&b.addrs, "bootstrap", nil, what+" the Kafka cluster that runs at this address; one broker is enough; also --bootstrap-server (default: bootstrap.servers of --command-config)")
	fs.SetNormalizeFunc(func(_ *pflag.FlagSet, name string) pflag.NormalizedName {
		if name == "bootstrap-server" || name == "bootstrap-servers" { // as in Kafka's own tools
			name = "bootstrap"
		}
		return pflag.NormalizedName(name)
	})
	fs.StringVar(&b.config, "command-config", "", "client.properties, as Kafka's own tools or kcat take it, for TLS and SASL")
	fs.StringArrayVar(&b.maps, "map", nil, "with --bootstrap: dial this address for a broker id, instead of the one that it advertises")
}

// given reports whether a cluster was named.
func (b *bootstrapFlags) given() bool { return len(b.addrs) > 0 }

// check refuses flags that have no effect without --bootstrap, and one without an address: the command would work on
// something else than the user's cluster.
func (b *bootstrapFlags) check(fs *pflag.FlagSet) error {
	if b.addrs = connect.Addresses(b.addrs); b.given() {
		return nil
	}
	if fs.Changed("bootstrap") {
		return usage("--bootstrap names no address", "add HOST:PORT; a variable that is not set gives nothing")
	}
	if b.config != "" {
		return b.fromFile()
	}
	for _, n := range []string{"map", "rate", "like", "metadata"} {
		if fs.Changed(n) && fs.Lookup(n).Value.String() != "" {
			return usage("--"+n+" is for a cluster that runs already", "add --bootstrap HOST:PORT, or leave it out")
		}
	}
	return nil
}

// fromFile takes the addresses from the file of --command-config.
func (b *bootstrapFlags) fromFile() (err error) {
	if b.addrs, err = connect.BootstrapServers(b.config); err != nil || b.given() {
		return err
	}
	return usage("--command-config is for a cluster that runs already, and "+b.config+" has no bootstrap.servers", "add --bootstrap HOST:PORT, or leave it out")
}

// open connects to the cluster. say prints the brokers' addresses before Soak follows them.
// All errors end the command with exit code 2.
func (b *bootstrapFlags) open(ctx context.Context, say func(format string, args ...any)) (*connect.Cluster, error) {
	mapped, err := parseMaps(b.maps)
	if err != nil {
		return nil, err
	}
	return connect.Open(ctx, connect.Options{Bootstrap: b.addrs, Config: b.config, Map: mapped, Partial: b.partial, Reach: b.reach, Found: func(brokers []connect.Broker) {
		for _, l := range brokerLines(brokers) {
			say("%s", l)
		}
	}})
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
				return nil, usage(fmt.Sprintf("--map: %q is not ID=HOST:PORT", part), "for example --map 1=localhost:19092")
			}
			if before, twice := mapped[int32(id)]; twice && before != addr {
				return nil, usage(fmt.Sprintf("--map names broker %d twice: %s and %s", id, before, addr), "keep one of them")
			}
			mapped[int32(id)] = addr
		}
	}
	return mapped, nil
}
