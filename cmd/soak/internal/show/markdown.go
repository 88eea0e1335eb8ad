package show

import (
	"regexp"
	"slices"
	"strings"

	"soak/internal/input/secret"
	"soak/results"
	"soak/results/narrate"
	"soak/results/report"
	"soak/results/words"
)

// markdown is a document that is pasted in public. Its methods hide secrets, and keep any text from
// becoming markup.
type markdown struct{ blocks []string }

// markdownColumns fit an issue's code block without scrolling.
const markdownColumns = 100

func (m *markdown) String() string { return strings.Join(m.blocks, "\n\n") + "\n" }

func (m *markdown) heading(level int, text string) {
	m.blocks = append(m.blocks, strings.Repeat("#", level)+" "+inline(text))
}

// paragraph takes a text that begins with Soak's own words, as does each item of a list.
func (m *markdown) paragraph(text string) { m.blocks = append(m.blocks, inline(text)) }

// list joins a line without a label to the one before.
func (m *markdown) list(lines ...narrate.Line) {
	var items []string
	for _, l := range lines {
		switch text := inline(words.Shorten(harmless(l.Text), sentenceLength)); {
		case text == "":
		case l.Label == "" && items != nil:
			items[len(items)-1] += " " + text
		default:
			items = append(items, "- **"+inline(l.Label)+":** "+text)
		}
	}
	if items != nil {
		m.blocks = append(m.blocks, strings.Join(items, "\n"))
	}
}

func (m *markdown) code(lines ...string) {
	var text string
	for _, l := range lines {
		text += harmless(l) + "\n"
	}
	fence := fenceOf(text, "```")
	m.blocks = append(m.blocks, fence+"text\n"+text+fence)
}

func (m *markdown) moments(moments []report.Moment) {
	moments = slices.Clone(moments)
	for i := range moments { // folding could part a secret from its name
		moments[i].Text = harmless(moments[i].Text)
	}
	m.code(momentLines(Style{Columns: markdownColumns}, moments)...)
}

func harmless(text string) string { return secret.Hide(Style{}.Text(text)) }

// fenceOf is more backticks than the text has in a row.
func fenceOf(text, fence string) string {
	for strings.Contains(text, fence) {
		fence += "`"
	}
	return fence
}

// active are words that issue trackers turn into mentions, links or formulas, some even if escaped.
var active = regexp.MustCompile(`[@#~$]|://|(?i:www\.)|:\w+:`)

func inline(text string) string {
	parts := strings.Fields(harmless(text))
	for i, word := range parts {
		if parts[i] = results.MarkdownText(word); active.MatchString(word) {
			fence := fenceOf(word, "`")
			parts[i] = fence + " " + word + " " + fence
		}
	}
	return strings.Join(parts, " ")
}
