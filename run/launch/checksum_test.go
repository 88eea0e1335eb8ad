package launch

import (
	"os"
	"path/filepath"
	"testing"

	"soak/internal/input/runspec"
	"soak/servers"
	"soak/servers/profiles"
)

func TestABuildIsItsContent(t *testing.T) {
	t.Chdir(t.TempDir())
	here, _ := os.Getwd() // without it, a case fails
	t.Setenv("PATH", os.Getenv("PATH")+":"+here+"/tools")
	write := func(name, text string) {
		t.Helper()
		mode := os.FileMode(0o644)
		if filepath.Ext(name) == ".bin" {
			mode = 0o755
		}
		if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(name, []byte(text), mode); err != nil {
			t.Fatal(err)
		}
	}
	plain := servers.Profile{Command: []string{"./server.bin", "--log", "server.log"}, Needs: []string{"libs"}}
	for _, c := range []struct {
		server  servers.Profile
		changed string
		counts  bool
	}{
		{plain, "server.bin", true},
		{plain, "libs/core.jar", true},
		{plain, "server.log", false},
		{servers.Profile{Command: []string{"sh", "-cp", "libs/*:patches/*"}}, "patches/fix.jar", true},
		{servers.Profile{Command: []string{"env", "X=1", "mine.bin"}}, "tools/mine.bin", true},
		{servers.Profile{Command: []string{"sh", "start"}}, "start", true},
		{servers.Profile{Command: []string{"sh", "-c", "exec ./server.bin --id {{.ID}}"}}, "server.bin", true},
		{servers.Profile{Command: []string{"sh", "-cp", "a.jar:libs/core.jar"}}, "libs/core.jar", true},
		{servers.Profile{Command: []string{"sh"}, Next: &plain}, "server.bin", true},
		{servers.Profile{Command: []string{"sh", "start"}, Next: &plain}, "start", true},
		{servers.Profile{Command: []string{"sh"}, Companions: []servers.Companion{{Profile: plain}}}, "server.bin", true},
	} {
		s := &Setup{Request: Request{Spec: runspec.Spec{Driver: "process", Profile: "kafka"}, File: profiles.BuiltIn("kafka")}, server: &c.server}
		with := func(text string) Digests {
			write(c.changed, text)
			d, err := s.Digests(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			return d
		}
		if first, other := with("one"), with("two"); (first != other) != c.counts || first != with("one") {
			t.Errorf("%q: a change of %s should count: %v", c.server.Command, c.changed, c.counts)
		}
	}
}
