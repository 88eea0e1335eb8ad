// Package topics judges the life of topics: operations on them are linearizable, and a topic that
// is created again starts afresh.
//
// Package checkers lists its entries in the table. It must not import another family.
package topics
