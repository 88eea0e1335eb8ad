package survey

import (
	"context"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"soak/internal/kafka/request"
)

// Source has one request answered by a broker, within a time limit of its own. It chooses the
// version. Several goroutines call it.
type Source func(ctx context.Context, broker int32, req kmsg.Request) (kmsg.Response, error)

// AnyBroker leaves the choice to the Source.
const AnyBroker int32 = -1

// answerWithin bounds one request, so that a broker that stands still does not use up all time.
const answerWithin = 10 * time.Second

// ByClient asks through franz-go.
func ByClient(client *kgo.Client) Source {
	return func(ctx context.Context, broker int32, req kmsg.Request) (resp kmsg.Response, err error) {
		brokers := client.SeedBrokers()
		if broker != AnyBroker {
			brokers = []*kgo.Broker{client.Broker(int(broker))}
		}
		for _, b := range brokers {
			within, cancel := context.WithTimeout(ctx, answerWithin)
			resp, err = b.Request(within, req)
			if cancel(); err == nil {
				break
			}
		}
		return resp, err
	}
}

// AskVersionZero sets NoVersionZero. That takes a client of its own, which open makes.
func (s *Survey) AskVersionZero(ctx context.Context, open func(...kgo.Opt) (*kgo.Client, error)) error {
	limit := kversion.Stable()
	limit.SetMaxKeyVersion(int16(kmsg.ApiVersions), 0)
	client, err := open(kgo.MaxVersions(limit), kgo.DisableClientMetrics())
	if err != nil {
		return fmt.Errorf("making a client: %w", err)
	}
	defer client.Close()
	for range 3 { // one lost connection says nothing about the response
		if _, err = askVersions(ctx, ByClient(client), AnyBroker); err == nil {
			break
		}
	}
	s.NoVersionZero = err != nil
	return ctx.Err()
}

func ask[R kmsg.Response](ctx context.Context, from Source, broker int32, req kmsg.Request) (R, error) {
	return request.As[R](from(ctx, broker, req))
}
