package search

import "math"

func transactionalID(a *aim) any {
	if id := transactionalIDs[a.producer]; id != "" {
		return named(id)
	}
	return skip{}
}

func producerID(a *aim) any    { return symbol{name: "producer", of: a.producer} }
func producerEpoch(a *aim) any { return symbol{name: "producerEpoch", of: a.producer} }

func oldEpochs(a *aim) []any {
	if len(a.world.producer(a.producer).oldEpochs) == 0 {
		return nil
	}
	return []any{symbol{name: "oldEpoch", of: a.producer}}
}

func oddEpochs(a *aim) []any {
	return append(oldEpochs(a), symbol{name: "producerEpoch", of: a.producer}.add(100))
}

// resuming is for a producer that names its id and epoch to get the next one (KIP-360).
func resuming(value func(*aim) any) func(*aim) any {
	return func(a *aim) any {
		if a.item == "" {
			a.item = oneOf(a.rand, "anew", "resumed")
		}
		if a.item == "anew" || !a.world.producer(a.producer).started {
			return skip{}
		}
		return value(a)
	}
}

var transactionRoles = map[string]role{
	"TransactionalID":                 {usual: transactionalID, odd: odd(named("t3"))},
	"InitProducerID.TransactionalID":  {usual: transactionalID, odd: odd("")},
	"TxnOffsetCommit.TransactionalID": {usual: transactionalID}, // Kafka checks it only once in a transaction
	"TxnOffsetCommit.Group":           {usual: groupName},       // a transaction has partitions of groups, which groups may share
	"TransactionalIDs":                {usual: func(a *aim) any { return list{transactionalID(a)} }, odd: odd(list{named("t1"), named("t2"), named("t3")})},
	"TransactionTimeoutMillis":        {usual: briefOr(among(skip{}, skip{}, 500_000)), odd: odd(0, -1, math.MaxInt32)},
	"ProducerID":                      {usual: producerID, odd: odd(math.MaxInt64 - 1)},
	"ProducerEpoch":                   {usual: producerEpoch, odd: oddEpochs},
	"TxnOffsetCommit.ProducerEpoch":   {usual: producerEpoch, odd: oldEpochs}, // Kafka 3 takes any later one within a transaction
	"InitProducerID.ProducerID":       {usual: resuming(producerID)},
	"InitProducerID.ProducerEpoch": {usual: resuming(producerEpoch), odd: func(a *aim) []any {
		if a.item == "anew" || !a.world.producer(a.producer).started {
			return nil
		}
		return oddEpochs(a)
	}},
	"Commit":       flag,
	"StateFilters": {usual: among(skip{}, skip{}, list{"Ongoing"}, list{"CompleteCommit", "Empty"}, list{"CompleteAbort"}), odd: odd(list{"Nonsense"})},
	"ProducerIDFilters": {usual: func(a *aim) any {
		if !a.world.producer(a.producer).started || !a.rand.OneIn(3) {
			return skip{}
		}
		return list{producerID(a)}
	}},
	"DurationFilterMillis": {odd: odd(86_400_000)},
}
