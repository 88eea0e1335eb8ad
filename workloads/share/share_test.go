package share

import (
	"strings"
	"testing"
	"time"

	"soak/internal/input/yamlfile"
)

func parse(text string) (*settings, error) {
	s := new(settings)
	return s, yamlfile.Read("test.yaml", "share", []byte(text), s.Fields)
}

func TestDefaults(t *testing.T) {
	want := settings{Members: 3, Partitions: 3, Every: 300 * time.Millisecond, Reset: resetEarliest, AddEvery: 15 * time.Second}
	if s, err := parse("{}"); err != nil || *s != want || !s.On() {
		t.Errorf("got %+v, %v", s, err)
	}
	if s, err := parse("members: 0"); err != nil || s.On() {
		t.Errorf("without members: %+v, %v", s, err)
	}
}

func TestSettingsThatCannotWorkAreRefused(t *testing.T) {
	for text, want := range map[string]string{
		"reset: newest":               `unknown reset "newest"`,
		"{idle: true, partitions: 1}": "there is no other",
		"members: 17":                 "between 0 and 16",
		"partitions: 0":               "between 1 and 32",
		"every: 1ms":                  "50ms",
	} {
		if _, err := parse(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", text, err, want)
		}
	}
}
