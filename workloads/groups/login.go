package groups

import (
	"context"
	"net"
	"strconv"

	"github.com/segmentio/kafka-go/sasl"

	"soak/workloads/connect"
)

// mechanism is the run's login for kafka-go.
type mechanism struct{ login *connect.Login }

// Name implements sasl.Mechanism.
func (m mechanism) Name() string { return m.login.Mechanism }

// Start implements sasl.Mechanism.
func (m mechanism) Start(ctx context.Context) (sasl.StateMachine, []byte, error) {
	var addr string
	if broker := sasl.MetadataFromContext(ctx); broker != nil {
		addr = net.JoinHostPort(broker.Host, strconv.Itoa(broker.Port))
	}
	exchange, first, err := m.login.Begin(ctx, addr)
	if err != nil {
		return nil, nil, err
	}
	return steps{exchange}, first, nil
}

type steps struct{ exchange connect.Exchange }

// Next implements sasl.StateMachine.
func (s steps) Next(_ context.Context, challenge []byte) (done bool, reply []byte, err error) {
	return s.exchange.Challenge(challenge)
}
