// Package docs holds the manual; its test keeps links, pictures and the README's table of pages in
// order. The command line imports it for the page that it prints. It must export nothing, so it
// hands the page to package manual.
package docs

import (
	_ "embed" // for the page

	"soak/internal/text/manual"
)

//go:embed checkers.md
var checkers string

func init() { manual.Checkers = checkers }
