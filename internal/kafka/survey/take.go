package survey

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
	"golang.org/x/sync/errgroup"

	"soak/internal/kafka/request"
)

// atOnce is how many brokers are asked at a time.
const atOnce = 16

// Take asks all that can be read. The error says that not even the requests and the brokers are
// known. The survey is never nil.
func Take(ctx context.Context, from Source) (*Survey, error) {
	s := &Survey{Controller: AnyBroker}
	versions, err := askVersions(ctx, from, AnyBroker)
	if err != nil {
		return s, s.failed("the list of requests", err)
	}
	s.Requests, s.Features = requestsIn(versions), map[string]int16{}
	if versions.FinalizedFeaturesEpoch >= 0 {
		s.Features = request.FinalizedFeatures(versions)
	}
	meta, err := askBrokers(ctx, from)
	if err != nil {
		return s, s.failed("the list of brokers", err)
	}
	s.Controller = meta.ControllerID
	for _, b := range meta.Brokers {
		s.Brokers = append(s.Brokers, Broker{ID: b.NodeID, Address: request.BrokerAddress(b), Rack: *cmp.Or(b.Rack, new(""))})
	}
	slices.SortFunc(s.Brokers, func(a, b Broker) int { return cmp.Compare(a.ID, b.ID) })
	s.askEachBroker(ctx, from)
	s.failed("the quotas", s.askQuotas(ctx, from))
	return s, ctx.Err()
}

// failed takes note of an error, if there is one.
func (s *Survey) failed(question string, err error) error {
	if err == nil {
		return nil
	}
	s.Unknown = append(s.Unknown, fmt.Sprintf("%s: %v", question, err))
	return fmt.Errorf("asking for %s: %w", question, err)
}

func askBrokers(ctx context.Context, from Source) (*kmsg.MetadataResponse, error) {
	return ask[*kmsg.MetadataResponse](ctx, from, AnyBroker, request.Metadata())
}

func askVersions(ctx context.Context, from Source, broker int32) (*kmsg.ApiVersionsResponse, error) {
	resp, err := ask[*kmsg.ApiVersionsResponse](ctx, from, broker, request.APIVersions(0))
	return resp, request.Err(resp, err)
}

// requestsIn leaves out the requests that kmsg has no name for.
func requestsIn(resp *kmsg.ApiVersionsResponse) map[string][2]int16 {
	all := map[string][2]int16{}
	for key, versions := range request.Offered(resp) {
		if key.Request() != nil {
			all[key.Name()] = versions
		}
	}
	return all
}

// askEachBroker keeps to the versions that all advertise: during an upgrade they differ.
func (s *Survey) askEachBroker(ctx context.Context, from Source) {
	lists, errs := make([]map[string][2]int16, len(s.Brokers)), make([]error, len(s.Brokers))
	var all errgroup.Group
	all.SetLimit(atOnce)
	for i := range s.Brokers {
		all.Go(func() error {
			b := &s.Brokers[i]
			versions, err := askVersions(ctx, from, b.ID)
			if errs[i] = err; err != nil {
				return nil
			}
			if lists[i] = requestsIn(versions); s.Knows(kmsg.DescribeConfigs) {
				b.Settings, errs[i] = askSettings(ctx, from, b.ID)
			}
			return nil
		})
	}
	_ = all.Wait() // the errors are in errs
	for i, list := range lists {
		s.failed(fmt.Sprintf("the settings of broker %d", s.Brokers[i].ID), errs[i])
		s.Hidden = s.Hidden || errors.Is(errs[i], kerr.ClusterAuthorizationFailed)
		for name, v := range s.Requests {
			other, has := list[name]
			if v = [2]int16{max(v[0], other[0]), min(v[1], other[1])}; has && v[0] <= v[1] {
				s.Requests[name] = v
			} else if list != nil {
				delete(s.Requests, name)
			}
		}
	}
}
