package hunt

import (
	"cmp"
	"errors"
	"os"
	"path/filepath"

	"soak/campaign/internal/journal"
	"soak/internal/hinted"
	"soak/internal/runspec"
	"soak/internal/series"
	"soak/internal/shard"
	"soak/results/huntreport"
)

// shardDetails are those of a hunt's manifest.
type shardDetails struct {
	Folder string             `json:"folder"` // the name of the hunt's
	Result *huntreport.Result `json:"result"`
}

// manifest has the shard's result. Each shard keeps its own journal, which no merge reads.
func (p *Plan) manifest(r *huntreport.Result) series.Shard {
	plan := map[string]string{
		"the build of soak":                     runspec.OwnBuild(),
		"the server, its build or its settings": p.server.build,
	}
	if p.baseline != nil {
		plan["the baseline"] = p.baseline.identity
	}
	return series.Shard{
		Manifest: shard.Manifest{Kind: shard.Hunt, Part: p.Shard, Plan: plan, Journal: journal.File},
		Dir:      p.Dir,
		Details:  shardDetails{filepath.Base(p.Dir), r},
	}
}

// Merge joins the shards of a hunt in a folder below parent, with the runs that they kept. program
// begins each printed command.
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
	byNumber := map[int]int{} // a shard that is there twice counts once, but with all its findings
	var shards []*huntreport.Result
	err = series.Merge(set, dir, func(s shard.Stored) error {
		own := shardDetails{Result: &huntreport.Result{}}
		if err := s.ReadDetails(&own); err != nil || own.Result == nil {
			return shard.Damaged(filepath.Join(s.Dir, shard.File), cmp.Or(err, errors.New("it has no result")))
		}
		if byNumber[s.Part.Number]++; byNumber[s.Part.Number] > 1 {
			own.Result.Parts = nil
		}
		shards = append(shards, own.Result)
		return bringRuns(own.Result, s.Dir, dir, program)
	})
	if err != nil {
		return nil, "", err
	}
	merged = huntreport.Merge(shards, set.Lacking())
	return merged, dir, merged.Write(dir)
}

// bringRuns puts the folders that a shard's result names into the merged one.
func bringRuns(r *huntreport.Result, from, to string, program []string) (err error) {
	bring := func(f *huntreport.Finding) {
		if f.Folder != "" && err == nil {
			f.Folder = filepath.Base(f.Folder)
			f.Reproduce = reproduceIn(to, program, f)
			_, err = shard.Bring(from, f.Folder, to)
		}
	}
	eachFinding(r.Failures, bring)
	for _, part := range r.Parts {
		bring(&huntreport.Finding{Folder: part.Example})
	}
	return err
}

func eachFinding(failures []huntreport.Failure, visit func(*huntreport.Finding)) {
	for i := range failures {
		failure := &failures[i]
		visit(&failure.Finding)
		for k := range failure.Also {
			visit(&failure.Also[k])
		}
		eachFinding(failure.MayFollow, visit)
	}
}
