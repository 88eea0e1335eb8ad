package coordinator

import (
	"context"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/clientprotocol"
	"soak/internal/kafka/request"
	"soak/internal/text/hinted"
	"soak/workloads/workload"
)

// permissionsHint names the prefix without the run's id.
func (p Probe) permissionsHint() string {
	const marker = "soak-"
	own := p.Prefix[:max(0, strings.LastIndex(p.Prefix, marker))]
	return "allow that for the prefix " + own + marker + " (docs/your-cluster.md has the commands), or name a prefix that you may use with --prefix"
}

// Permitted returns a *Refusal that names each permission that the user lacks. Without deleting,
// groups may stay. It changes nothing: a broker checks permissions first, even if it is not the
// coordinator. Any other answer, or none, is left to Await.
func (p Probe) Permitted(ctx context.Context, deleting bool) error {
	if err := p.sharesOn(ctx, "the cluster"); err != nil {
		return err
	}
	shares := slices.Contains(p.Needs, workload.ShareGroups)
	describeGroup, alterGroup := p.groupSettings()
	groups, transactions := slices.Contains(p.Needs, workload.Groups), slices.Contains(p.Needs, workload.Transactions)
	end := request.EndTxn(p.name(), history.ProducerEpoch{}, false)
	grow := request.CreatePartitions(5000, p.name(), 2)
	grow.ValidateOnly = true

	var lacks []string
	for _, try := range []struct {
		needed     bool
		permission string
		req        kmsg.Request
	}{
		{groups, "Read on groups", p.heartbeat()},
		{groups && deleting, "Delete on groups", request.DeleteGroups(p.name())},
		{transactions, "Write on transactional ids", olderEndTxn{end}},
		{shares, "DescribeConfigs on groups", describeGroup},
		{shares, "AlterConfigs on groups", alterGroup},
		{shares, "Alter on topics", grow},
	} {
		if !try.needed {
			continue
		}
		if resp, err := p.anyBroker(ctx, try.req); err == nil && denied(request.Err(resp, nil)) {
			lacks = append(lacks, try.permission)
		}
	}
	if lacks == nil {
		return ctx.Err()
	}
	return &Refusal{hinted.Problem{Msg: "the scenario needs permissions that the user lacks: " + strings.Join(lacks, ", "), Hint: p.permissionsHint()}}
}

// olderEndTxn is sent in a version that suits every transaction.version.
type olderEndTxn struct{ *kmsg.EndTxnRequest }

// MaxVersion is what franz-go asks for first.
func (olderEndTxn) MaxVersion() int16 { return clientprotocol.OlderEndTxn }
