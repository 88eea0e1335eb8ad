package child

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/iotest"

	"soak/internal/input/secret"
)

func TestALogHasNoPartOfASecret(t *testing.T) {
	const value = "QQQQ7777QQQQ"
	path := filepath.Join(t.TempDir(), "app.log")
	l, err := CreateLog(path, secret.Find([]string{"--token", value}, nil))
	if err != nil {
		t.Fatal(err)
	}
	// It comes byte by byte: alone, with a colour in it, across the cut, and without a line's end.
	l.Follow(iotest.OneByteReader(strings.NewReader(value + "\nQQQQ\x1b[1m7777QQQQ\n" + strings.Repeat("x", maxLine-5) + value + "\nlast " + value)))
	last := strings.Join(l.Last(4), "\n")
	if err := l.Close(); err != nil {
		t.Fatal(err)
	}
	data, _ := os.ReadFile(path)
	for _, text := range []string{string(data), last} {
		if strings.Contains(text, "Q") || strings.Count(text, secret.Mask) != 4 {
			t.Errorf("got %s", strings.ReplaceAll(text, "x", ""))
		}
	}
}

func TestLastWordsDoNotBeginWithinASecret(t *testing.T) {
	for n := 270; n < 310; n++ {
		var w lastWords
		_, _ = w.Write([]byte("password = QQQQQQQQ alone ZZZZZZZZ " + strings.Repeat("x", n)))
		if got := w.String(); strings.Contains(got, "Q") || strings.Count(got, "Z")%8 != 0 {
			t.Errorf("%d: %.40s", n, got)
		}
	}
}
