package yamlfile

import (
	"fmt"
	"strings"
	"testing"
)

func TestSmallFilesThatWouldTakeMuchMemoryAreRefused(t *testing.T) {
	times := strings.Repeat
	multiplying := "a0: &a0 x\n"
	for i := range 12 {
		multiplying += fmt.Sprintf("a%d: &a%[1]d [%sx]\n", i+1, times(fmt.Sprintf("*a%d, ", i), 9))
	}
	var wide strings.Builder
	for i := range mostFields + 1 {
		fmt.Fprintf(&wide, "k%d: 1\n", i)
	}
	for _, c := range [][2]string{
		{times("[", 200) + times("]", 200), "levels deep"},
		{times("[", 20_000), "depth"},
		{times("- ", 200) + "x", "levels deep"},
		{times("1,", mostSigns+1), "commas"},
		{wide.String(), "fields"},
		{times("---\na\n", mostFields+1), "documents"},
		{multiplying, "aliases"},
		{"a: &a " + times("x", 1<<20) + "\nb: [" + times("*a, ", 17) + "]", "aliases"},
		{"a:\n" + times("- b: {c: [1]}\n  d:\n    e: 1\n", 200), "<nil>"},
	} {
		if _, err := Documents("f", []byte(c[0])); !strings.Contains(fmt.Sprint(err), c[1]) {
			t.Errorf("%.30q: %.200v, want %s", c[0], err, c[1])
		}
	}
}
