package kafkarelease

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"soak/internal/text/hinted"
)

func TestJavaMustRunAndBeNewEnough(t *testing.T) {
	for _, c := range []struct{ script, release, version, problem string }{
		{`echo 'openjdk version "17.0.9" 2023-10-17' >&2`, "4.4.0", "17.0.9", ""},
		{`echo 'openjdk version "25-ea"'`, "4.4.0", "25-ea", ""},
		{`echo 'openjdk version "11.0.2"'`, "4.0.0", "", "is Java 11.0.2, which is too old for Kafka 4.0.0"},
		{`echo 'java version "1.8.0_392"'`, "3.9.2", "1.8.0_392", ""},
		{`echo 'java version "1.7.0_80"'`, "3.9.2", "", "too old"},
		{`echo a wrapper`, "4.4.0", "", ""},
		{`echo Unable to locate a Java Runtime.; exit 1`, "4.4.0", "", "does not work: Unable to locate a Java Runtime."},
		{`exit 3`, "4.4.0", "", "does not work: exit status 3"},
		{"", "4.4.0", "", "was not found"},
	} {
		java := filepath.Join(t.TempDir(), "java")
		if c.script != "" {
			must(t, os.WriteFile(java, []byte("#!/bin/sh\n"+c.script), 0o755))
		}
		version, err := TryJava(t.Context(), java, c.release)
		if version != c.version || (err != nil) != (c.problem != "") {
			t.Errorf("%s: %q, %v", c.script, version, err)
		} else if err != nil && (!strings.Contains(err.Error(), c.problem) || !strings.Contains(hinted.Hint(err), "install Java")) {
			t.Errorf("%s: %v", c.script, err)
		}
	}
}
