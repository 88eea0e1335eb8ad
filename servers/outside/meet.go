package outside

import (
	"context"
	"time"

	"soak/internal/kafka/roster"
	"soak/servers"
	"soak/workloads/connect"
)

// Meet waits until each broker lists all others to clients. Nodes that never do are clusters of
// their own, which may serve clients without any error. It leaves those that do not answer to
// others.
func Meet(ctx context.Context, open Open, brokers []connect.Broker) error {
	return meet(ctx, open, brokers, roster.MeetTime)
}

func meet(ctx context.Context, open Open, brokers []connect.Broker, within time.Duration) error {
	var nodes []roster.Node
	for _, b := range brokers {
		nodes = append(nodes, roster.Node{Number: b.ID, Addrs: []string{b.Address}})
	}
	_, err := roster.Meet(ctx, roster.Asking(open), nodes, within)
	if err != nil && ctx.Err() == nil {
		return &servers.ProfileError{Err: err}
	}
	return err
}
