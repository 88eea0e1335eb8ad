package launch

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"soak/chaos"
	"soak/chaos/scenario"
	"soak/drivers/docker"
	"soak/internal/node/usage"
	"soak/run"
)

// PlaceRounds is Place for a run in rounds of a length. If all is set, the rounds draw from every
// workload and fault that the server can take. Otherwise they keep to those of the scenario.
func (s *Setup) PlaceRounds(ctx context.Context, length time.Duration, all bool) (n scenario.Night, err error) {
	if s.Driver == run.Simulated {
		return n, problem("--round is for real clusters: a simulated night is over in minutes", "leave it out, or use --driver process")
	}
	if s.Scenario, n.Rounds, err = s.Scenario.InRounds(length, s.Shape); err != nil {
		return n, err
	}
	if all {
		if s.Scenario, err = s.Scenario.WithAllWorkloads(); err != nil {
			return n, err
		}
	}
	if all && s.Profile != "" { // Place takes out what the server cannot have
		s.Scenario = s.Scenario.WithAllFaults(func(kind string) bool { return !chaos.KindOf(kind).Simulated() })
	}
	if err := s.Place(ctx); err != nil {
		return n, err
	}
	if all && s.Profile == "" {
		can := Tried(ctx, s.Driver, chaos.KindNames(), s.Logf)
		s.Scenario = s.Scenario.WithAllFaults(func(kind string) bool { return can.Has(kind) && chaos.ReferenceLacks(kind) == "" })
	}
	if len(s.Scenario.Mix.Kinds) == 0 {
		return n, problem("this server can have none of the faults of "+s.Scenario.Name, "soak faults shows what each kind needs")
	}
	n.From, n.Varied, n.Alone = s.Scenario, all, s.server != nil && !s.server.SideBySide
	return n, nil
}

// roomOfNight is what a night needs of a disk beside the nodes' records: the folders and logs of
// the rounds that it keeps, or the nodes' metadata.
const roomOfNight = 512 << 20

// CheckRoom refuses a night that would fill the disk of its results, or that of its nodes. o
// describes one round, whose topics may still be there when the next is under way.
func CheckRoom(ctx context.Context, o run.Options, out string) error {
	data := os.TempDir()
	if o.Driver == "docker" {
		data = docker.DataRoot(ctx)
	}
	return checkRoom(usage.Room, out, data, 2*diskOf(o))
}

func checkRoom(room func(dir string) (int64, error), out, data string, records int64) error {
	for _, disk := range []struct {
		dir  string
		need int64
	}{{out, roomOfNight}, {data, roomOfNight + records}} {
		free, err := room(disk.dir)
		for dir := disk.dir; err != nil && disk.dir == out && dir != filepath.Dir(dir); { // it may not be there yet
			dir = filepath.Dir(dir)
			free, err = room(dir)
		}
		if err == nil && free < disk.need {
			return problem(fmt.Sprintf("the night needs %d MiB in %s, and %d MiB are free", disk.need>>20, disk.dir, free>>20), "free some space, or shorten --round")
		}
	}
	return nil
}
