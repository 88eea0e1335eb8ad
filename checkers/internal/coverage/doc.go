// Package coverage judges whether a run saw enough faults and work for the other verdicts to mean
// something. It accuses nobody.
//
// Package checkers lists its entries in the table. It must not import another family.
package coverage
