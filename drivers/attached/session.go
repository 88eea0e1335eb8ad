package attached

import (
	"context"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"soak/workloads/connect"
)

// Sessions of brokers. Where one cannot be read, the usual one is taken.
const (
	usualSession    = 9 * time.Second
	shortestSession = 3 * time.Second // less would make faults too short to be seen by anybody
	longestSession  = 2 * time.Minute
)

// Session is how long the cluster waits for a silent broker before it does without it. It is assumed
// and not known where brokers may not be asked for their settings, or are no controllers: those may
// have another one.
func Session(ctx context.Context, to *connect.Cluster) (session time.Duration, known bool) {
	client, err := to.Client()
	if err != nil {
		return usualSession, false
	}
	defer client.Close()
	values := brokerSettings(ctx, to, client)
	name, roles := "zookeeper.session.timeout.ms", values["process.roles"]
	if roles != "" {
		name = "broker.session.timeout.ms"
	}
	ms, err := strconv.Atoi(values[name])
	if err != nil || ms <= 0 {
		return usualSession, false
	}
	known = roles == "" || strings.Contains(roles, "controller")
	return min(max(time.Duration(ms)*time.Millisecond, shortestSession), longestSession), known
}

// brokerSettings are those of the first broker; none if they cannot be read.
func brokerSettings(ctx context.Context, to *connect.Cluster, client *kgo.Client) map[string]string {
	found, err := kadm.NewClient(client).DescribeBrokerConfigs(ctx, to.Brokers()[0].ID)
	if err != nil {
		return nil
	}
	values := map[string]string{}
	for _, of := range found {
		for _, c := range of.Configs {
			values[c.Key] = c.MaybeValue()
		}
	}
	return values
}
