package upgrade

import (
	"fmt"
	"slices"
	"strings"

	"soak/internal/kafka/harmless"
	"soak/workloads/connect/properties"
)

// File is a file of properties that a patch can correct.
type File struct {
	text    string
	entries []properties.Entry
}

// NewFile takes the bytes of a file that properties.Parse accepts.
func NewFile(text string) File { return File{text, properties.Entries(text)} }

// Has reports whether any line sets a key.
func (f File) Has(key string) bool {
	return slices.ContainsFunc(f.entries, func(e properties.Entry) bool { return e.Key == key })
}

// CanRemove reports whether a patch may quote all lines of a setting. They must be harmless, and
// whole lines for the program patch, which takes no lone carriage return for a line's end.
func (f File) CanRemove(key string) bool {
	return !slices.ContainsFunc(f.entries, func(e properties.Entry) bool {
		startsLine := e.From == 0 || f.text[e.From-1] == '\n'
		endsLine := e.To == len(f.text) || f.text[e.To-1] == '\n'
		return e.Key == key && (!startsLine || !endsLine || !f.isHarmless(e))
	})
}

func (f File) isHarmless(e properties.Entry) bool {
	parts := e.Parts(f.text)
	return harmless.Line(e.Key, e.Value) && harmless.Joined(e.Key, parts) == strings.Join(parts, "")
}

// Diff returns a patch for `patch -p0`, and the text after it. The patch is "" if nothing changes.
// It has no lines of context, as these could have secrets. A value whose old line may not be quoted
// goes to the file's end, where it counts most.
func (f File) Diff(name string, edits []Edit) (diff, patched string) {
	lineEnd := "\n"
	if strings.Contains(f.text, "\r\n") {
		lineEnd = "\r\n"
	}
	const atEnd = ""
	replacements := map[string][]string{} // by the key whose lines they replace
	for _, e := range edits {
		if e.Removes {
			replacements[e.Key] = slices.Clone(replacements[e.Key]) // the key is there, maybe without a line
			continue
		}
		place := e.Key
		if !f.Has(place) {
			place = e.Replaces
		}
		if !f.Has(place) || !f.CanRemove(place) {
			place = atEnd
		}
		line := strings.TrimSuffix(properties.Line(e.Key, e.Value), "\n") + lineEnd
		if !slices.Contains(replacements[place], line) { // several nodes may share the file
			replacements[place] = append(replacements[place], line)
		}
	}
	p := patch{text: f.text}
	isOpen := false
	for _, e := range f.entries {
		lines, isReplaced := replacements[e.Key]
		isReplaced = isReplaced && e.Key != atEnd
		if isOpen = e.IsOpen && !isReplaced; isReplaced {
			p.replace(e.From, e.To, lines)
			replacements[e.Key] = nil // a repeated key keeps one line
		}
	}
	if lines := replacements[atEnd]; lines != nil {
		if isOpen {
			lines = append([]string{lineEnd}, lines...)
		}
		p.replace(len(f.text), len(f.text), lines)
	}
	if p.hunks.Len() == 0 {
		return "", f.text
	}
	name = patchName(name)
	return "--- " + name + "\n+++ " + name + "\n" + p.hunks.String(), p.patched.String() + f.text[p.done:]
}

// patchName writes a file's name as git does. A tab ends a name that has blanks.
func patchName(name string) string {
	var escaped strings.Builder
	for _, b := range []byte(name) {
		if b < ' ' || b == '"' || b == '\\' {
			fmt.Fprintf(&escaped, `\%03o`, b)
		} else {
			escaped.WriteByte(b)
		}
	}
	switch {
	case escaped.String() != name, strings.TrimSpace(name) != name:
		return `"` + escaped.String() + `"`
	case strings.Contains(name, " "):
		return name + "\t"
	}
	return name
}

// patch collects hunks in the order of their lines.
type patch struct {
	text           string
	hunks, patched strings.Builder
	done           int // bytes of text that patched covers
	line           int // the lines that begin within those bytes
	growth         int // lines that the hunks so far have added
}

func (p *patch) replace(from, to int, added []string) {
	kept := p.text[p.done:from]
	if kept != "" && !strings.HasSuffix(kept, "\n") { // patch ends the last line before it adds one
		kept += "\n"
	}
	removed := slices.Collect(strings.Lines(p.text[from:to]))
	p.line += strings.Count(kept, "\n")
	// An empty range is named by the line before it.
	span := func(before, count int) string { return fmt.Sprintf("%d,%d", before+min(count, 1), count) }
	fmt.Fprintf(&p.hunks, "@@ -%s +%s @@\n", span(p.line, len(removed)), span(p.line+p.growth, len(added)))
	for _, line := range removed {
		p.hunks.WriteString("-" + line)
		if !strings.HasSuffix(line, "\n") {
			p.hunks.WriteString("\n\\ No newline at end of file\n")
		}
	}
	for _, line := range added {
		p.hunks.WriteString("+" + line)
	}
	p.patched.WriteString(kept + strings.Join(added, ""))
	p.done, p.line, p.growth = to, p.line+len(removed), p.growth+len(added)-len(removed)
}
