package groups

import (
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"soak/internal/input/yamlfile"
)

func TestSettingsAreReadAndWrittenAlike(t *testing.T) {
	for text, want := range map[string]settings{
		"{}":                                   {Members: 3, ChangeEvery: 5 * time.Second, Session: 3 * time.Second},
		"{flavours: static, change_every: 0s}": {Flavours: []flavour{flavourStatic}, Members: 3, Session: 3 * time.Second},
		"{flavours: [kip-848, kafka-go], topics: 1, members: 2, change_every: 1m, session: 10s}": {
			Flavours: []flavour{flavourKIP848, flavourKafkaGo}, Topics: 1, Members: 2, ChangeEvery: time.Minute, Session: 10 * time.Second,
		},
	} {
		src := []byte(text)
		for range 2 {
			var got settings
			if err := yamlfile.Read("s.yaml", "groups", src, got.Fields); err != nil {
				t.Fatalf("%s: %v", src, err)
			}
			if diff := cmp.Diff(want, got); diff != "" || !got.On() {
				t.Errorf("%s: on %v\n%s", src, got.On(), diff)
			}
			src = yamlfile.Write(got.Fields)
		}
	}
}

func TestBadSettingsAreRefused(t *testing.T) {
	for text, want := range map[string]string{
		"{flavours: [java]}":         `unknown flavour "java"`,
		"{flavours: []}":             "the list is empty",
		"{flavours: [eager, eager]}": "eager is listed twice",
		"{members: 1}":               "members",
		"{session: 2m}":              "session",
		"{change_every: -1s}":        "change_every",
	} {
		err := yamlfile.Read("s.yaml", "groups", []byte(text), new(settings).Fields)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", text, err, want)
		}
	}
}
