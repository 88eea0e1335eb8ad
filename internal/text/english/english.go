// Package english words counts, nodes and lists. Drivers, checkers, reports and commands all call
// it, so that one thing has one wording.
//
//	english.Plural(2, "record")                // "2 records"
//	english.Some([]string{"a", "b", "c"}, 2)   // "a, b and 1 more"
//
// It must import nothing of Soak. Package results/words has the wording of events and operations.
package english

import (
	"fmt"
	"strings"

	"github.com/dustin/go-humanize"
)

// Plural is a count with its noun: "1 record", "2000 records".
func Plural[N int | int64](n N, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
}

// Count is Plural with the thousands apart: "1 record", "2,000 records".
func Count[N int | int64](n N, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%s %ss", Number(n), noun)
}

// Number writes a number with its thousands apart: "12,345".
func Number[N int | int64](n N) string { return humanize.Comma(int64(n)) }

// Node is a node's name: "n1".
func Node(id int32) string { return fmt.Sprintf("n%d", id) }

// Nodes joins the names of nodes with a separator: "n1, n3".
func Nodes(ids []int32, separator string) string { return Join(ids, separator, Node) }

// Join words each item, and joins the texts with a separator.
func Join[T any](items []T, separator string, word func(T) string) string {
	texts := make([]string, len(items))
	for i, item := range items {
		texts[i] = word(item)
	}
	return strings.Join(texts, separator)
}

// List prints numbers, names or values with a method String, and joins them with commas: "1, 3".
func List[T any](items []T) string {
	return Join(items, ", ", func(item T) string { return fmt.Sprint(item) })
}

// Some joins the first items with commas, and counts the others: "a, b and 1 more".
func Some(items []string, most int) string {
	if len(items) <= most {
		return strings.Join(items, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(items[:most], ", "), len(items)-most)
}

// Abridge keeps the first items, and replaces the others with one item: "and 3 more".
func Abridge(items []string, most int) []string {
	if len(items) <= most {
		return items
	}
	return append(items[:most:most], fmt.Sprintf("and %d more", len(items)-most))
}

// Ranges writes consecutive numbers as one item: 1, 3, 4, 5 become "1" and "3-5".
func Ranges[N int | int16](ascending []N) []string {
	var items []string
	for rest := ascending; len(rest) > 0; {
		n := 1
		for n < len(rest) && rest[n] == rest[n-1]+1 {
			n++
		}
		item := fmt.Sprint(rest[0])
		if n > 1 {
			item += fmt.Sprint("-", rest[n-1])
		}
		items = append(items, item)
		rest = rest[n:]
	}
	return items
}
