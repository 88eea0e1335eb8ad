package docker

import (
	"strings"
	"testing"
)

func TestOnlyAProgramThatHandlesSIGQUITGetsIt(t *testing.T) {
	for name, c := range map[string]struct {
		row       string
		dumpsCore bool
	}{
		"Go":     {"4 fffffffd7fc1feff 0000000000000000 0000000000000000", false},
		"Java":   {"4 2000000101005ccf 0000000000000000 0000000000000000", false},
		"tini":   {"4 0000000000000000 fffffffe3bc3fa07 0000000000300000", false},
		"Python": {"4 0000000000000002 0000000000000000 0000000001001000", true},
		"Rust":   {"4 0000000000000440 0000000000000000 0000000000001000", true},
		"no row": {"", true},
	} {
		if got := dumpsCoreOnQuit(strings.Fields(c.row)); got != c.dumpsCore {
			t.Errorf("%s dumps core: %t", name, got)
		}
	}
}
