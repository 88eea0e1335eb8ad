// Package accept turns the failures of a hunt into entries of known_failures, for `soak accept`.
//
//	h, err := accept.Open(dir)
//	added, err := h.Accept(accept.Options{File: "known.yaml", Owner: "ana", Expires: day}, now)
//
// It only adds to the user's file. It must not change, renew or remove an entry.
package accept

import (
	"cmp"
	"encoding/json"
	"path/filepath"
	"slices"
	"strings"

	"soak/campaign/hunt"
	"soak/checkers"
	"soak/history/kafkabugs"
	"soak/internal/clientharm"
	"soak/internal/hinted"
	"soak/internal/knownfile"
	"soak/internal/runfiles"
	"soak/results"
	"soak/results/gate"
	"soak/results/huntreport"
	"soak/results/measure"
)

// Hunt is the last hunt of a folder.
type Hunt struct {
	dir    string
	result huntreport.Result
	// outcomes are those of all runs on the hunt's build. A merged hunt has none.
	outcomes []hunt.Outcome
}

// Open reads a hunt's folder.
func Open(dir string) (*Hunt, error) {
	h := &Hunt{dir: dir}
	text, err := runfiles.Read(filepath.Join(dir, huntreport.File))
	if err == nil {
		err = json.Unmarshal([]byte(kafkabugs.WithCurrentIDs(string(text))), &h.result)
	}
	if err != nil {
		return nil, &hinted.Problem{Msg: "reading the hunt in " + dir, Err: err, Hint: "name the folder of a hunt, such as results/hunt-kafka"}
	}
	h.outcomes, _ = hunt.Outcomes(dir, h.result.Shard, h.result.Build) // they only refine the limits
	return h, nil
}

// failsHunt is also true for what a comparison with a baseline cannot decide.
func failsHunt(f *huntreport.Finding) bool {
	return f.Fails() || f.Section() == huntreport.SectionUncompared
}

// rowFindings is the findings of one row, without those that may follow from it.
type rowFindings []huntreport.Finding

// defectsOf lists the rows that fail a hunt, also those that stand under another. A row keeps the
// names that only an earlier build has shown, or they would make the next hunt inconclusive.
func defectsOf(rows []huntreport.Failure) (all []rowFindings) {
	for _, row := range rows {
		first := row.Finding
		first.Rank = cmp.Or(first.Rank, row.Rank) // JSON has only the rank of the row
		findings := slices.DeleteFunc(append(rowFindings{first}, row.Also...), func(f huntreport.Finding) bool {
			return !failsHunt(&f) && f.Section() != huntreport.SectionUnsure
		})
		if failsHunt(&first) {
			all = append(all, findings)
		}
		all = append(all, defectsOf(row.MayFollow)...)
	}
	return all
}

func (d rowFindings) hasName(name string) bool {
	name = kafkabugs.WithCurrentIDs(name)
	return slices.ContainsFunc(d, func(f huntreport.Finding) bool { return f.ID == name || f.Title() == name })
}

// chosen are the defects with these names; all, if there are no names.
func (h *Hunt) chosen(names []string) ([]rowFindings, error) {
	all := defectsOf(h.result.Failures)
	if len(names) == 0 {
		return all, nil
	}
	for _, name := range names {
		if !slices.ContainsFunc(all, func(d rowFindings) bool { return d.hasName(name) }) {
			return nil, &hinted.Problem{
				Msg:  "the hunt in " + h.dir + " has no unaccepted failure " + name,
				Hint: "copy a name from " + filepath.Join(h.dir, results.ReportFile),
			}
		}
	}
	return slices.DeleteFunc(all, func(d rowFindings) bool { return !slices.ContainsFunc(names, d.hasName) }), nil
}

// entriesOf returns the entries for each name of a defect. All get the defect's place in the
// server's code, so that none accepts an exception at another place that spoils the same response.
func (h *Hunt) entriesOf(d rowFindings) (entries []knownfile.Entry) {
	place := ""
	for _, f := range d {
		place = cmp.Or(place, f.Facts.Place)
	}
	for _, f := range d {
		entry := knownfile.Entry{Rank: f.Rank, Facts: f.Facts, Why: d[0].Headline()}
		entry.Facts.Place = place
		if check, isOfProbe := strings.CutPrefix(f.ID, "probe:"); isOfProbe {
			entries = append(entries, h.entriesOfCheck(check, entry)...)
			continue
		}
		entry.Failure, entry.MaxLost = f.ID, h.lossLimit(&f)
		if f.Checker == checkers.Sequences { // other marks are older names, which many failures share
			entry.Aliases = slices.DeleteFunc(slices.Clone(f.Marks), func(mark string) bool { return mark == f.ID })
		}
		entries = append(entries, entry)
	}
	return entries
}

// entriesOfCheck returns an entry for each wrong result of a check. Without a journal, the versions
// are unknown, and one entry accepts the harm in any version.
func (h *Hunt) entriesOfCheck(check string, entry knownfile.Entry) (entries []knownfile.Entry) {
	entry.Probe = check
	for _, outcome := range h.outcomes {
		for _, wrong := range outcome.Wrong {
			if wrong.Name == check {
				entry.Versions, entry.Harm = wrong.Versions, string(wrong.Harm)
				entries = append(entries, entry)
			}
		}
	}
	if entries == nil {
		entry.Harm = string(clientharm.OfRank(entry.Rank))
		entries = append(entries, entry)
	}
	return entries
}

// lossLimit covers each run of the hunt's build that is kept for a finding.
func (h *Hunt) lossLimit(f *huntreport.Finding) int64 {
	limit := h.lossLimitOfRun(f)
	for _, outcome := range h.outcomes {
		for _, seen := range outcome.Findings {
			if seen.Key() == f.Key() && seen.Folder != f.Folder {
				limit = max(limit, h.lossLimitOfRun(&seen))
			}
		}
	}
	return limit
}

// lossLimitOfRun is 0 if the finding's run cannot be read.
func (h *Hunt) lossLimitOfRun(f *huntreport.Finding) int64 {
	if f.Folder == "" {
		return 0
	}
	folder, err := results.Open("", filepath.Join(h.dir, filepath.Base(f.Folder)))
	if err != nil {
		return 0
	}
	report, _ := folder.Report()
	if report == nil {
		return 0
	}
	for _, failure := range report.Failures() {
		if failure.ID == f.ID && failure.Losses > 0 {
			return knownfile.LossLimit(failure.Losses, failure.Lost, ackedRecords(folder, report))
		}
	}
	return 0
}

// ackedRecords is 0 if the number is unknown.
func ackedRecords(folder *results.Folder, report *checkers.Report) int64 {
	run, err := folder.Run()
	if err != nil {
		return 0
	}
	measures, err := measure.Of(folder.Path(), run, report)
	if err != nil {
		return 0
	}
	return int64(measures.Value(measure.AckedRecords).Value)
}

// hasEntry reports whether a file already names an entry's failure, with limits that are no lower.
func hasEntry(plan *gate.Plan, entry *knownfile.Entry) bool {
	if entry.Probe != "" {
		wrong := gate.ProbeResult{Name: entry.Probe, Versions: entry.Versions, Harm: clientharm.Harm(entry.Harm)}
		return slices.ContainsFunc(plan.KnownOfProbe, func(k gate.Known) bool { return k.Accepts(wrong) })
	}
	return slices.ContainsFunc(plan.Known, func(k gate.Known) bool {
		isNarrowed := k.Scenario != "" || k.MaxViolations > 0
		if entry.KnownBug != "" {
			isNamed := k.KnownBug == entry.KnownBug || k.KnownBug == knownfile.AllBugs
			return isNamed && !isNarrowed && k.MaxLost == nil
		}
		allowsLosses := k.MaxLost == nil || *k.MaxLost >= entry.MaxLost
		return k.Failure == entry.Failure && !isNarrowed && allowsLosses
	})
}
