// Package manual gives the command line and the reports their reference texts. It must hold no
// copy of a page of docs/.
package manual

import (
	_ "embed" // for Checkers
	"regexp"
	"strings"
)

// Checkers has a section for each checker, which `soak checkers NAME` prints.
//
//go:embed checkers.md
var Checkers string

// Block is a paragraph or an item of a list in one line of plain text, or else a table.
type Block struct {
	Text string
	Rows [][]string // the first is the head
}

var (
	nextSection = regexp.MustCompile(`(?m)^#{1,3} `)
	link        = regexp.MustCompile(`\[([^\]]*)\]\([^)]*\)`)
	emphasis    = regexp.MustCompile(`\*\*?(\w[^*]*)\*\*?`)
)

// Section is the part of a page from the generated text of this name to the next heading of the
// third level or above. It is nil if the page has no such text.
func Section(page, name string) (blocks []Block) {
	_, text, _ := strings.Cut(page, "<!-- generated: "+name+" -->")
	text = nextSection.Split(text, 2)[0]
	text = emphasis.ReplaceAllString(link.ReplaceAllString(text, "$1"), "$1")
	open := false // the last block may go on
	for line := range strings.Lines(text) {
		line = strings.TrimSpace(strings.TrimLeft(line, "#"))
		if line == "" || strings.HasPrefix(line, "<!--") {
			open = false
			continue
		}
		if !open || strings.HasPrefix(line, "- ") {
			blocks, open = append(blocks, Block{}), true
		}
		switch last := &blocks[len(blocks)-1]; {
		case strings.HasPrefix(line, "|-"):
		case strings.HasPrefix(line, "|"):
			last.Rows = append(last.Rows, cells(line))
		default:
			last.Text = strings.TrimSpace(last.Text + " " + line)
		}
	}
	return blocks
}

func cells(row string) (all []string) {
	row = strings.ReplaceAll(strings.TrimSuffix(row[1:], "|"), "`", "")
	for cell := range strings.SplitSeq(row, " |") {
		all = append(all, strings.TrimSpace(strings.ReplaceAll(cell, `\|`, "|")))
	}
	return all
}
