// Package roster finds out which broker each node of a started cluster is, and where a gateway
// shows it. Runs, the search and servers/outside call it. It sends only Metadata requests.
// Its Fence keeps clients to the addresses of that cluster.
//
//	ids, err := roster.Meet(ctx, roster.Asking(open), nodes, roster.MeetTime)
package roster

import (
	"context"
	"errors"
	"net"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"soak/internal/kafka/clientprotocol"
	"soak/internal/kafka/request"
	"soak/internal/kafka/tap"
)

const (
	askEvery  = 250 * time.Millisecond
	askWithin = 3 * time.Second
)

// Listing is the brokers of a Metadata response: their addresses by id.
type Listing map[int32]string

// Ask fetches the listing of the server at an address.
type Ask func(ctx context.Context, addr string) (Listing, error)

// Open makes a client with more options.
type Open = func(...kgo.Opt) (*kgo.Client, error)

// Asking tries one kind of client after the other, as a server may fail at versions that it
// advertises. The error is that of the first.
func Asking(clients ...Open) Ask {
	return func(ctx context.Context, addr string) (_ Listing, first error) {
		for _, open := range clients {
			listed, err := list(ctx, open, addr)
			if err == nil {
				return listed, nil
			}
			if first == nil {
				first = err
			}
		}
		if op, is := errors.AsType[*net.OpError](first); is { // our own port differs each time
			first = op.Err
		}
		return nil, first
	}
}

// AskingUpTo begins with a release whose requests nearly every server knows: some hang up on newer
// ones. Others can read only older ones, or only their newest. limit is the newest release whose
// requests the server can answer; "": any.
func AskingUpTo(limit string, dial tap.Dial) Ask {
	var clients []Open
	for _, release := range []string{"2.4", "1.0", ""} {
		clients = append(clients, func(more ...kgo.Opt) (*kgo.Client, error) {
			return kgo.NewClient(append(append(more, kgo.ClientID("soak"), tap.FranzDialer(dial)), clientprotocol.Options(limit, release)...)...)
		})
	}
	return Asking(clients...)
}

func list(ctx context.Context, open Open, addr string) (Listing, error) {
	ctx, cancel := context.WithTimeout(ctx, askWithin)
	defer cancel()
	client, err := open(kgo.SeedBrokers(addr), kgo.WithContext(ctx), kgo.DisableClientMetrics(), kgo.RequestRetries(0))
	if err != nil {
		return nil, err
	}
	defer client.Close()
	resp, err := request.Metadata().RequestWith(ctx, client.SeedBrokers()[0])
	if err != nil {
		return nil, err
	}
	listed := Listing{}
	for _, b := range resp.Brokers {
		if b.NodeID >= 0 {
			listed[b.NodeID] = request.BrokerAddress(b)
		}
	}
	return listed, nil
}
