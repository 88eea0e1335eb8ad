package dependency

import (
	"fmt"
	"slices"
	"testing"
)

func TestRequestsDifferByMethodAndPathButNotByID(t *testing.T) {
	w := &Watch{routes: map[Route]int{}}
	w.noteRoute([]byte("GET /health HTTP/1.1\r\n"))
	for record := range 4 {
		w.facts.Reached[0]++
		for _, line := range []string{"GET /customers/c%d/card", "POST /charges?key=%d"} {
			w.noteRoute(fmt.Appendf(nil, line+" HTTP/1.1\r\n", record))
		}
	}
	if got := w.Routes(); !slices.Equal(got, []Route{"GET /customers//card", "POST /charges"}) {
		t.Errorf("the routes are %q", got)
	}
}
