package hunt

import (
	"cmp"
	"errors"
	"os"
	"path/filepath"
	"time"

	"soak/campaign/internal/journal"
	"soak/campaign/internal/series"
	"soak/history/failure"
	"soak/internal/input/runspec"
	"soak/internal/input/shard"
	"soak/internal/text/hinted"
	"soak/results/huntreport"
	"soak/results/track"
)

// shardDetails are those of a hunt's manifest.
type shardDetails struct {
	Folder     string             `json:"folder"` // the name of the hunt's
	Result     *huntreport.Result `json:"result"`
	ProbeFlags []string           `json:"probe_flags,omitempty"`
}

func (p *Plan) manifest(r *huntreport.Result) series.Shard {
	plan := map[string]string{
		"the build of soak":                     runspec.OwnBuild(),
		"the server, its build or its settings": p.series.Build,
	}
	if p.baseline != nil {
		plan["the baseline"] = p.baseline.identity
	}
	return series.Shard{
		Manifest: shard.Manifest{Kind: shard.Hunt, Part: p.Shard, Plan: plan, Journal: journal.File},
		Dir:      p.Dir,
		Details:  shardDetails{filepath.Base(p.Dir), r, p.ProbeFlags},
	}
}

// Merge joins the shards of a hunt in a folder below parent, with the runs that they kept. It
// judges the observations of all their journals as one hunt would. program begins each printed
// command.
func Merge(set *shard.Set, parent string, program []string) (merged *huntreport.Result, dir string, err error) {
	var first shardDetails
	if err := set.Shards[0].ReadDetails(&first); err != nil {
		return nil, "", err
	}
	dir = filepath.Join(parent, filepath.Base(first.Folder))
	if err := shard.CheckTarget(dir); err != nil {
		return nil, "", err
	}
	if _, err := os.Lstat(filepath.Join(dir, journal.File)); err == nil {
		return nil, "", &hinted.Problem{Msg: dir + " is the folder of another hunt", Hint: "name another with --out DIR"}
	}
	m := &shardMerge{whole: newPlan(Options{Dir: dir, Program: program, ProbeFlags: first.ProbeFlags}, time.Now), joined: map[huntOfShard]bool{}}
	if err := series.Merge(set, dir, m.take); err != nil {
		return nil, "", err
	}
	merged = m.whole.merged(m.results, set.Lacking())
	return merged, dir, merged.Write(dir)
}

// merged is the result of a plan that has joined the memories of these shards. lacking says which
// shards are missing.
func (p *Plan) merged(shards []*huntreport.Result, lacking string) *huntreport.Result {
	whole := huntreport.Sum(shards, lacking)
	p.shardFindings = []huntreport.Finding{} // not nil, which tells whoAccepts that this is a merge
	for _, r := range shards {
		p.shardFindings = append(p.shardFindings, r.Findings()...)
	}
	if whole.Baseline != "" {
		listed := baselineBugs{has: listedBugs(p.shardFindings, evidenceOfList), cameLater: listedBugs(p.shardFindings, evidenceOfLaterBug)}
		p.baseline = &baselineInfo{listed: listed}
	}
	whole.Conclude(p.findings())
	return whole
}

// shardMerge collects the shards of a hunt.
type shardMerge struct {
	whole   *Plan // only its memory and its baseline are used
	results []*huntreport.Result
	// joined keeps a shard that is there twice from counting its runs twice.
	joined map[huntOfShard]bool
}

type huntOfShard struct {
	shard int
	began int64
}

// take replays one shard's journal, joins its memory to the others, and brings its runs.
func (m *shardMerge) take(s shard.Stored) error {
	var details shardDetails
	if err := s.ReadDetails(&details); err != nil || details.Result == nil {
		return shard.Damaged(filepath.Join(s.Dir, shard.File), cmp.Or(err, errors.New("it has no result")))
	}
	details.Result.Convert()
	own := newPlan(Options{Dir: s.Dir, Shard: s.Part}, time.Now)
	if err := journal.Read(s.Dir, own.journalHeader(), own.replay); err != nil {
		return err
	}
	if own.series.Began.Before(details.Result.Started) {
		return shard.Damaged(filepath.Join(s.Dir, journal.File), errors.New("it lacks the shard's last hunt"))
	}
	m.joinOnce(s.Part.Number, &own.memory)
	m.results = append(m.results, details.Result)
	return bringRuns(details.Result, s.Dir, m.whole.Dir)
}

// joinOnce adds the memory of the shard with this number to the whole, and notes its hunts as
// joined. It leaves out those that another copy of the same shard has brought already.
func (m *shardMerge) joinOnce(number int, own *memory) {
	hunt := func(began time.Time) huntOfShard { return huntOfShard{number, began.UnixNano()} }
	m.whole.join(own, func(began time.Time) bool { return m.joined[hunt(began)] })
	allRuns := own.book.Entries(func(*track.Entry) bool { return true })
	for _, run := range allRuns {
		m.joined[hunt(run.Began)] = true
	}
}

// acceptedByShards says who answers for a finding; "" unless each shard that has it has accepted
// it. Only the shards have read the file of known failures.
func acceptedByShards(listed []huntreport.Finding, found *failure.Finding) (owner string) {
	for _, f := range listed {
		isIt := f.Name == found.Name && f.Rank == found.Rank && failure.Shows(&f.Finding, found)
		if !isIt || f.Presence == track.Gone || f.Presence == track.Elsewhere {
			continue
		}
		if f.Accepted == "" {
			return ""
		}
		owner = f.Accepted
	}
	return owner
}

// listedBugs recovers the known bugs that the shards have compared by the list of Kafka's bugs,
// with this evidence. A merge does not know the baseline's release.
func listedBugs(listed []huntreport.Finding, evidence string) (ids []string) {
	for _, f := range listed {
		if f.Evidence == evidence {
			ids = append(ids, f.KnownBug)
		}
	}
	return ids
}

// bringRuns puts the folders that a shard's result names into the merged one.
func bringRuns(r *huntreport.Result, from, to string) error {
	var names []string
	for _, f := range r.Findings() {
		names = append(names, f.Folder)
	}
	for _, part := range r.Parts {
		names = append(names, part.Example)
	}
	for _, name := range names {
		if name == "" {
			continue
		}
		if _, err := shard.Bring(from, filepath.Base(name), to); err != nil {
			return err
		}
	}
	return nil
}
