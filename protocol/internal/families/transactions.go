package families

import (
	"context"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/request"
)

// transactionSteps sends the requests of transactions in any order, and in both protocols. A fact
// is the producer id of a transactional id. They write no records, so they hold no consumer up.
func transactionSteps(s *Session) family {
	const ofClients, withTopicNames = 3, 5
	keyOf := func(id string) string { return fmt.Sprintf("the producer of the transactional id %q", id) }
	latest := map[string]history.ProducerEpoch{}
	granted := func(x exchange) []effect {
		switch ack := x.ack.(type) {
		case *kmsg.InitProducerIDResponse:
			latest[x.group] = request.ReadInitProducerID(ack)
		case *kmsg.EndTxnResponse:
			if ack.ProducerID <= 0 { // the older protocol returns none
				return nil
			}
			latest[x.group] = history.ProducerEpoch{ID: ack.ProducerID, Epoch: ack.ProducerEpoch}
		default:
			return nil
		}
		return []effect{{keyOf(x.group), fmt.Sprint(latest[x.group].ID)}}
	}
	describe := func(ctx context.Context, _ int32) (facts, error) {
		described := facts{}
		for _, id := range s.names {
			req := request.DescribeTransactions(id)
			resp, err := request.As[*kmsg.DescribeTransactionsResponse](s.sendToCoordinator(ctx, request.OfTransaction, id, req))
			if errors.Is(err, kerr.TransactionalIDNotFound) {
				continue
			}
			if err != nil {
				return nil, err
			}
			// A request without a response may have made one that nobody knows.
			if len(resp.TransactionStates) > 0 && s.ledger[keyOf(id)] != nil {
				described[keyOf(id)] = fmt.Sprint(resp.TransactionStates[0].ProducerID)
			}
		}
		return described, nil
	}
	resumed := func(field func(history.ProducerEpoch) any) role {
		return drawn(func(d *drawing) any {
			if by, isKnown := latest[d.group]; isKnown && d.partition == 0 { // so both fields agree
				return field(by)
			}
			return -1
		})
	}
	begin := row{key: kmsg.InitProducerID, to: toTransaction, effects: granted, roles: roles{
		"ProducerID":    resumed(func(by history.ProducerEpoch) any { return by.ID }),
		"ProducerEpoch": resumed(func(by history.ProducerEpoch) any { return by.Epoch }),
	}}
	end := row{key: kmsg.EndTxn, to: toTransaction, effects: granted}
	return family{
		needs: kmsg.DescribeTransactions, describe: describe, routed: true,
		roles: roles{
			"TransactionalID":          fixed(drawnGroup),
			"TransactionTimeoutMillis": oneOf(300, 60_000, 60_000),
			"ProducerID":               drawn(func(d *drawing) any { return latest[d.group].ID }),
			"ProducerEpoch":            drawn(func(d *drawing) any { return latest[d.group].Epoch }),
			"Generation":               oneOf(-1),
			"MemberID":                 oneOf(""),
			"InstanceID":               oneOf(nil),
		},
		rows: []row{
			begin, begin, end, end,
			{key: kmsg.AddPartitionsToTxn, to: toTransaction, newest: ofClients},
			{key: kmsg.AddOffsetsToTxn, to: toTransaction},
			{key: kmsg.TxnOffsetCommit, to: toGroup, newest: withTopicNames},
		},
	}
}
