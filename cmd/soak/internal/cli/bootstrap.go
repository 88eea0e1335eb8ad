package cli

import (
	"context"

	"github.com/spf13/pflag"

	"soak/internal/input/runspec"
	"soak/run"
	"soak/run/platform"
	"soak/workloads/connect"
)

// bootstrapFlags say which cluster that runs already a command works on, and how to connect to it.
type bootstrapFlags struct {
	run.Target
	partial bool // some brokers may be unreachable

	// As connect.Options has them, for open.
	release  string
	fallback []string
}

// add defines the flags. what says what the command does with the cluster: "inspect"; inPods, what
// it does with one on Kubernetes.
func (b *bootstrapFlags) add(fs *pflag.FlagSet, what, inPods string) {
	fs.StringSliceVar(&b.Bootstrap, "bootstrap", nil, what+" the Kafka cluster that runs at this address; one broker is enough; also --bootstrap-server (default: bootstrap.servers of --command-config)")
	fs.SetNormalizeFunc(runspec.KafkaNames)
	fs.StringVar(&b.CommandConfig, "command-config", "", "client settings for TLS and SASL, in the format of Kafka's own tools or of kcat")
	fs.StringVar(&b.Kubernetes, "kubernetes", "", inPods+" the Kafka cluster in the pods of this StatefulSet or Strimzi cluster, as kubectl reaches it")
	fs.StringVar(&b.KubeContext, "context", "", "with --kubernetes: the context of the kubeconfig (default: the current one)")
	fs.StringArrayVar(&b.Map, "map", nil, "with --bootstrap: connect to this broker at this address instead of its advertised one")
}

// check resolves the target. First it refuses flags with an empty value, which a target cannot tell
// from absent ones: the command would work on something else than the user's cluster.
func (b *bootstrapFlags) check(fs *pflag.FlagSet) (err error) {
	switch {
	case fs.Changed("attach") && b.Compose == "":
		return usage("--attach names no project", "add its name; a variable that is not set gives nothing")
	case fs.Changed("kubernetes") && b.Kubernetes == "", fs.Changed("context") && b.KubeContext == "":
		return usage("--kubernetes or --context has an empty value", "add it; a variable that is not set gives nothing")
	case fs.Changed("prefix") && b.Rules.Prefix == "":
		return usage("--prefix is empty", "add it; a variable that is not set gives nothing")
	case fs.Changed("bootstrap") && len(connect.Addresses(b.Bootstrap)) == 0:
		return usage("--bootstrap names no address", "add HOST:PORT; a variable that is not set gives nothing")
	}
	b.Target, err = b.Resolve()
	return err
}

// open connects to the cluster. The caller calls done, also after an error.
func (b *bootstrapFlags) open(ctx context.Context, say platform.Logf) (to *connect.Cluster, done func(), err error) {
	e := b.endpoint()
	e.Fallback = b.fallback
	if b.Kubernetes == "" {
		to, err = e.Open(ctx, say)
		return to, func() {}, err
	}
	pods := platform.Kubernetes(b.Kubernetes, b.KubeContext, say)
	if err = pods.Discover(ctx); err == nil {
		to, err = pods.Dial(ctx, &e)
	}
	return to, pods.Close, err
}

func (b *bootstrapFlags) endpoint() platform.Endpoint {
	return platform.Endpoint{Bootstrap: b.Bootstrap, Config: b.CommandConfig, Map: b.Map, Partial: b.partial, ClientProtocol: b.release, Kubernetes: b.Kubernetes, Context: b.KubeContext}
}
