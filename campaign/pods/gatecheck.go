package pods

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"soak/campaign/internal/jobs"
	"soak/chaos/scenario"
	"soak/internal/input/runspec"
	"soak/internal/text/hinted"
	"soak/run/launch"
)

// Empty reports whether no run is left for the pods.
func (g *Gate) Empty() bool { return len(g.units()) == 0 }

func (g *Gate) checkUnits() (units []int) {
	for i, e := range g.spec.Entries {
		if e.Server != nil {
			units = append(units, g.spec.Checks+i)
		}
	}
	return units
}

// Check has one pod look at the server of each entry that has one, before any run is made. It
// returns why pods cannot run some entries, by their indexes. The gate no longer takes those.
func (g *Gate) Check(ctx context.Context, s *jobs.Session) (map[int]error, error) {
	byImage := map[string][]int{}
	for _, unit := range g.checkUnits() {
		byImage[g.host(unit).Image] = append(byImage[g.host(unit).Image], unit)
	}
	for _, image := range slices.Sorted(maps.Keys(byImage)) {
		err := s.Do(ctx, byImage[image], g)
		if err == nil {
			continue
		}
		if !Refused(err) {
			return nil, err
		}
		s.Withdraw(ctx, byImage[image])
		for _, unit := range byImage[image] {
			g.refused[unit-g.spec.Checks] = err
		}
	}
	return g.refused, nil
}

// checked takes what came of a check. If the gate has ended before, its runs are not made either.
func (g *Gate) checked(entry int, rec runRecord, end jobs.End) {
	if why := cmp.Or(end.Missing, rec.Sentence); why != "" {
		g.refused[entry] = jobs.Refuse(why, rec.Hint)
	}
	g.checksums[entry] = rec.Checksum
}

// doCheck is a pod's part of Check.
func doCheck(ctx context.Context, p *jobs.Pod, t tools, e *entrySpec) (jobs.Outcome, error) {
	_, checksum, err := e.place(ctx, p, t)
	rec := runRecord{Checksum: checksum}
	switch {
	case ctx.Err() != nil:
		return jobs.Stopped, nil
	case err != nil:
		rec.Sentence, rec.Hint = err.Error(), hinted.Hint(err)
	}
	return report(p, rec, false, nil)
}

// checksumOf is tools.checksum.
func checksumOf(ctx context.Context, run runspec.Spec) (string, error) {
	setup, err := launch.Request{Spec: run}.Load(func(scenario.Defaults) (*scenario.Scenario, error) {
		return scenario.Parse(run.Scenario, []byte(run.YAML))
	})
	if err == nil {
		err = setup.Place(ctx)
	}
	if err != nil {
		return "", err
	}
	return setup.Checksum(ctx), nil
}
