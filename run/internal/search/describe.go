package search

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

var harms = []Harm{Crash, Forgotten, Unanswered, Refused, Unguarded, WrongValue, WrongError, Harmless}

func byHarm(a, b Harm) int { return cmp.Compare(slices.Index(harms, a), slices.Index(harms, b)) }

// count adds a sighting.
func (f *Finding) count(version int16, firstInSequence bool) {
	if firstInSequence {
		f.Seen++
	}
	if i, has := slices.BinarySearch(f.Versions, version); !has {
		f.Versions = slices.Insert(f.Versions, i, version)
	}
}

func describe(seen sighting, steps sequence) *Finding {
	d := seen.difference
	return &Finding{
		Harm: d.harm, Request: d.step.kind.name(), Field: strings.Join(d.path, "."), Signature: d.signature(), Why: d.why,
		Sentence: d.sentence(), Steps: steps.lines(), Got: seen.got.show(d), Wanted: seen.want.show(d),
	}
}

func (d *difference) sentence() string {
	request, got, want := d.step.kind.name(), show(d.got), show(d.want)
	gotCode, wantCode, isCode := d.codes()
	switch {
	case len(d.path) == 0:
		return fmt.Sprintf("%s gets %s", request, got)
	case d.field() == earlyField:
		return request + " gets its response at once, and should wait"
	case d.harm == Forgotten && (d.got == absent || d.want == absent):
		return fmt.Sprintf("%s: the %s are not the same after a restart", request, d.field())
	case d.harm == Forgotten:
		return fmt.Sprintf("%s: %s is %s after a restart, and was %s before", request, d.field(), got, want)
	case isCode && wantCode == 0:
		return fmt.Sprintf("%s is refused with %s, and should succeed", request, got)
	case isCode && gotCode == 0:
		return fmt.Sprintf("%s succeeds, and should be refused with %s", request, want)
	case isCode:
		return fmt.Sprintf("%s is refused with %s instead of %s", request, got, want)
	case d.got == absent:
		return fmt.Sprintf("%s: %s lacks %s", request, d.field(), want)
	case d.want == absent:
		return fmt.Sprintf("%s: %s has %s, which should not be there", request, d.field(), got)
	}
	return fmt.Sprintf("%s: %s is %s instead of %s", request, d.field(), got, want)
}

// show gives the part of a response that has the difference.
func (o outcome) show(d *difference) string {
	const longest = 600
	if o.lost != "" {
		return string(o.lost)
	}
	if o.view == nil {
		return "a response"
	}
	text := show(excerpt(o.view, d.path, d.keys))
	if len(text) > longest {
		text = strings.ToValidUTF8(text[:longest], "") + " …"
	}
	return text
}

// excerpt keeps the items on a way, and leaves out fields that say nothing.
func excerpt(view object, path, keys []string) (out object) {
	for _, f := range view {
		onWay := len(path) > 0 && f.name == path[0]
		items, isList := f.value.(list)
		switch _, isObject := f.value.(object); {
		case isList && onWay && len(path) > 1:
			kept := list{}
			for _, item := range items {
				if keyOf(item) == keys[0] {
					kept = append(kept, excerpt(item.(object), path[1:], keys[1:]))
				}
			}
			out = append(out, &field{f.name, kept})
		case isList && (onWay || len(path) < 2 && len(items) > 0 && !slices.Contains([]string{"Configs", "ApiKeys"}, f.name)):
			kept := list{}
			for _, item := range items {
				kept = append(kept, excerpt(item.(object), nil, nil))
			}
			out = append(out, &field{f.name, kept})
		case onWay || !isList && !isObject && f.telling():
			out = append(out, f)
		}
	}
	return out
}

func (f *field) telling() bool {
	switch f.name {
	case "Partition", "Offset", "BaseOffset", "HighWatermark":
		return true
	case "Until", "Progress", "Batches", "AuthorizedOperations", "SessionID":
		return false
	}
	return !slices.Contains([]any{nil, "", false, int64(0), int64(-1), code(0), usualValue}, f.value)
}
