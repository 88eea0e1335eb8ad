// Package arch holds no product code: its tests keep the structure that docs/architecture.md draws.
// They refuse an import against the layers, a package without a doc comment, and an impure line in
// the packages that must stay deterministic.
package arch
