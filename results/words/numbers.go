package words

import (
	"fmt"
	"math"
	"strings"
	"time"
	"unicode/utf8"

	"soak/internal/text/english"
)

// NodeOr is a node by its name, or another word where it is not known.
func NodeOr(node int32, or string) string {
	if node == 0 {
		return or
	}
	return english.Node(node)
}

// Nodes are nodes by their names: "n1, n3".
func Nodes(nodes []int32) string { return english.Nodes(nodes, ", ") }

// Plural is a count with its noun: "1 run", "2 runs".
func Plural(n int64, what string) string { return english.Count(n, what) }

// Count is a number with its thousands apart.
func Count(n int64) string { return english.Number(n) }

// Duration is a length of time as people say it: "12 ms", "3.2 s", "2 min 5 s", "8.5 h".
func Duration(d time.Duration) string {
	switch seconds := d.Round(time.Second); {
	case d == 0:
		return "0 s"
	case d < 0:
		return "−" + Duration(-max(d, -math.MaxInt64))
	case d < 10*time.Microsecond:
		return fmt.Sprintf("%d ns", d)
	case d < time.Millisecond:
		return fmt.Sprintf("%d µs", d.Microseconds())
	case d < 10*time.Millisecond:
		return fmt.Sprintf("%.1f ms", float64(d)/1e6)
	case d < time.Second:
		return fmt.Sprintf("%d ms", d.Milliseconds())
	case d < 10*time.Second:
		return strings.TrimSuffix(fmt.Sprintf("%.2f", d.Seconds()), "0") + " s"
	case d < 100*time.Second:
		return fmt.Sprintf("%.1f s", d.Seconds())
	case d >= 100*time.Minute:
		return strings.TrimSuffix(fmt.Sprintf("%.1f", d.Hours()), ".0") + " h"
	case seconds%time.Minute == 0:
		return fmt.Sprintf("%d min", seconds/time.Minute)
	default:
		return fmt.Sprintf("%d min %d s", seconds/time.Minute, seconds%time.Minute/time.Second)
	}
}

// Length is Duration for the nanoseconds that records hold.
func Length(ns int64) string { return Duration(time.Duration(ns)) }

// Cut shortens a text to at most n characters.
func Cut(text string, n int) string {
	if utf8.RuneCountInString(text) <= n {
		return text
	}
	return string([]rune(text)[:max(0, n-3)]) + "..."
}

// Shorten is Cut at a space, so that no number or name is left half.
func Shorten(text string, n int) string {
	if utf8.RuneCountInString(text) <= n {
		return text
	}
	head := string([]rune(text)[:max(0, n-3)])
	if space := strings.LastIndexByte(head, ' '); space > 0 {
		head = head[:space+1]
	}
	return head + "..."
}
