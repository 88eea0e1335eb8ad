package clusters

import (
	"cmp"
	"encoding/json"
	"errors"
	"maps"
	"slices"

	"soak/campaign"
	"soak/campaign/internal/journal"
	"soak/campaign/internal/series"
	"soak/internal/input/shard"
)

// shardDetails are those of the manifest of a campaign on a profile.
type shardDetails struct {
	Header      journal.Header `json:"header"` // of the whole
	Software    string         `json:"software"`
	From        uint64         `json:"from,string"`
	Seeds       uint64         `json:"seeds,string"`
	CrashPoints *CrashPoints   `json:"crash_points,omitempty"`
}

// manifest says what a shard of the campaign was asked to do.
func (c *Campaign) manifest(s schedule) series.Shard {
	h, asked := c.header, c.request.CrashPoints
	limit := s.Time
	if asked != nil { // a sweep ends with its last point
		limit = 0
	}
	plan := map[string]string{
		"the build of soak":         h.Version + " " + h.Build,
		"the profile":               h.Profile + " " + h.ProfileSum,
		"the driver":                h.Driver,
		"the build of the server":   h.ReleaseSum,
		"the settings (--config)":   h.SettingsSum,
		"the scenario":              shard.Sum(h.Scenario),
		"the flags that shape runs": shard.Sum(c.portable.Hidden().ByFlag(), c.portable.SecretsSum(), h.Flags["duration"], asked),
		shard.Extent:                shard.ExtentOf(s.From, s.Seeds, limit),
	}
	return series.Shard{
		Manifest: shard.Manifest{Kind: shard.Real, Part: s.Shard, Plan: plan, Journal: journal.File},
		Dir:      s.dir,
		Details:  shardDetails{h, c.Software(), s.From, s.Seeds, asked},
	}
}

// Merged is the shards of a campaign together.
type Merged struct {
	*Tally
	Software string
	Seeds    uint64 // that were asked for; 0: as many as there was time for
}

// MergeShards joins the shards of a campaign on a profile in dir, with the runs that they kept.
func MergeShards(set *shard.Set, dir string, k campaign.Known) (*Merged, error) {
	m := &merging{dir: dir, known: k}
	if err := set.Shards[0].ReadDetails(&m.shardDetails); err != nil {
		return nil, err
	}
	if err := series.Merge(set, dir, m.take); err != nil {
		return nil, err
	}
	m.order()
	return &Merged{m.tally(), m.Software, m.Seeds}, m.store()
}

// merging collects what the shards' journals hold.
type merging struct {
	shardDetails
	dir      string
	known    campaign.Known
	survey   *survey
	surveyor shard.Stored // that made it
	runs     []entry      // each has a result, and in a sweep its batch
	sweeps   []*sweep
}

func (m *merging) take(s shard.Stored) error {
	var own shardDetails // its header has the paths of its machine
	if err := s.ReadDetails(&own); err != nil {
		return err
	}
	own.Header.Shard = s.Part.String()
	var entries []entry
	if err := journal.Read(s.Dir, own.Header, func(e *entry) error {
		entries = append(entries, *e)
		return nil
	}); err != nil {
		return err
	}
	batches := map[uint64]*batch{}
	for _, e := range entries {
		var err error
		switch {
		case e.Survey != nil:
			err = m.takeSurvey(s, *e.Survey)
		case e.Batch != nil:
			batches[e.Batch.Seed] = e.Batch
		case e.Result != nil:
			m.runs = append(m.runs, entry{Batch: batches[e.Result.Seed], Result: e.Result})
			err = m.bring(s, e.Result.Folder)
		}
		if err != nil {
			return err
		}
	}
	if m.CrashPoints != nil {
		m.sweeps = append(m.sweeps, replayed(newSweep(*m.CrashPoints, s.Part, m.known), entries))
	}
	return nil
}

func (m *merging) bring(s shard.Stored, folder string) (err error) {
	if folder != "" {
		_, err = shard.Bring(s.Dir, folder, m.dir)
	}
	return err
}

// takeSurvey keeps the calls that any shard has seen. Some are rare.
func (m *merging) takeSurvey(s shard.Stored, found survey) error {
	if m.survey == nil {
		m.survey, m.surveyor = &survey{Release: found.Release, Offers: found.Offers, Extremes: found.Extremes}, s
		m.survey.SyncedLogs = found.SyncedLogs
	}
	if found.Release != m.survey.Release || found.Offers != m.survey.Offers {
		return shard.Differ(m.surveyor, s, "the release of the server, or in what it offers")
	}
	if !found.catalogue().HasValuesOf(m.survey.catalogue()) {
		return shard.Differ(m.surveyor, s, "the settings that the server describes")
	}
	m.survey.Violated = cmp.Or(m.survey.Violated, found.Violated)
	m.survey.Scenario = cmp.Or(m.survey.Scenario, found.Scenario)
	m.survey.Findings = append(m.survey.Findings, found.seen().Findings...)
	m.survey.Untested = union(m.survey.Untested, found.Untested)
	m.survey.Unreached = m.survey.Unreached || found.Unreached
	for _, call := range found.Calls {
		if !slices.Contains(m.survey.Calls, call) {
			m.survey.Calls = append(m.survey.Calls, call)
		}
	}
	return m.bring(s, found.Violated)
}

// replayed feeds the entries of a journal into s, and returns s. It skips a run in which Soak
// itself failed, if a later entry has another run of that seed.
func replayed(s *sweep, entries []entry) *sweep {
	for i, e := range entries {
		isBroken := e.Result != nil && e.Result.Outcome == Broken
		hasSameSeed := func(later entry) bool { return later.Result != nil && later.Result.Seed == e.Result.Seed }
		if isBroken && slices.ContainsFunc(entries[i+1:], hasSameSeed) {
			continue
		}
		s.take(e)
	}
	return s
}

// key is the same for two copies of a run.
func (r *Result) key() string {
	text, _ := json.Marshal(r) // it was read from JSON
	return string(text)
}

// order sorts the runs by seed, and counts each once. A failure of the harness no longer counts if
// its seed has had another run.
func (m *merging) order() {
	seen, repaired := map[string]bool{}, map[uint64]bool{}
	for _, e := range m.runs {
		repaired[e.Result.Seed] = repaired[e.Result.Seed] || e.Result.Outcome != Broken
	}
	m.runs = slices.DeleteFunc(m.runs, func(e entry) bool {
		key := e.Result.key()
		again := seen[key]
		seen[key] = true
		return again || e.Result.Outcome == Broken && repaired[e.Result.Seed]
	})
	slices.SortStableFunc(m.runs, func(a, b entry) int { return cmp.Compare(a.Result.Seed, b.Result.Seed) })
}

func (m *merging) tally() *Tally {
	t := newTally(m.known)
	if m.survey != nil {
		t.addSurvey(m.survey)
	}
	for _, e := range m.runs {
		t.addInRange(e.Result, series.SeedRange{From: m.From, Count: m.Seeds})
	}
	if m.CrashPoints != nil {
		t.Swept = sweptTogether(m.sweeps)
	}
	return t
}

// store adds to the merged folder's journal what it lacks.
func (m *merging) store() error {
	has, surveyed := map[string]bool{}, false
	j, err := openJournal(m.dir, m.Header, func(e entry) {
		if surveyed = surveyed || e.Survey != nil; e.Result != nil {
			has[e.Result.key()] = true
		}
	})
	if err != nil {
		return err
	}
	var lines []*entry
	if m.survey != nil && !surveyed {
		lines = append(lines, &entry{Survey: m.survey})
	}
	for _, e := range m.runs {
		if has[e.Result.key()] {
			continue
		}
		if e.Batch != nil {
			lines = append(lines, &entry{Batch: e.Batch})
		}
		lines = append(lines, &entry{Result: e.Result})
	}
	return errors.Join(j.Add(lines...), j.Close())
}

// sweptTogether has the points that any shard has seen, each as far as its own shard has got.
func sweptTogether(sweeps []*sweep) *Swept {
	sum, best, surveyed := newSwept(), map[trial]standing{}, map[int]bool{}
	for _, s := range sweeps {
		surveyed[s.part.Number] = surveyed[s.part.Number] || len(s.parts) > 0
		sum.Untested, sum.Unreached = union(sum.Untested, s.untested), sum.Unreached || s.unreached
		for _, t := range s.trials {
			if now := s.standing(t); now.stage >= best[t].stage {
				best[t] = standing{now.stage, now.hit || best[t].hit}
			}
		}
		for _, p := range s.failed {
			if !slices.ContainsFunc(sum.Failed, func(q FailedPoint) bool { return p.Point == q.Point && p.Name == q.Name }) {
				sum.Failed = append(sum.Failed, p)
			}
		}
	}
	for _, s := range sweeps {
		for _, t := range s.others {
			if _, owned := best[t]; owned {
				continue
			}
			best[t] = standing{stage: stillToRun}
			if owner := int(t.position()%uint64(s.part.Of)) + 1; surveyed[owner] { // it has not seen the call
				best[t] = standing{stage: missed}
			}
		}
	}
	for _, t := range slices.SortedFunc(maps.Keys(best), func(a, b trial) int { return cmp.Compare(a.words(), b.words()) }) {
		sum.add(t, best[t])
	}
	return sum
}
