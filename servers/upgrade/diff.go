package upgrade

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"soak/workloads/connect/properties"
)

// Corrections are the settings that the findings give a value.
func Corrections(findings []Finding) map[string]string {
	set := map[string]string{}
	for _, f := range findings {
		maps.Copy(set, f.Set)
	}
	return set
}

// Diff corrects a file of properties, as a patch for `patch -p0`. It is "" if nothing changes. The
// patch has no lines of context, as these could have secrets.
func Diff(name, text string, findings []Finding) string {
	p := patch{lineEnd: "\n"}
	if strings.Contains(text, "\r\n") {
		p.lineEnd = "\r\n"
	}
	entries := entriesOf(text)
	replacements := replacementsOf(entries, findings)
	end := entry{first: strings.Count(text, "\n") + 1}
	if last := len(entries) - 1; last >= 0 && entries[last].first+len(entries[last].lines) > end.first {
		entries = slices.Insert(entries, last, entry{first: entries[last].first}) // the last line has no end
	} else {
		entries = append(entries, end)
	}
	for _, e := range entries {
		if added, changes := replacements[e.key]; changes {
			p.replace(e, added)
		}
	}
	if p.hunks.Len() == 0 {
		return ""
	}
	return "--- " + name + "\n+++ " + name + "\n" + p.hunks.String()
}

// Corrected has the settings of a file of properties once Diff's patch is applied.
func Corrected(text string, findings []Finding) map[string]string {
	entries, settings := entriesOf(text), map[string]string{}
	for _, e := range entries {
		settings[e.key] = e.value
	}
	replacements := replacementsOf(entries, findings)
	for key := range replacements {
		delete(settings, key)
	}
	for _, added := range replacements {
		maps.Copy(settings, added)
	}
	return settings
}

// replacementsOf has the settings that take an entry's place, by its key. "" is the file's end.
func replacementsOf(entries []entry, findings []Finding) map[string]map[string]string {
	replacements := map[string]map[string]string{}
	for _, f := range findings {
		place, applies := placeOf(f, entries)
		if !applies {
			continue
		}
		if replacements[place] == nil {
			replacements[place] = map[string]string{}
		}
		maps.Copy(replacements[place], f.Set)
	}
	return replacements
}

// placeOf is the key of the entry that a finding corrects, or "" if it adds one. A finding does not
// apply to the file of a node that has another value.
func placeOf(f Finding, entries []entry) (key string, applies bool) {
	if f.Remove == "" && f.Set == nil {
		return "", false
	}
	key, value, hasValue := strings.Cut(f.Setting, "=")
	for _, e := range slices.Backward(entries) { // the last one counts
		if e.key == key {
			return key, !hasValue || strings.EqualFold(e.value, value)
		}
	}
	return "", f.Default
}

// entry is a setting in a file, with the lines that it takes.
type entry struct {
	key, value string
	first      int // counted from 1
	lines      []string
}

func entriesOf(text string) (entries []entry) {
	e, number := entry{first: 1}, 0
	for line := range strings.Lines(text) {
		number++
		e.lines = append(e.lines, line)
		content := strings.TrimRight(line, "\r\n")
		isComment := len(e.lines) == 1 && strings.IndexAny(strings.TrimSpace(content), "#!") == 0
		backslashes := len(content) - len(strings.TrimRight(content, `\`))
		if backslashes%2 == 1 && !isComment {
			continue
		}
		parsed, _ := properties.Parse([]byte(strings.Join(e.lines, ""))) // the whole file has been parsed
		for e.key, e.value = range parsed {
			entries = append(entries, e)
		}
		e = entry{first: number + 1}
	}
	return entries
}

// patch collects hunks in the order of their lines.
type patch struct {
	lineEnd string
	hunks   strings.Builder
	growth  int // lines that the hunks so far have added
}

func (p *patch) replace(e entry, added map[string]string) {
	// An empty range is named by the line before it.
	span := func(first, count int) string {
		if count == 0 {
			first--
		}
		return fmt.Sprintf("%d,%d", first, count)
	}
	fmt.Fprintf(&p.hunks, "@@ -%s +%s @@\n", span(e.first, len(e.lines)), span(e.first+p.growth, len(added)))
	for _, line := range e.lines {
		p.hunks.WriteString("-" + line)
		if !strings.HasSuffix(line, "\n") {
			p.hunks.WriteString("\n\\ No newline at end of file\n")
		}
	}
	for _, key := range slices.Sorted(maps.Keys(added)) {
		p.hunks.WriteString("+" + strings.TrimSuffix(properties.Line(key, added[key]), "\n") + p.lineEnd)
	}
	p.growth += len(added) - len(e.lines)
}
