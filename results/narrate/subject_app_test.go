package narrate

import (
	"strings"
	"testing"

	"soak/history"
)

func TestAnApplicationIsNotNamedAfterItsWrapper(t *testing.T) {
	for command, want := range map[string]string{
		"env MODE=once /usr/bin/python copy.py worker":    "python copy.py",
		"/usr/bin/env -u HOME A=1 nice -n 5 ./billing -v": "billing",
		"./billing mode=once":                             "billing mode=once",
		"env -i":                                          "env",
	} {
		if got := AppName(&history.App{Command: strings.Fields(command)}); got != want {
			t.Errorf("%s is called %s", command, got)
		}
	}
}
