package launch

import (
	"maps"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"soak/chaos"
	"soak/chaos/scenario"
	"soak/internal/input/runspec"
	"soak/internal/testkit/longtest"
	"soak/run"
	"soak/servers/profiles"
)

const usualMappings = 65530

// nightOnKafka is the scenario nightly, so long, placed on processes.
func nightOnKafka(t *testing.T, length time.Duration) *Setup {
	t.Helper()
	home := t.TempDir()
	if err := os.Mkdir(filepath.Join(home, "libs"), 0o700); err != nil {
		t.Fatal(err)
	}
	r := Request{Spec: runspec.Spec{Profile: "kafka", Driver: "process", Set: map[string]string{"home": home}}}
	s, err := r.Load(func(d scenario.Defaults) (*scenario.Scenario, error) {
		night, err := scenario.LoadBy("nightly", d)
		if err != nil {
			return nil, err
		}
		return night.Resolve(scenario.Flags{Duration: length})
	})
	if err == nil {
		err = s.Place(t.Context())
	}
	if err != nil {
		t.Fatal(err)
	}
	s.Scenario.Mix = scenario.Mix{} // a night's faults take long to draw
	return s
}

// fitted is a run under a limit of open files, and what its seed drew before that.
func fitted(s *Setup, seed uint64, files int64) (o run.Options, drawn map[string]string) {
	o = run.Options{Driver: s.Driver, Plan: s.Scenario.DrawnFor(seed, s.server.Settings.Thresholds)}
	drawn = maps.Clone(o.Plan.ProfileThresholds)
	s.fitThresholds(&o, nodeLimits{files, usualMappings})
	o.Server = new(profiles.WithThresholds(*s.server, o.Plan.ProfileThresholds))
	return o, drawn
}

func TestEverySeedOfANightFitsTheLimitOfFiles(t *testing.T) {
	longtest.Medium(t)
	// A count of its own, from what Kafka 4.4.0 was seen to hold. Segments must still roll.
	const atRest, rolling, bytesPerSecond, topicsPerHour = 450, 20, 150_000, 100
	for _, c := range []struct {
		length      time.Duration
		limit, most int64
	}{{8 * time.Minute, 1024, 950}, {time.Hour, 1024, 800}, {8 * time.Hour, 20_000, 6000}, {8 * time.Hour, 1 << 20, 6000}} {
		s := nightOnKafka(t, c.length)
		for seed := range uint64(20) {
			o, _ := fitted(s, seed, c.limit)
			given := profiles.Given(*o.Server, o.Server.Session)
			files := atRest + int64(topicsPerHour*c.length.Hours())
			age, _ := strconv.ParseInt(given["log.roll.ms"], 10, 64)
			files += rolling * (c.length.Milliseconds() / age)
			if size, err := strconv.ParseInt(given["log.segment.bytes"], 10, 32); err == nil {
				files += bytesPerSecond * int64(c.length.Seconds()) / size
			}
			warnings := shortages(o, nodeLimits{c.limit, usualMappings}, "/data", 1<<40)
			if files > c.most || warnings != nil || c.length/2 < time.Duration(age)*time.Millisecond {
				t.Errorf("%s with %d files, seed %d: %d files, %q, with %q", c.length, c.limit, seed, files, warnings, o.Notes)
			}
		}
	}
}

func TestShortRunsKeepWhatTheirSeedsDraw(t *testing.T) {
	for length, limit := range map[time.Duration]int64{time.Minute: 1024, 8 * time.Minute: 20_000} {
		s := nightOnKafka(t, length)
		for seed := range uint64(12) {
			if o, drawn := fitted(s, seed, limit); !maps.Equal(o.Plan.ProfileThresholds, drawn) || o.Notes != nil {
				t.Errorf("%s with %d files, seed %d: %q", length, limit, seed, o.Notes)
			}
		}
	}
}

func TestWhatIsSetIsNotScaledButWarnedOf(t *testing.T) {
	for _, stored := range []bool{false, true} { // a stored schedule draws nothing
		s := nightOnKafka(t, 8*time.Hour)
		s.Scenario.ProfileThresholds, s.Scenario.Draw.Thresholds = map[string]string{"log.roll.ms": "4000"}, !stored
		o, drawn := fitted(s, 1, 20_000)
		if got := o.Plan.ProfileThresholds; got["log.roll.ms"] != "4000" || stored && !maps.Equal(got, drawn) {
			t.Errorf("stored %v: the run has %v", stored, got)
		}
		warnings := strings.Join(shortages(o, nodeLimits{20_000, usualMappings}, "/data", 1<<30), "\n")
		for _, want := range []string{"may have 20000: raise ulimit -n", "may have 65530: raise vm.max_map_count", "/data has 1024 MiB free"} {
			if !strings.Contains(warnings, want) {
				t.Errorf("no %q in\n%s", want, warnings)
			}
		}
	}
}

func TestARunIsDescribedWithItsScaledSettings(t *testing.T) {
	o := nightOnKafka(t, 8*time.Hour).Options(1)
	if f := run.Describe(o).Footprint; f == nil || f.Segments < 500 || f.Segments > filesOfLongRun {
		t.Errorf("the footprint is %+v, with %q", f, o.Notes)
	}
}

func TestOnlyAShortRunMovesReplicasInSmallFetches(t *testing.T) {
	for length, want := range map[time.Duration]bool{5 * time.Minute: true, time.Hour: false} {
		s, small := nightOnKafka(t, length), false
		s.Scenario.Faults = []scenario.Fault{{Kind: chaos.Reassign, Target: "n1"}}
		for seed := range uint64(20) {
			o, _ := fitted(s, seed, 20_000)
			s.fitFetches(&o)
			small = small || o.Plan.ProfileThresholds["replica.fetch.max.bytes"] == "8192"
		}
		if small != want {
			t.Errorf("in %s, some seed has small fetches: %v", length, small)
		}
	}
}
