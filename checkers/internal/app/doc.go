// Package app judges a user's application: whether it loses, repeats, reorders or miscounts
// records, whether it hangs, why, and whether the test showed enough to say so.
//
// Package checkers lists its entries in the table. It must not import another family.
package app
