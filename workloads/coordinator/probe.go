package coordinator

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"soak/history"
	"soak/internal/kafka/clientprotocol"
	"soak/internal/kafka/request"
	"soak/internal/kafka/survey"
	"soak/internal/text/hinted"
	"soak/workloads/workload"
)

// Probe asks a running server.
type Probe struct {
	Client *kgo.Client
	Needs  []workload.Feature
	Prefix string // of the run's groups and transactional ids
	// Brokers is how many the run has started, if it has. A young broker's Metadata may lack some.
	Brokers int

	Survey *survey.Survey // of the server; nil: one is taken when it is needed
}

// name is a group that never exists, and a transactional id without any transaction.
func (p Probe) name() string { return p.Prefix + "probe" }

// anyBroker sends a request to one broker, and not to the coordinator that franz-go would look for.
// It tries the next broker if there is no answer.
func (p Probe) anyBroker(ctx context.Context, req kmsg.Request) (kmsg.Response, error) {
	return survey.ByClient(p.Client)(ctx, survey.AnyBroker, req)
}

// Offered returns a *Refusal if the server does not know the requests of a feature.
func (p Probe) Offered(ctx context.Context, server string) error {
	s, err := p.surveyed(ctx, server)
	if err != nil {
		return err
	}
	if err := Offered(server, p.Needs, s.Knows); err != nil {
		return err
	}
	return p.sharesOn(ctx, server)
}

// Tearable ends the refusal of Untearable.
const Tearable = "is spoken to in the older transaction protocol, where a pause can tear a transaction (KAFKA-17754)"

// Untearable returns a *Refusal if transactions are needed, and server or client speaks only
// the older protocol. Any fault that delays a request may then tear one (KAFKA-17754).
func (p Probe) Untearable(ctx context.Context, server string) error {
	if !slices.Contains(p.Needs, workload.Transactions) {
		return nil
	}
	s, err := p.surveyed(ctx, server)
	if err != nil {
		return err
	}
	newest := s.Newest(kmsg.EndTxn)
	if limit, ok := p.Client.OptValue(kgo.MaxVersions).(*kversion.Versions); ok && limit != nil {
		allowed, _ := limit.LookupMaxKeyVersion(int16(kmsg.EndTxn))
		newest = min(newest, allowed)
	}
	if newest <= clientprotocol.OlderEndTxn || !s.CurrentTransactions() {
		return &Refusal{hinted.Problem{Msg: server + " " + Tearable}}
	}
	return nil
}

func (p Probe) surveyed(ctx context.Context, server string) (*survey.Survey, error) {
	if p.Survey != nil && p.Survey.Requests != nil {
		return p.Survey, nil
	}
	s, err := survey.Take(ctx, survey.ByClient(p.Client))
	if err != nil {
		return nil, fmt.Errorf("surveying %s: %w", server, err)
	}
	return s, nil
}

// Topics are the internal topics that Await may have Kafka create. Missing ones do not exist yet.
// Of hidden ones that is not known.
func (p Probe) Topics(ctx context.Context) (missing, hidden []string, err error) {
	if len(p.Needs) == 0 {
		return nil, nil, nil
	}
	resp, err := p.metadata(ctx, p.Needs...)
	if err != nil {
		return nil, nil, fmt.Errorf("looking for the topics of the coordinators: %w", err)
	}
	for _, t := range resp.Topics {
		switch {
		case t.Topic == nil:
		case t.ErrorCode == kerr.UnknownTopicOrPartition.Code:
			missing = append(missing, *t.Topic)
		case t.ErrorCode == kerr.TopicAuthorizationFailed.Code:
			hidden = append(hidden, *t.Topic)
		}
	}
	slices.Sort(missing)
	slices.Sort(hidden)
	return missing, hidden, nil
}

func (p Probe) metadata(ctx context.Context, of ...workload.Feature) (*kmsg.MetadataResponse, error) {
	var topics []string
	for _, need := range of {
		topics = append(topics, features[need].topic)
	}
	return request.As[*kmsg.MetadataResponse](p.anyBroker(ctx, request.Metadata(topics...)))
}

// heartbeat needs Read on the group. A working coordinator answers that it knows no such member.
func (p Probe) heartbeat() *kmsg.HeartbeatRequest {
	return request.Heartbeat(history.Membership{Group: p.name(), Member: "nobody"})
}

func denied(err error) bool {
	return errors.Is(err, kerr.GroupAuthorizationFailed) || errors.Is(err, kerr.TransactionalIDAuthorizationFailed) ||
		errors.Is(err, kerr.TopicAuthorizationFailed) || errors.Is(err, kerr.ClusterAuthorizationFailed)
}
