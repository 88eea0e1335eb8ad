// Package groups judges consumer groups: their committed offsets, the owners of partitions, the
// fencing of members, and that every record is delivered in time.
//
// Package checkers lists its entries in the table. It must not import another family.
package groups
