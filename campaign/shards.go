package campaign

import (
	"errors"
	"fmt"
	"path/filepath"

	"soak/campaign/internal/journal"
	"soak/campaign/internal/series"
	"soak/chaos/scenario"
	"soak/internal/input/shard"
)

// shardDetails are those of a simulated campaign's manifest.
type shardDetails struct {
	Header Header `json:"header"`
	From   uint64 `json:"from,string"`
	Seeds  uint64 `json:"seeds,string"`
}

// manifest says what a shard of the campaign was asked to do.
func (o *Options) manifest() series.Shard {
	plan := map[string]string{
		"the build of soak": o.Version + " " + o.Build,
		"the injected bugs": fmt.Sprint(o.Bugs),
		"the scenario":      shard.Sum(o.Scenario),
		shard.Extent:        shard.ExtentOf(o.From, o.Seeds, o.Time),
	}
	return series.Shard{
		Manifest: shard.Manifest{Kind: shard.Simulated, Part: o.Shard, Plan: plan, Journal: JournalFile},
		Dir:      o.Dir,
		Details:  shardDetails{o.Header, o.From, o.Seeds},
	}
}

// MergeShards joins the shards of a simulated campaign in dir, where the whole campaign's command
// can then go on. It returns that campaign's options.
func MergeShards(set *shard.Set, dir string, k Known) (o Options, t *Tally, err error) {
	var asked shardDetails
	if err := set.Shards[0].ReadDetails(&asked); err != nil {
		return o, nil, err
	}
	o = Options{Header: asked.Header, From: asked.From, Seeds: asked.Seeds, Dir: dir, Kinds: Kinds(), Known: k, Whole: k.File != nil}
	if o.Scenario != "" {
		plan, err := scenario.Parse(filepath.Join(set.Shards[0].Dir, shard.File), []byte(o.Scenario))
		if err != nil {
			return o, nil, err
		}
		o.Kinds = plan.FaultKinds()
	}
	m, err := Merge(o)
	if err != nil {
		return o, nil, err
	}
	err = series.Merge(set, dir, m.takeShard)
	return o, m.tally, errors.Join(err, m.Close())
}

func (m *Merger) takeShard(s shard.Stored) error {
	part := m.o
	part.Shard = s.Part
	var unwritten error // Read would blame the shard's journal for it
	err := journal.Read(s.Dir, part.stored(), func(a *Answer) error {
		if unwritten == nil {
			_, unwritten = m.Add(a)
		}
		return nil
	})
	return errors.Join(err, unwritten)
}
