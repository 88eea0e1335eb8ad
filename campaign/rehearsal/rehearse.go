package rehearsal

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"soak/campaign/child"
	"soak/chaos"
	"soak/history"
	"soak/history/kafkabugs"
	"soak/internal/input/runspec"
	"soak/internal/input/yamlfile"
	"soak/internal/kafka/kafkafacts"
	"soak/internal/node/machine"
	"soak/internal/text/hinted"
	"soak/results/known"
	"soak/results/observe"
	"soak/results/upgradereport"
	"soak/results/words"
	"soak/servers/upgrade"
	"soak/workloads/app"
	"soak/workloads/workload"
)

// rehearsalScenario has Kafka's own timeouts where Soak's profile shortens them. The user's
// settings count more. Its own load is light, and is there for the checkers.
const rehearsalScenario = `name: rehearsal
description: your clients, while the nodes are restarted one after the other
nodes: 3
own_layout: true
election_interval: 2s
session_timeout: 9s
intervals: 30
steady: 10
adapt: true
avoid_known_bugs: true
settings:
  broker.heartbeat.interval.ms: "2000"
  replica.lag.time.max.ms: "30000"
  group.initial.rebalance.delay.ms: "3000"
  group.consumer.session.timeout.ms: "45000"
  group.consumer.heartbeat.interval.ms: "5000"
  offsets.topic.num.partitions: "3"
topics: [{name: orders, partitions: 6}]
minimums: {intervals: 25, faults: 3, acked_records: 1000}
workloads:
  produce: {rate: 50, producers: 2, batch: 2, idempotent: true}
  consume: {readers: 1}
`

const (
	carriedState = "  operator: {carry: true, optional: true}\n"
	transactions = "  transactions: {producers: 3, partitions: 6, pause: 500ms, timeout: 20s}\n"
)

// The times of the phases. A restart takes about as long as restartTakes on a small machine.
const (
	beforeTakes, mixedTakes, settleTakes, finalTakes = 30 * time.Second, 50 * time.Second, 15 * time.Second, 30 * time.Second
	restartTakes                                     = 15 * time.Second
)

// script collects the faults of a scenario, each after the one before.
type script struct {
	text strings.Builder
	end  time.Duration
}

// add has a fault wait for rest after the one before, however long that has taken.
func (s *script) add(kind, target string, rest, lasts time.Duration) {
	s.end += rest
	fmt.Fprintf(&s.text, "  - {kind: %s, target: %s, at: %s, rest: %s, for: %s, brief: true}\n", kind, target, s.end, rest, lasts)
	s.end += lasts
}

// roll restarts the first node after rest, and then the others.
func (s *script) roll(kind string, rest, mixed time.Duration) {
	const down = 100 * time.Millisecond
	s.add(kind, "n1", rest, down)
	s.add(kind, "n2", 0, down)
	s.add(kind, "n3", mixed, down)
}

// scenario is the text of the rehearsal's, and about how long it takes.
func (j *Job) scenario() (text string, takes time.Duration) {
	var s script
	text = rehearsalScenario
	if slices.Contains(j.Report.Uses, kafkabugs.Transactions) {
		text += transactions
	}
	text += "  user-clients:\n"
	for line := range strings.Lines(string(yamlfile.Write(func(o *workload.Fields) { j.clients.Fields(o) }))) {
		text += "    " + line
	}
	if !j.Report.IsUpgrade() {
		s.roll(chaos.Stop, beforeTakes, 0)
		return text + "faults:\n" + s.text.String(), s.end + 3*restartTakes + time.Minute
	}
	const down = 100 * time.Millisecond
	s.add(chaos.Upgrade, "n1+n2", beforeTakes, down)
	s.end += mixedTakes * 3 / 2 // the run loop keeps two thirds of the planned distance
	s.add(chaos.Upgrade, "all", 0, down)
	s.add(chaos.Downgrade, "all", settleTakes+j.Stay, down)
	s.add(chaos.Upgrade, "all", settleTakes, down)
	if j.Report.Demands.Metadata != "" {
		s.add(chaos.RaiseFeatures, "all", settleTakes, finalTakes)
	}
	return text + carriedState + "faults:\n" + s.text.String(), s.end + 9*restartTakes + time.Minute
}

// WhyNoRehearsal names a finding that keeps the nodes from starting, and that Soak cannot correct.
// It is "" if there is none.
func (j *Job) WhyNoRehearsal() string {
	for _, f := range j.Report.With(upgrade.Fix) {
		isOfRunsNodes := !strings.HasPrefix(f.Setting, "topics:") && !strings.Contains(f.Setting, "sasl.")
		isLeft := f.ByHand || (f.Set == nil && j.correction.texts == nil)
		if f.Kind == upgrade.KindRefused && isLeft && isOfRunsNodes {
			return f.Setting
		}
	}
	return ""
}

// Check refuses what would end the rehearsal later on, before any cluster starts.
func (j *Job) Check(ctx context.Context) error {
	if j.App.Given() {
		if !j.Report.IsUpgrade() {
			return &hinted.Problem{Msg: "a program runs only through an upgrade", Hint: "soak app --release " + j.From + " --config FILE tests it with other settings"}
		}
		if _, err := app.New(app.Config(j.App)); err != nil {
			return err
		}
	}
	if most := j.mostBytes(); j.Largest >= most {
		return &hinted.Problem{Msg: fmt.Sprintf("--size: the brokers or a producer refuse records of %d bytes", j.Largest), Hint: fmt.Sprintf("stay below %d bytes", most)}
	}
	for _, gap := range j.dropped {
		j.addGap(gap)
	}
	return j.findLibraries(ctx)
}

// mostBytes is the lowest limit on a record's value, with room for its key and its batch.
func (j *Job) mostBytes() int {
	const librdkafkaDefault, around = 1_000_000, 200
	most, _ := strconv.Atoi(j.setting("message.max.bytes")) // the files' types have been checked
	for _, c := range j.clients.Producers {
		own, _ := strconv.Atoi(c.Properties["max.request.size"])
		most = min(most, cmp.Or(own, librdkafkaDefault))
	}
	return most - around
}

// setting is a broker's value in the rehearsal.
func (j *Job) setting(key string) string {
	corrected := j.correction.values()[key]
	return cmp.Or(corrected, j.cluster.Nodes[0].Settings[key], kafkafacts.Of(j.From).Broker[key].Default)
}

// Takes is about how long the rehearsal does.
func (j *Job) Takes() time.Duration {
	_, takes := j.scenario()
	if !j.Report.IsUpgrade() {
		return 2 * takes
	}
	if j.App.Given() {
		takes += appTakes
	}
	return takes
}

const appTakes = 5 * time.Minute

// Rehearse makes the runs, with the corrected settings. An error says that no cluster has started.
func (j *Job) Rehearse(ctx context.Context, runs child.Runner, progress io.Writer) error {
	corrected, err := j.correctedConfig()
	if err != nil {
		return err
	}
	text, takes := j.scenario()
	spec := runspec.Spec{Scenario: "rehearsal", YAML: text, Driver: j.Driver, Release: j.From, Config: corrected}
	j.Report.Rehearsal = &upgradereport.Rehearsal{Limits: j.Limits}
	j.Report.Untested = append(j.Report.Untested, "your data volume, hardware and network (the load was light: "+j.clients.Load()+")")
	seen := new(observation)
	if j.Report.IsUpgrade() {
		spec.To = map[string]string{"release": j.Report.To}
	} else if j.oldFiles.MayBeBroken {
		j.Report.Untested = append(j.Report.Untested, "the old settings, as Kafka does not start with them")
	} else {
		old := spec
		if old.Config, err = j.configOf(j.oldFiles, nil); err != nil {
			return err
		}
		if err := j.take(doUnlessSpoilt(ctx, runs, old, takes, progress), seen, ofOldSettings); err != nil {
			return err
		}
	}
	if err := j.take(doUnlessSpoilt(ctx, runs, spec, takes, progress), seen, ofChange); err != nil {
		return err
	}
	j.describe(seen)
	if !j.App.Given() || ctx.Err() != nil {
		return nil
	}
	spec.Scenario, spec.YAML, spec.App = "", "", j.App
	spec.App.Faults = []string{app.FaultUpgrade}
	if err := j.take(doUnlessSpoilt(ctx, runs, spec, appTakes, progress), nil, ofProgram); err != nil {
		j.Report.Rehearsal.Gaps = append(j.Report.Rehearsal.Gaps, "your program has not run: "+err.Error())
	}
	return nil
}

// doUnlessSpoilt makes a run, and repeats it once if only a busy machine has spoilt it.
func doUnlessSpoilt(ctx context.Context, runs child.Runner, spec runspec.Spec, takes time.Duration, progress io.Writer) child.Result {
	made := runs.Do(ctx, spec, takes, progress)
	if made.Ending != child.Judged || !made.Report.IsSpoiltByMachine() {
		return made
	}
	fmt.Fprintf(progress, "a busy machine has left the run %s without a verdict, so Soak repeats it once\n", made.Folder.Name())
	return runs.Do(ctx, spec, takes, progress)
}

// purpose is what a run is made for.
type purpose int

const (
	ofChange      purpose = iota
	ofOldSettings         // it is only there to compare with
	ofProgram
)

func whyUnfinished(made *child.Result) string {
	if made.Ending == child.Stopped {
		return "the rehearsal was interrupted"
	}
	return fmt.Sprintf("the rehearsal did not come to its end: %v", made.Err)
}

// take adds a run to the report, and its clients' records to seen. The plan judges the settings.
func (j *Job) take(made child.Result, seen *observation, of purpose) error {
	r := j.Report.Rehearsal
	if refusal := made.Refusal; refusal != nil || made.Ending == child.Refused {
		return cmp.Or(refusal, made.Err)
	}
	if made.Ending != child.Judged {
		r.HasHarnessFailed = r.HasHarnessFailed || made.Ending == child.Lost
		if gap := whyUnfinished(&made); !slices.Contains(r.Gaps, gap) {
			r.Gaps = append(r.Gaps, gap)
		}
	}
	if made.Folder == nil || made.Report == nil {
		return nil
	}
	run, err := made.Folder.Run()
	if err != nil {
		return err
	}
	r.Runs = append(r.Runs, upgradereport.Run{Folder: made.Folder.Name(), Driver: run.Driver, Checksum: words.Cut(run.Checksum, 20)})
	report := made.Report.WithoutSettings()
	o := observe.Run(made.Folder.Path(), run, report)
	for _, f := range o.Findings {
		if of != ofOldSettings && !j.accepts(&f, run.Scenario) {
			r.Failures = append(r.Failures, upgradereport.Failure{Name: f.Title(), Sentence: words.Shorten(f.Sentence, 300)})
		}
	}
	for _, gap := range j.Known.OpenGaps(o.Gaps, run.Scenario, time.Now()) {
		if of != ofOldSettings {
			r.Gaps, r.HasHarnessFailed = append(r.Gaps, gap.What), r.HasHarnessFailed || gap.OfHarness
			j.suggest(known.EntryForGap(gap.Name, "", time.Now()))
		}
	}
	if of == ofProgram {
		r.Program = words.Shorten(report.Sentence, 300)
		return nil
	}
	j.noteUnrehearsed(run.Server, of)
	if of == ofChange {
		j.noteUntested(run.Server)
		r.ReadLogErrors(made.Folder.Path(), run)
	}
	seen.starvedPercent = max(seen.starvedPercent, report.StarvedPercent)
	if slowdown := machine.StretchFactor(); report.IsMostlyStarved() && slowdown > 1 {
		r.Slowdown = max(r.Slowdown, slowdown)
	}
	return seen.read(made.Folder.Path(), run, j.phaseNames(of))
}

// noteUnrehearsed has a gap for each changed setting that a run's nodes did not get.
func (j *Job) noteUnrehearsed(server *history.Server, of purpose) {
	for _, d := range server.Differences {
		isOfOtherNode := func(c upgrade.Change) bool { return c.Key == d.Key && c.Nodes != nil && c.Now != d.Tested }
		if of == ofChange && d.Kind == history.SettingDisputed && slices.ContainsFunc(j.Report.Changes, isOfOtherNode) {
			j.addGap(history.Gap{Name: "unrehearsed:" + d.Key, What: "the rehearsal's nodes all have " + d.Key + " as on " + d.Detail})
		}
	}
	for _, why := range slices.Sorted(maps.Keys(server.NotTaken)) {
		for _, key := range server.NotTaken[why] {
			if j.changes(key) {
				j.addGap(history.Gap{Name: "unrehearsed:" + key, What: "the rehearsal's nodes do not take " + key + " (" + why + ")"})
			}
		}
	}
}

// noteUntested lists what the nodes lacked of the user's files, and of the corrections. With some
// forms of files, the less safe value wins over its correction.
func (j *Job) noteUntested(server *history.Server) {
	corrections := j.correction.values()
	for _, key := range slices.Sorted(maps.Keys(corrections)) {
		if had, isTaken := server.Settings[key]; isTaken && had != corrections[key] {
			j.Report.Untested = append(j.Report.Untested, "the correction of "+key+", as the nodes had "+had)
		}
	}
	for _, d := range server.Differences {
		if d.Kind == history.SettingsLeftOut {
			j.Report.Untested = append(j.Report.Untested, d.Key)
		}
	}
}
