package reproduce

import (
	"strings"
	"testing"

	"soak/history"
	"soak/internal/input/night"
	"soak/internal/input/runspec"
	"soak/internal/version"
)

func TestACleanNightOfAnotherBuildOfSoakIsUndecided(t *testing.T) {
	v, kafka := version.Get(), &history.Server{Profile: "kafka"}
	for name, x := range map[string]struct {
		run  history.Run
		want Outcome
	}{
		"this program":    {history.Run{Version: v.Version, Commit: v.Commit, Checksum: runspec.OwnChecksum()}, Clean},
		"another server":  {history.Run{Version: v.Version, Commit: v.Commit, Checksum: "1", Server: kafka}, Clean},
		"another program": {history.Run{Version: v.Version, Commit: v.Commit, Checksum: "1"}, Undecided},
		"another commit":  {history.Run{Version: v.Version, Commit: "1", Server: kafka}, Undecided},
		"another version": {history.Run{Version: "0.9.0", Commit: v.Commit, Server: kafka}, Undecided},
	} {
		c := &Case{run: &x.run, night: &night.Plan{}}
		s := search{wanted: 1, key: whole, known: rate{5, 5}, redrawn: c.redraws(whole, Options{})}
		s.Tries = []Try{{Outcome: Clean}}
		s.conclude(false)
		if s.Outcome != x.want || strings.Contains(s.Proves, "another build of Soak") != (x.want == Undecided) {
			t.Errorf("%s: %+v", name, s.Result)
		}
	}
}
