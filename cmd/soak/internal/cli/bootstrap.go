package cli

import (
	"context"

	"github.com/spf13/pflag"

	"soak/internal/platform"
	"soak/run"
	"soak/workloads/connect"
)

// bootstrapFlags say which cluster that runs already a command works on, and how to connect to it.
type bootstrapFlags struct {
	run.Target
	partial bool // some brokers may be unreachable
}

// add defines the flags. what says what the command does with the cluster: "inspect".
func (b *bootstrapFlags) add(fs *pflag.FlagSet, what string) {
	fs.StringSliceVar(&b.Bootstrap, "bootstrap", nil, what+" the Kafka cluster that runs at this address; one broker is enough; also --bootstrap-server (default: bootstrap.servers of --command-config)")
	fs.SetNormalizeFunc(func(_ *pflag.FlagSet, name string) pflag.NormalizedName {
		if name == "bootstrap-server" || name == "bootstrap-servers" { // as in Kafka's own tools
			name = "bootstrap"
		}
		return pflag.NormalizedName(name)
	})
	fs.StringVar(&b.CommandConfig, "command-config", "", "client.properties, as Kafka's own tools or kcat take it, for TLS and SASL")
	fs.StringArrayVar(&b.Map, "map", nil, "with --bootstrap: dial this address for a broker id, instead of the one that it advertises")
}

// check resolves the target. First it refuses flags with an empty value, which a target cannot tell
// from absent ones: the command would work on something else than the user's cluster.
func (b *bootstrapFlags) check(fs *pflag.FlagSet) (err error) {
	switch {
	case fs.Changed("attach") && b.Compose == "":
		return usage("--attach names no project", "add its name; a variable that is not set gives nothing")
	case fs.Changed("bootstrap") && len(connect.Addresses(b.Bootstrap)) == 0:
		return usage("--bootstrap names no address", "add HOST:PORT; a variable that is not set gives nothing")
	}
	b.Target, err = b.Resolve()
	return err
}

func (b *bootstrapFlags) open(ctx context.Context, say platform.Logf) (*connect.Cluster, error) {
	return b.endpoint().Open(ctx, say)
}

func (b *bootstrapFlags) endpoint() platform.Endpoint {
	return platform.Endpoint{Bootstrap: b.Bootstrap, Config: b.CommandConfig, Map: b.Map, Partial: b.partial}
}
