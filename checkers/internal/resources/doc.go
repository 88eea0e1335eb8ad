// Package resources judges the nodes' processes: none crashes, leaks, grows without bound or is
// busy for nothing.
//
// Package checkers lists its entries in the table. It must not import another family.
package resources
