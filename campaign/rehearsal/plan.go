package rehearsal

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"soak/checkers"
	"soak/history"
	"soak/history/failure"
	"soak/internal/input/runspec"
	"soak/internal/kafka/kafkafacts"
	"soak/internal/kafka/kafkarelease"
	"soak/internal/text/hinted"
	"soak/results/known"
	"soak/results/observe"
	"soak/results/upgradereport"
	"soak/run/launch"
	"soak/servers/inspect"
	"soak/servers/upgrade"
	"soak/workloads/connect/properties"
	"soak/workloads/userclients"
)

// Request is what the user asks. Errors call its fields by the flags of `soak upgrade`.
type Request struct {
	From        string
	To          []string // none: Soak chooses
	Config, Was string
	Live        *Live // instead of Config

	Producers, Consumers []string // files of properties
	Smallest, Largest    int      // bytes of a record's value
	App                  runspec.App

	Driver string
	Stay   time.Duration
	Limits []upgradereport.Limit
	Known  *known.File
	Logf   func(format string, args ...any)
}

// Job is a request with its plan.
type Job struct {
	Request
	Report *upgradereport.Report

	cluster *upgrade.Cluster
	clients userclients.Settings
	tempDir string // has the files of settings that Soak has made
}

// Close removes the job's temporary files.
func (j *Job) Close() { _ = os.RemoveAll(j.tempDir) } // only this user can read one that stays

// Plan judges all that needs no cluster.
func Plan(ctx context.Context, r Request) (_ *Job, err error) {
	j := &Job{Request: r, Report: &upgradereport.Report{Config: r.Config, Was: r.Was}}
	if j.tempDir, err = os.MkdirTemp("", "soak-upgrade-"); err != nil {
		return nil, err
	}
	if err := j.plan(ctx); err != nil {
		j.Close()
		return nil, err
	}
	return j, nil
}

func (j *Job) plan(ctx context.Context) error {
	if err := errors.Join(j.takeLive(), j.checkReleases()); err != nil {
		return err
	}
	files, err := launch.InspectFiles(j.Config, "")
	if err != nil {
		return err
	}
	j.cluster = launch.ClusterOf(files.Written)
	if j.Live != nil {
		j.cluster.Topics, j.cluster.MetadataLevel = j.Live.Topics, j.Live.MetadataLevel
	}
	if err := j.readClients(); err != nil {
		return err
	}
	j.chooseRelease()
	j.warnOfWeakAcks()
	findings, err := j.findingsOf(j.Config)
	if err != nil {
		return err
	}
	if j.Was != "" {
		if findings, err = j.withoutOld(findings); err != nil {
			return err
		}
	}
	j.Report.Findings = j.withoutAccepted(upgrade.Sorted(append(findings, j.askKafka(ctx)...)))
	for _, gap := range inspect.GapsOfFiles(files.Rules) {
		j.addGap(gap)
	}
	return cmp.Or(ctx.Err(), j.makePatch(files))
}

func (j *Job) checkReleases() error {
	if j.From == "" {
		return &hinted.Problem{Msg: "soak upgrade needs the release that the cluster has now", Hint: "add --from 3.9.1, with all three numbers"}
	}
	for _, release := range append([]string{j.From}, j.To...) {
		if _, err := kafkafacts.Find(release); err != nil {
			return err
		}
		if kafkarelease.Compare(release, j.From) < 0 {
			return &hinted.Problem{Msg: "--to " + release + " is older than --from " + j.From, Hint: "--from " + release + " --to " + j.From + " also rehearses the way back"}
		}
	}
	isStill := !slices.ContainsFunc(j.candidates(), func(release string) bool { return release != j.From })
	if isStill && j.Was == "" {
		return &hinted.Problem{Msg: "there is no newer release than " + j.From + " to go to", Hint: "--was FILE judges a change of settings"}
	}
	return nil
}

func (j *Job) candidates() []string {
	later := slices.DeleteFunc(slices.Clone(j.To), func(release string) bool { return release == j.From })
	switch {
	case len(later) > 0:
		return slices.Compact(slices.Sorted(slices.Values(later)))
	case j.Was != "", len(j.To) > 0:
		return []string{j.From}
	}
	return upgrade.Candidates(j.From)
}

func (j *Job) chooseRelease() {
	r := j.Report
	r.From, r.Uses = j.From, j.cluster.Features(j.From)
	r.Choices = upgrade.Choose(j.From, j.candidates(), r.Uses)
	r.To = r.Choices[0].Release
	if !r.IsUpgrade() {
		r.Choices = nil
		return
	}
	r.Demands = j.cluster.DemandsOf(r.From, r.To)
	for _, b := range r.Choices[0].Blockers() {
		gained := failure.Finding{Name: failure.Name{ID: "gained-bug:" + b.ID, KnownBug: b.ID}, Rank: b.Harm}
		if !j.accepts(&gained, "") {
			r.Blockers = append(r.Blockers, b)
		}
	}
}

// findingsOf judges files of settings by the rules of `soak inspect`, and by the new release.
func (j *Job) findingsOf(config string) ([]upgrade.Finding, error) {
	files, err := launch.InspectFiles(config, j.Report.To)
	if err != nil {
		return nil, err
	}
	cluster := *j.cluster
	cluster.Nodes = launch.ClusterOf(files.Written).Nodes
	findings := cluster.Findings(j.From, j.Report.To)
	for _, u := range files.Unsafe {
		// The inspection does not know the old release, so the plan's own findings of these kinds count.
		if u.Kind != upgrade.KindRemoved && u.Kind != upgrade.KindRefused {
			findings = append(findings, upgrade.OfUnsafe(u))
		}
	}
	return findings, nil
}

// withoutOld notes what the change is. If the release stays, what was wrong before does not count
// against the change.
func (j *Job) withoutOld(findings []upgrade.Finding) ([]upgrade.Finding, error) {
	files, err := launch.InspectFiles(j.Was, "")
	if err != nil {
		return nil, err
	}
	if j.Was == j.Config {
		return nil, &hinted.Problem{Msg: "--was names the same file as --config", Hint: "give the file as it was before the change"}
	}
	j.Report.Changes = j.cluster.ChangesSince(launch.ClusterOf(files.Written))
	j.Report.Untested = append(j.Report.Untested, "changes of secrets")
	old, err := j.findingsOf(j.Was)
	for i, f := range findings {
		wasThere := slices.ContainsFunc(old, func(o upgrade.Finding) bool { return o.Setting == f.Setting && o.Harm == f.Harm })
		if wasThere && !j.Report.IsUpgrade() && !j.changes(f.Key()) {
			findings[i] = upgrade.Finding{Action: upgrade.Know, UnsafeSetting: f.UnsafeSetting}
			findings[i].Harm += ", as before"
		}
	}
	return findings, err
}

func (j *Job) changes(key string) bool {
	return slices.ContainsFunc(j.Report.Changes, func(c upgrade.Change) bool { return c.Key == key })
}

// askKafka has both releases validate the files, side by side. The old one must start with them for
// the way back. Where that cannot be done, the plan has a gap.
func (j *Job) askKafka(ctx context.Context) (findings []upgrade.Finding) {
	if j.cluster.UsesZooKeeper() && !kafkarelease.Before(j.Report.To, 4, 0) {
		return nil
	}
	var files []map[string]string
	for _, n := range j.cluster.Nodes {
		files = append(files, n.ForValidation())
	}
	releases := slices.Compact([]string{j.Report.To, j.From})
	refusals, errs := make([][]kafkafacts.Refusal, len(releases)), make([]error, len(releases))
	var asking sync.WaitGroup
	for i, release := range releases {
		asking.Go(func() { refusals[i], errs[i] = kafkafacts.Refusals(ctx, release, files, properties.Line, j.Logf) })
	}
	asking.Wait()
	for i, release := range releases {
		if errs[i] != nil {
			what := fmt.Sprintf("Kafka %s has not validated the settings, which needs a JDK and Maven: %v", release, errs[i])
			j.addGap(history.Gap{Name: "unjudged:validation", What: what})
		}
		for _, refusal := range refusals[i] {
			findings = append(findings, j.cluster.OfRefusal(refusal, release))
		}
	}
	return findings
}

func (j *Job) addGap(gap history.Gap) {
	if !j.noteAccepted(j.Known.AcceptGap(gap.Name, "", time.Now())) && !slices.Contains(j.Report.Gaps, gap.What) {
		j.Report.Gaps = append(j.Report.Gaps, gap.What)
	}
}

func (j *Job) accepts(f *failure.Finding, scenario string) bool {
	return j.noteAccepted(j.Known.Accept(f, scenario, time.Now()).By)
}

// noteAccepted lists an entry of the known file, and reports whether there is one.
func (j *Job) noteAccepted(entry string) bool {
	if entry != "" && !slices.Contains(j.Report.Accepted, entry) {
		j.Report.Accepted = append(j.Report.Accepted, entry)
	}
	return entry != ""
}

func (j *Job) withoutAccepted(findings []upgrade.Finding) []upgrade.Finding {
	return slices.DeleteFunc(findings, func(f upgrade.Finding) bool {
		ofSetting := observe.Run("", nil, checkers.OfSettings([]history.UnsafeSetting{f.UnsafeSetting})).Findings[0]
		return f.Action == upgrade.Fix && j.accepts(&ofSetting, "")
	})
}

// makePatch corrects the user's files of properties. Any other form gets the patch of such a file,
// which shows what to change.
func (j *Job) makePatch(files *launch.FileReport) error {
	var paths []string
	merged := map[string]string{}
	for _, n := range files.Written {
		paths = append(paths, n.Files...)
		maps.Copy(merged, n.Settings)
	}
	r, command := j.Report, "patch -p0"
	// patch refuses a name outside its working folder.
	areLocal := !slices.ContainsFunc(paths, func(path string) bool { return !filepath.IsLocal(path) })
	if !areLocal {
		command += " -d /"
	}
	for _, path := range slices.Compact(slices.Sorted(slices.Values(paths))) {
		text, err := os.ReadFile(path)
		if err == nil && !areLocal {
			path, err = filepath.Abs(path)
		}
		if err != nil {
			return err
		}
		r.Patch += upgrade.Diff(strings.TrimPrefix(path, "/"), string(text), r.Findings)
	}
	switch {
	case r.Patch == "":
		r.Patch = upgrade.Diff("settings", propertiesText(merged), r.Findings)
	case strings.Contains(r.Patch, "\r"):
		r.PatchCommand = command + " --binary"
	default:
		r.PatchCommand = command
	}
	return nil
}

func propertiesText(settings map[string]string) string {
	var text strings.Builder
	for _, key := range slices.Sorted(maps.Keys(settings)) {
		text.WriteString(properties.Line(key, settings[key]))
	}
	return text.String()
}
