package checkers

import "soak/history"

// Ids of the checkers of transactions.
const (
	TxnAtomic       = "txn-atomic"
	ReadCommitted   = "read-committed"
	ProducersFenced = "producers-fenced"
	TxnHanging      = "txn-hanging"
	ExactlyOnce     = "exactly-once"
)

const familyTransactions = "transactions"

// transactionRules are the checkers of transactions.
func transactionRules() []RuleEntry {
	return []RuleEntry{
		{Info: Info{ID: TxnAtomic, Family: familyTransactions, Short: "transactions are all or nothing",
			What: "a committed transaction has all its records and offsets, once, an aborted one has none, and any other has all or none"},
			Needs: history.KindTransaction, make: newTxnAtomic},
		{Info: Info{ID: ReadCommitted, Family: familyTransactions, Short: "consumers read only committed records",
			What: "a read_committed consumer gets every committed record, and none that was aborted or whose commit was not yet requested"},
			Needs: history.KindTxnRead, make: newReadCommitted},
		{Info: Info{ID: ProducersFenced, Family: ProducersFenced, Short: "a replaced producer cannot commit",
			What: "a producer cannot commit once its successor has started, and a producer's epochs never fall within a partition"},
			Needs: history.KindTxnRequest, make: newProducersFenced},
		{Info: Info{ID: TxnHanging, Family: TxnHanging, Short: "no transaction hangs",
			What: "the last stable offset passes every record soon after its transaction has ended or timed out"},
			Needs: history.KindStableOffsets, make: newTxnHanging},
		{Info: Info{ID: ExactlyOnce, Family: familyTransactions, Short: "a pipeline copies each record once",
			What: "a pipeline's committed output has each input record below its committed offset exactly once, and no other"},
			Needs: history.KindTransaction, also: history.KindGroupEnd, make: newExactlyOnce},
	}
}
