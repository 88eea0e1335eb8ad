// Package records judges what happens to plain records: none that was acknowledged is lost, doubled
// or reordered, replicas agree, and consumers read what the logs hold.
//
// Package checkers lists its entries in the table. It must not import another family.
package records
