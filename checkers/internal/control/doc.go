// Package control judges the control plane: who proposes, epochs, elections, the balance of
// leaders, and that all nodes have the same metadata.
//
// Package checkers lists its entries in the table. It must not import another family.
package control
