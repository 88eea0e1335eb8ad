package meter

import (
	"strings"
	"testing"
)

func TestWrongArgumentsAreRefused(t *testing.T) {
	for _, args := range [][]string{nil, {"0"}, {"65536"}, {"port"}, {"1", "2"}} {
		var out strings.Builder
		if code := Main(args, strings.NewReader(""), &out, &out); code != 2 || !strings.Contains(out.String(), "want one port") {
			t.Errorf("%q: exit code %d, %q", args, code, out.String())
		}
	}
}
