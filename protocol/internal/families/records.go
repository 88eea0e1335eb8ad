package families

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/decompress"
	"soak/internal/kafka/request"
)

const (
	// ownPartition is where a family writes its records.
	ownPartition = 1
	// These versions still name topics, and have the older transactions.
	newestProduce, newestFetch = 11, 12
)

var noProducer = history.ProducerEpoch{ID: -1, Epoch: -1}

// write appends one batch to the session's own partition, and returns its first offset.
func (s *Session) write(ctx context.Context, by history.ProducerEpoch, transactionalID *string, values ...string) (int64, error) {
	batch := request.Batch{By: by, Transactional: transactionalID != nil, Millis: time.Now().UnixMilli()}
	for _, value := range values {
		batch.Records = append(batch.Records, kmsg.Record{Value: []byte(value)})
	}
	req := request.InVersion(newestProduce, request.Produce(s.partition(ownPartition), batch.Encode()))
	req.TransactionID, req.TimeoutMillis = transactionalID, waitMillis
	resp, err := s.sendToLeader(ctx, ownPartition, req)
	result, _ := request.ReadProduce(resp).Sole()
	return result.BaseOffset, err
}

func (s *Session) fetch(
	ctx context.Context, broker int32, p history.TopicPartition, from int64, rack string,
) (kmsg.FetchResponseTopicPartition, error) {
	const mostBytes = 1 << 20
	req := request.InVersion(newestFetch, request.Fetch(mostBytes))
	req.Rack, req.MaxWaitMillis = rack, 0
	request.AddToFetch(req, p, from, mostBytes)
	resp, err := s.Send(ctx, broker, req)
	result, _ := request.ReadFetch(resp).Sole()
	return result, err
}

// readAll reads a broker's replica up to its high watermark, or the one that the broker prefers.
func (s *Session) readAll(ctx context.Context, broker int32, p history.TopicPartition, rack string) ([]*kgo.Record, error) {
	var all []*kgo.Record
	for from := int64(0); ; {
		result, err := s.fetch(ctx, broker, p, from, rack)
		if other := result.PreferredReadReplica; err == nil && other != broker && slices.Contains(s.Brokers(), other) {
			result, err = s.fetch(ctx, other, p, from, rack)
		}
		if err != nil {
			return nil, err
		}
		read, next := kgo.ProcessFetchPartition(kgo.ProcessFetchPartitionOpts{Offset: from}, &result, decompress.Franz{}, nil)
		if read.Err != nil {
			sentence := fmt.Sprintf("broker %d returns a damaged batch: %v", broker, read.Err)
			return nil, impossibleError{kmsg.Fetch, "Fetch returns a damaged batch", sentence}
		}
		all = append(all, read.Records...)
		if next <= from || next >= result.HighWatermark {
			return all, nil
		}
		from = next
	}
}

func recordKey(offset int64) string { return fmt.Sprint("the record at offset ", offset) }

// knownRecords passes over the others: a write without a response has no known offset.
func (s *Session) knownRecords(records []*kgo.Record, value func(*kgo.Record) string) facts {
	described := facts{}
	for _, r := range records {
		if s.ledger[recordKey(r.Offset)] != nil {
			described[recordKey(r.Offset)] = value(r)
		}
	}
	return described
}

func fetchRoles() roles {
	return roles{
		"MaxWaitMillis":      fixed(oneOf(0, 100)),
		"SessionID":          oneOf(0),
		"SessionEpoch":       oneOf(-1, -1, 0),
		"IsolationLevel":     oneOf(0, 1),
		"FetchOffset":        oneOf(0, 1),
		"CurrentLeaderEpoch": oneOf(-1),
		"LastFetchedEpoch":   oneOf(-1),
	}
}

// followerReads has each replica read by a client in its rack (KIP-392). A fact is one record.
func followerReads(s *Session) family {
	writeOne := func(ctx context.Context) error {
		value := fmt.Sprint(s.random.Uint64())
		offset, err := s.write(ctx, noProducer, nil, value)
		if err != nil {
			return err
		}
		if s.ledger[recordKey(offset)] != nil {
			sentence := fmt.Sprint("two records are acknowledged with offset ", offset)
			s.end(*s.impossible(impossibleError{kmsg.Produce, "two records are acknowledged with one offset", sentence}))
		}
		s.record([]effect{{recordKey(offset), value}}, accepted, nil)
		return nil
	}
	describe := func(ctx context.Context, broker int32) (facts, error) {
		rack, err := s.rackOf(ctx, broker)
		if err != nil {
			return nil, err
		}
		records, err := s.readAll(ctx, broker, s.partition(ownPartition), rack)
		return s.knownRecords(records, func(r *kgo.Record) string { return string(r.Value) }), err
	}
	var racks []string
	open := func(ctx context.Context) error {
		racks = nil
		for _, broker := range s.Brokers() {
			rack, err := s.rackOf(ctx, broker)
			if err != nil {
				return err
			}
			if rack == "" {
				return fmt.Errorf("%w: broker %d has no rack", ErrNotOffered, broker)
			}
			racks = append(racks, rack)
		}
		return nil
	}
	const withRack = 11
	return family{
		needs: kmsg.Fetch, open: open, describe: describe, roles: fetchRoles(),
		rows: []row{{key: kmsg.Fetch, oldest: withRack, newest: newestFetch, before: writeOne, roles: roles{
			"Rack": drawn(func(d *drawing) any { return pick(d.Rand, racks) }),
		}}},
	}
}

func (s *Session) rackOf(ctx context.Context, broker int32) (string, error) {
	resp, _, err := s.describeTopic(ctx, broker)
	if err != nil {
		return "", err
	}
	for _, b := range resp.Brokers {
		if b.NodeID == broker {
			return request.Text(b.Rack), nil
		}
	}
	return "", unfinishedError(fmt.Sprintf("broker %d does not list itself", broker))
}

// hangingTransactions aborts open transactions as an operator does (KIP-664).
func hangingTransactions(s *Session) family {
	const timeout = 10 * time.Minute // it outlasts the session
	keyOf := func(producer int64) string { return fmt.Sprint("the transaction of producer ", producer) }
	var id string
	var newest history.ProducerEpoch
	begun := 0
	// A refusal leaves the step out, and the next one goes on with the same producer.
	begin := func(ctx context.Context) error {
		if id == "" {
			begun++
			name := fmt.Sprint(s.names[0], begun)
			resp, err := s.sendToCoordinator(ctx, request.OfTransaction, name, request.InitProducerID(name, timeout))
			if err != nil {
				return err
			}
			id, newest = name, request.ReadInitProducerID(resp)
		}
		const ofClients = 3
		add := request.InVersion(ofClients, request.AddPartitionsToTxn(id, newest, s.Topic, ownPartition))
		if _, err := s.sendToCoordinator(ctx, request.OfTransaction, id, add); err != nil {
			return err
		}
		_, err := s.write(ctx, newest, new(id), "open")
		if err == nil {
			s.ledger.record([]effect{{keyOf(newest.ID), "open"}}, accepted, nil)
		}
		id = ""
		return err
	}
	aborted := func(req *kmsg.WriteTxnMarkersRequest) (all []effect) {
		for _, marker := range req.Markers {
			if s.ledger[keyOf(marker.ProducerID)] != nil {
				all = append(all, effect{keyOf(marker.ProducerID), absent})
			}
		}
		return all
	}
	describe := func(ctx context.Context, _ int32) (facts, error) {
		resp, err := s.sendToLeader(ctx, ownPartition, request.DescribeProducers(s.partition(ownPartition)))
		partition, _ := request.ReadDescribeProducers(resp).Sole()
		described := facts{}
		for _, p := range partition.ActiveProducers {
			if p.CurrentTxnStartOffset >= 0 && s.ledger[keyOf(p.ProducerID)] != nil {
				described[keyOf(p.ProducerID)] = "open"
			}
		}
		return described, err
	}
	return family{
		needs: kmsg.WriteTxnMarkers, describe: describe, routed: true,
		open: func(ctx context.Context) error { // the coordinator's topic takes seconds to make
			_, err := s.sendToCoordinator(ctx, request.OfTransaction, s.Topic, request.InitProducerID(s.Topic, timeout))
			return err
		},
		rows: []row{{key: kmsg.WriteTxnMarkers, to: toOwnLeader, before: begin, effects: effectsOf(aborted), roles: roles{
			"Markers":            always(length(1)), // Kafka merges the results of one producer
			"ProducerID":         drawn(func(*drawing) any { return newest.ID }),
			"ProducerEpoch":      drawn(func(*drawing) any { return newest.Epoch }),
			"Committed":          always(false),
			"CoordinatorEpoch":   oneOf(0),
			"TransactionVersion": oneOf(0),
			"Topics":             always([]kmsg.WriteTxnMarkersRequestMarkerTopic{{Topic: s.Topic, Partitions: []int32{ownPartition}}}),
		}}},
	}
}
