package coordinator

import (
	"context"
	"errors"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"soak/internal/kafka/request"
	"soak/internal/text/hinted"
	"soak/workloads/workload"
)

// SharesHint helps with a server that has no share groups.
const SharesHint = "Kafka has them from 4.2 on: try --release 4.4.0, or choose another scenario"

// sharesOn returns a *Refusal if share groups are needed, and cannot be used although the server
// knows their requests. Kafka 4.1 has them switched off, and so has a cluster that was upgraded.
func (p Probe) sharesOn(ctx context.Context, server string) error {
	if !slices.Contains(p.Needs, workload.ShareGroups) {
		return nil
	}
	if limit, ok := p.Client.OptValue(kgo.MaxVersions).(*kversion.Versions); ok && limit != nil {
		if newest, _ := limit.LookupMaxKeyVersion(int16(kmsg.ShareFetch)); newest < 1 {
			return &Refusal{hinted.Problem{Msg: "the scenario needs share groups, and clients are limited to an older protocol", Hint: "leave out --client-protocol"}}
		}
	}
	leave := request.ShareGroupHeartbeat(p.name(), "nobody", request.LeaveEpoch) // it changes nothing
	if resp, err := p.anyBroker(ctx, leave); err == nil && errors.Is(request.Err(resp, nil), kerr.UnsupportedVersion) {
		return &Refusal{hinted.Problem{
			Msg:  server + " has share groups switched off, and the scenario needs them",
			Hint: "kafka-features.sh upgrade --feature share.version=1 switches them on; a fresh cluster has them from Kafka 4.2 on",
		}}
	}
	return nil
}

// tryShares has Kafka create the share coordinators' topic. Only brokers talk to those, so nothing
// more can be asked. For a user who may not even look for one, the first member has it created.
func (p Probe) tryShares(ctx context.Context) error {
	const anyPartition = ":AAAAAAAAAAAAAAAAAAAAAg:0"
	_, err := p.find(ctx, workload.ShareGroups, p.name()+anyPartition)
	if errors.Is(err, kerr.ClusterAuthorizationFailed) {
		return nil
	}
	return err
}

// groupSettings are a description of the probe's group, and a change that is only validated.
func (p Probe) groupSettings() (describe, alter kmsg.Request) {
	const group = kmsg.ConfigResourceTypeGroupConfig
	change := request.IncrementalAlterConfigs(group, p.name())
	change.ValidateOnly = true
	return request.DescribeConfigs(group, nil, p.name()), change
}
