package run

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"soak/chaos/runloop"
	"soak/chaos/scenario"
	"soak/history"
	"soak/servers"
	"soak/workloads/coordinator"
)

// locateWithin is enough for a failover, and for the creation of the coordinators' topic.
const locateWithin = 15 * time.Second

// aimAtCoordinator resolves a target that names a group or a transactional id. It asks the brokers,
// as a client does, so it works on any server. Other targets stay as they are.
func (s *Session) aimAtCoordinator(in *runloop.Break) error {
	role, name, named := scenario.NamedCoordinator(in.Fault.Target)
	if !named {
		return nil
	}
	key := coordinator.Key{Name: name, Transactional: role == history.TransactionCoordinator}
	addrs := s.Addrs()
	client, err := kgo.NewClient(append(s.r.options(), kgo.SeedBrokers(addrs...), kgo.ClientID("soak-cluster"), kgo.DisableClientMetrics())...)
	if err != nil {
		return fmt.Errorf("making a client to find the coordinator of %s: %w", key, err)
	}
	defer client.Close()
	within := locateWithin
	if s.r.o.Server != nil {
		within *= servers.Slower
	}
	ctx, cancel := context.WithTimeout(context.Background(), within)
	defer cancel()
	node, err := coordinator.Locate(ctx, client, key, func(id int32) bool {
		return slices.ContainsFunc(s.Status().Nodes, func(n runloop.NodeStatus) bool { return n.ID == id && !n.Down })
	})
	if err != nil {
		return &scenario.Error{
			Msg:  fmt.Sprintf("found no coordinator of %s in %s: %v", key, within, err),
			Hint: "soak cluster status shows which nodes are up, and soak cluster heal ends faults",
		}
	}
	found := history.Evidence{Time: time.Now().UnixNano(), Phase: "before", What: fmt.Sprintf("the brokers name n%d as the coordinator of %s", node, key)}
	if state := coordinator.Describe(ctx, client.SeedBrokers()[node-1], key); state != "" {
		found.What += "; " + state
	}
	in.Fault.Target, in.Called, in.Found = fmt.Sprintf("n%d", node), fmt.Sprintf("%s(%s)", role, name), []history.Evidence{found}
	return nil
}
