package tiered

import (
	"strings"
	"testing"
	"time"

	"soak/internal/input/yamlfile"
)

func parse(text string) (*settings, error) {
	s := new(settings)
	return s, yamlfile.Read("test.yaml", "tiered", []byte(text), s.Fields)
}

func TestDefaults(t *testing.T) {
	if s, err := parse("{}"); err != nil || *s != (settings{Readers: 2, Every: 500 * time.Millisecond}) {
		t.Errorf("got %+v, %v", s, err)
	}
}

func TestSettingsThatCannotWorkAreRefused(t *testing.T) {
	for text, want := range map[string]string{"readers: 0": "between 1 and 16", "every: 1ms": "10ms", "reader: 1": "unknown"} {
		if _, err := parse(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", text, err, want)
		}
	}
}
