package english

import (
	"strings"
	"testing"
)

func TestWording(t *testing.T) {
	abc := []string{"a", "b", "c"}
	for _, c := range [][2]string{
		{Plural(1, "run"), "1 run"},
		{Plural(2000, "run"), "2000 runs"},
		{Count(1, "run"), "1 run"},
		{Count(2000, "run"), "2,000 runs"},
		{Number(-1_002_003), "-1,002,003"},
		{Nodes([]int32{1, 3}, "+"), "n1+n3"},
		{List([]int32{1, 3}), "1, 3"},
		{Join(abc, " or ", strings.ToUpper), "A or B or C"},
		{strings.Join(Ranges([]int{1, 3, 4, 5, 7, 8}), " "), "1 3-5 7-8"},
		{Some(abc, 3), "a, b, c"},
		{Some(abc, 2), "a, b and 1 more"},
		{strings.Join(Abridge(abc, 1), "; "), "a; and 2 more"},
		{strings.Join(Abridge(abc, 3), "; "), "a; b; c"}, // the line before has not changed abc
	} {
		if c[0] != c[1] {
			t.Errorf("got %q, want %q", c[0], c[1])
		}
	}
}
