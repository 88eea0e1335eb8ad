package launch

import (
	"context"
	"fmt"
	"maps"
	"math"
	"os"
	"strconv"
	"time"

	"soak/chaos"
	"soak/chaos/scenario"
	"soak/drivers/docker"
	"soak/internal/node/usage"
	"soak/run"
	"soak/run/internal/footprint"
	"soak/servers/profiles"
)

const (
	// From longRun on, a node gets at most filesOfLongRun files on any machine: it opens each of
	// them again at every start.
	longRun        = 10 * time.Minute
	filesOfLongRun = 6000
	// mappingsOfFile: Kafka maps two indexes of a segment, and maps each again when it trims it.
	mappingsOfFile = 4
)

// nodeLimits are those of a node's process. One that is not known has no bound.
type nodeLimits struct{ files, mappings int64 }

// limitsOf a driver's nodes. Go and Java raise their limit of files to the hard one. A container
// mostly inherits the daemon's, and shares its kernel.
func limitsOf(driver string) nodeLimits {
	l := nodeLimits{usage.FileLimit(), usage.Number("/proc/sys/vm/max_map_count")}
	if driver == "docker" {
		_, l.files = usage.FileLimits(int(usage.Number("/var/run/docker.pid")))
	}
	for _, n := range []*int64{&l.files, &l.mappings} {
		if *n <= 0 {
			*n = math.MaxInt32
		}
	}
	return l
}

// fitThresholds changes what the seed has just drawn, so that the run leaves a quarter of each
// limit free. A short run that fits at all keeps its values, and so does a stored schedule.
func (s *Setup) fitThresholds(o *run.Options, l nodeLimits) {
	if !s.Scenario.Draw.Thresholds {
		return
	}
	limit := min(l.files, l.mappings/mappingsOfFile)
	most := limit / 4 * 3
	if o.Plan.Expected() >= longRun {
		most = min(most, filesOfLongRun)
	} else if footprint.Files(o.Plan, new(profiles.WithThresholds(*s.server, o.Plan.ProfileThresholds))) <= limit {
		return
	}
	free := func(key string) bool { return s.mayDraw(key) && s.Scenario.ProfileThresholds[key] == "" }
	drawn := o.Plan.ProfileThresholds
	o.Plan.ProfileThresholds = footprint.Fit(o.Plan, *s.server, free, most)
	changed := maps.Clone(o.Plan.ProfileThresholds)
	maps.DeleteFunc(changed, func(key, value string) bool { return drawn[key] == value })
	if len(changed) > 0 {
		o.Notes = append(o.Notes, "scaled to the run's length and the machine's limits: "+scenario.SettingWords(changed))
	}
}

// fitFetches leaves out the drawn sizes of Kafka's replica fetches with which a move would copy a
// partition for more than a minute. In a night, such moves would never end.
func (s *Setup) fitFetches(o *run.Options) {
	const fetchesOfAMinute = 600
	if !o.Plan.FaultsNeed(chaos.ReplicaMoves) {
		return
	}
	partition := footprint.Of(o.Plan, s.server).Bytes / int64(max(1, o.Plan.Partitions()))
	for _, key := range []string{"replica.fetch.max.bytes", "replica.fetch.response.max.bytes"} {
		size, err := strconv.ParseInt(o.Plan.ProfileThresholds[key], 10, 32)
		if err == nil && s.Scenario.ProfileThresholds[key] == "" && size*fetchesOfAMinute < partition {
			delete(o.Plan.ProfileThresholds, key)
		}
	}
}

// Shortages warn of each limit of this machine that a run may reach before its end.
func Shortages(ctx context.Context, o run.Options) []string {
	const small = 256 << 20 // for so few bytes, the daemon is not asked
	dir, free := os.TempDir(), int64(math.MaxInt64)
	switch {
	case o.Driver == run.Simulated:
		return nil
	case o.Driver == "docker" && diskOf(o) < small:
		dir = ""
	case o.Driver == "docker":
		dir = docker.DataRoot(ctx)
	}
	if room, err := usage.Room(dir); err == nil {
		free = room
	}
	return shortages(o, limitsOf(o.Driver), dir, free)
}

// diskOf is what the records of all nodes take.
func diskOf(o run.Options) int64 {
	copies := 1
	for _, t := range o.Plan.Topics {
		copies = max(copies, int(t.Replication))
	}
	return footprint.Of(o.Plan, o.Server).Bytes * int64(copies)
}

func shortages(o run.Options, l nodeLimits, dir string, free int64) (warnings []string) {
	files := footprint.Files(o.Plan, o.Server)
	if files > l.files {
		warnings = append(warnings, fmt.Sprintf("a node may need %d open files by the end, and may have %d: raise ulimit -n for Soak or the Docker daemon, or shorten the run", files, l.files))
	}
	if need := files * mappingsOfFile; need > l.mappings && o.Server != nil {
		warnings = append(warnings, fmt.Sprintf("a node may need %d memory mappings by the end, and may have %d: raise vm.max_map_count, or shorten the run", need, l.mappings))
	}
	if need := diskOf(o); need > free {
		warnings = append(warnings, fmt.Sprintf("the nodes may write %d MiB, and %s has %d MiB free: free some space, or shorten the run", need>>20, dir, free>>20))
	}
	return warnings
}
