// Package txn judges transactions: they are atomic, consumers read only committed records, old
// producers are fenced, none hangs, and a pipeline copies each record once.
//
// Package checkers lists its entries in the table. It must not import another family.
package txn
