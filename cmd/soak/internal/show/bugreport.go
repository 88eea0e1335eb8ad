package show

import (
	"cmp"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"soak/chaos"
	"soak/chaos/scenario"
	"soak/checkers"
	"soak/history"
	"soak/history/kafkabugs"
	"soak/internal/input/secret"
	"soak/internal/text/english"
	"soak/internal/text/shell"
	"soak/results/narrate"
	"soak/results/report"
	"soak/results/words"
)

// Setup is what a ticket's steps are made from. Any field may be missing.
type Setup struct {
	Scenario *scenario.Scenario
	// Shrunk shows the same failure with fewer faults and less load. The steps are then its own.
	Shrunk       *scenario.Scenario
	FailingTopic []history.PartitionChange
}

// BugReport is the explanation of a failure in Markdown, for a maintainer who does not know Soak.
// The report has only that failure.
func BugReport(run *history.Run, r *checkers.Report, f *checkers.Failure, x *report.Explanation, setup Setup) string {
	b := bugReport{run: new(*run)}
	if run.Server != nil { // the user's folders are private
		b.run.Server = new(*run.Server)
		b.run.Server.Profile = filepath.Base(run.Server.Profile)
	}
	if finding := f.Worst.Facts.Sequence; finding != nil {
		b.finding(f, finding, x.GoTest)
		return b.String()
	}
	b.heading(1, cmp.Or(f.Facts().Title, narrate.Headline(r)))
	b.knownBug(f)
	b.paragraph("Found by Soak, which puts load on a Kafka-protocol cluster, injects faults, and checks what the clients saw. " +
		"n1 is node 1, and times count from the start of the run.")
	b.versions()
	b.settings()
	b.heading(2, "Steps to reproduce")
	b.cluster(setup)
	b.load(cmp.Or(setup.Shrunk, setup.Scenario), x.Clients)
	if setup.Shrunk != nil {
		b.shrunkFaults(setup.Shrunk)
	} else {
		b.faults(x.Faults, f)
	}
	b.commands(f)
	b.heading(2, "Expected result")
	b.list(x.Expected...)
	b.heading(2, "Actual result")
	b.list(append(slices.Clone(x.Observed), item("in all", narrate.Damage(f.Lost, f.Violations)))...)
	if len(x.Steps) > 0 {
		b.heading(3, stepsTitle(x.Steps))
		b.moments(x.Steps)
	}
	if slices.ContainsFunc(x.Steps, func(m report.Moment) bool { return strings.Contains(m.Text, ", sequences ") }) {
		b.paragraph(`Soak numbers records in their values, as "producer 1.1 sequence 20". Those are not Kafka's producer ids and sequences. ` +
			`A "drain" is the final read of one replica.`)
	}
	if len(x.Log) > 0 {
		b.heading(3, "Log lines")
		b.moments(x.Log)
	}
	if len(x.Inferred) > 0 {
		b.heading(2, "What Soak infers")
		b.list(x.Inferred...)
	}
	return b.String()
}

type bugReport struct {
	markdown
	run *history.Run
}

func item(label, text string) narrate.Line { return narrate.Line{Label: label, Text: text} }

// finding is the whole report of a failure that the search has found.
func (b *bugReport) finding(failure *checkers.Failure, f *history.SearchFinding, test string) {
	b.heading(1, words.Shorten(f.Sentence, asideLength))
	b.knownBug(failure)
	b.list(item("consequence", f.Consequence))
	how := "sends generated requests to a Kafka-protocol cluster, and compares the responses with a second server's."
	steps := "Send these requests. Fields have franz-go's names, and the others keep their usual values."
	if b.run.Search != nil && b.run.Search.Extremes != nil {
		how = "tries extreme settings on a Kafka-protocol cluster, under a load that follows them."
		steps = "Give the server these settings. A broker has its own from the start, and the others are set under load."
	}
	b.paragraph("Found by Soak, which " + how)
	b.versions()
	b.settings()
	b.heading(2, "Steps to reproduce")
	repeated := "the search"
	if len(f.Steps) > 0 {
		b.paragraph(steps)
		b.code(narrate.SentSteps(f)...)
		repeated = "these steps"
	}
	b.paragraph("The reporter packs the run, and anybody repeats " + repeated + " from that file:")
	b.code(shell.Command("soak", "export", fmt.Sprintf("%.8s", b.run.ID), "--to", "run.tar.zst"), shell.Command("soak", "reproduce", "run.tar.zst", "--failure", failure.ID))
	if f.Wanted != "" {
		b.heading(2, "Expected result")
		if s := b.run.Search; s != nil {
			b.list(item("second server", filepath.Base(s.Against)))
		}
		b.code(f.Wanted)
	}
	b.heading(2, "Actual result")
	b.list(item(f.Harm, f.Sentence))
	if f.Got != "" {
		b.code(f.Got)
	}
	for _, symptom := range f.Also {
		b.list(item("also", symptom))
	}
	if test != "" {
		b.heading(2, "A test that fails")
		b.paragraph("Save this as finding_test.go in an empty folder. It needs only franz-go, and not Soak. " +
			"HOST:PORT is the address of a server on which it may create topics and groups.")
		b.code("go mod init finding && go mod tidy", "KAFKA_BOOTSTRAP=HOST:PORT go test")
		b.code(strings.Split(strings.ReplaceAll(strings.TrimSpace(test), "\t", "    "), "\n")...)
	}
}

// knownBug comes first, as a second ticket would only cost a maintainer time.
func (b *bugReport) knownBug(f *checkers.Failure) {
	bug, isKnown := kafkabugs.Find(f.KnownBug())
	switch {
	case !isKnown:
	case strings.HasPrefix(bug.ID, "KAFKA-"):
		b.paragraph("This is probably " + bug.ID + ", so add it there as a comment: " + bug.What + ".")
	default:
		b.paragraph("Soak knows this bug as " + bug.ID + ": " + bug.What + ".")
	}
}

func (b *bugReport) versions() {
	run, m := b.run, b.run.Machine
	soak, machine := run.Version, ""
	if run.Commit != "" && run.Commit != "unknown" {
		soak += fmt.Sprintf(" (%.12s)", run.Commit)
	}
	if m.OS != "" {
		machine = fmt.Sprintf("%s/%s, %s", m.OS, m.Arch, Plural(int64(m.CPUs), "CPU"))
	}
	b.heading(2, "Versions")
	b.list(item("tested", narrate.Subject(run)), item("SHA-256", run.Checksum), item("injected bugs", strings.Join(run.Bugs, ", ")),
		item("client protocol", run.ClientProtocol), item("Soak", soak), item("Soak's machine", machine),
		item("run", fmt.Sprintf("%s, scenario %s, seed %d", run.ID, run.Scenario, run.Seed)))
}

func (b *bugReport) settings() {
	b.heading(2, "Settings")
	switch run := b.run; {
	case run.Attached != nil:
		b.paragraph("Soak did not start this cluster, and has not recorded its settings.")
		for _, risk := range run.Attached.Risks {
			b.list(item("risk", risk))
		}
	case run.Server == nil:
		b.list(item("election interval", time.Duration(run.ElectionInterval).String()),
			item("session timeout", time.Duration(run.SessionTimeout).String()), item("flush", run.Contract.Flush))
	default:
		all := map[string]string{}
		for _, settings := range []map[string]string{run.Server.Tuned, run.Server.Settings, run.Server.Effective} {
			maps.Copy(all, settings)
		}
		var lines []string
		for _, key := range slices.Sorted(maps.Keys(all)) {
			lines = append(lines, secret.Field(key, all[key]))
		}
		for _, key := range slices.Sorted(maps.Keys(run.Server.Set)) {
			if value := run.Server.Set[key]; !filepath.IsAbs(value) { // a path helps nobody else
				lines = append(lines, "--set "+secret.Field(key, value))
			}
		}
		text := "The nodes were configured by Soak's profile " + run.Server.Profile + "."
		if lines == nil {
			b.paragraph(text)
			return
		}
		b.paragraph(text + " These settings are recorded:")
		b.code(lines...)
	}
}

func (b *bugReport) cluster(setup Setup) {
	run := b.run
	nodes := Plural(int64(len(run.NodeIDs())), "broker")
	if run.Server != nil && run.Server.Controllers > 0 {
		nodes += " and " + Plural(int64(run.Server.Controllers), "dedicated controller")
	}
	b.heading(3, "1. Set up a cluster of "+nodes)
	var topics []narrate.Line
	if failing := setup.FailingTopic; len(failing) > 0 {
		text := fmt.Sprintf("%s, %s, replication factor %d", failing[0].Topic, Plural(int64(len(failing)), "partition"), len(failing[0].Replicas))
		topics = append(topics, item("the topic that fails", text))
	}
	for _, t := range run.RecordTopics {
		text := fmt.Sprintf("%s, %s", t.Name, Plural(int64(t.Partitions), "partition"))
		if n := len(t.ReplicasOf(0)); n > 0 && !t.LeadersOnly {
			text += fmt.Sprintf(", replication factor %d", n)
		}
		configs := map[string]int64{
			"min.insync.replicas": int64(cmp.Or(t.MinISR, run.Contract.MinISR)),
			"retention.ms":        t.RetentionMillis, "retention.bytes": t.RetentionBytes, "segment.bytes": t.SegmentBytes,
		}
		for _, key := range slices.Sorted(maps.Keys(configs)) {
			if configs[key] != 0 {
				text += fmt.Sprintf(", %s=%d", key, configs[key])
			}
		}
		topics = append(topics, item("topic", text))
	}
	b.list(topics...)
}

func (b *bugReport) load(plan *scenario.Scenario, clients []string) {
	b.heading(3, "2. Keep this load on it")
	var load []narrate.Line
	if plan != nil {
		for _, w := range plan.Workloads.Active() {
			load = append(load, item(w.Name, w.Settings.Explain()))
		}
	}
	if a := b.run.App; a != nil {
		load = []narrate.Line{item("application", shell.Command(secret.HideAll(a.Command)...)), item("its promise", string(a.Promise)),
			item("input", strings.Join(a.Inputs, ", ")), item("output", strings.Join(a.Outputs, ", "))}
	}
	if len(load) == 0 {
		b.paragraph("The run's scenario does not describe its load.")
	}
	b.list(append(load, item("clients that saw the failure", english.Some(clients, 4)))...)
}

func (b *bugReport) shrunkFaults(plan *scenario.Scenario) {
	if len(plan.Faults) == 0 {
		b.heading(3, "3. Wait: the failure needs no fault")
	} else {
		b.heading(3, "3. Inject these faults, and undo each after its time")
		b.code(plan.FaultLines()...)
	}
	b.paragraph(fmt.Sprintf("soak shrink has found that these steps are enough, with %s. The times and names below are those of the longer run that found the failure.",
		Plural(int64(plan.Nodes), "broker")))
}

// faults lists later faults too: a lost record has the time of its write.
func (b *bugReport) faults(all []history.Fault, failure *checkers.Failure) {
	v := failure.Worst.Violation
	shown := slices.DeleteFunc(slices.Clone(all), func(f history.Fault) bool { return f.Asked == 0 })
	total := len(shown)
	if total == 0 {
		b.heading(3, "3. Wait: the run had no fault")
		return
	}
	distance := func(f history.Fault) int64 {
		if v.Facts.Blames(f.ID) {
			return 0
		}
		return max(v.Time-f.Asked, f.Asked-v.Time)
	}
	slices.SortStableFunc(shown, func(x, y history.Fault) int { return cmp.Compare(distance(x), distance(y)) })
	shown = shown[:min(total, faultsListed)]
	slices.SortStableFunc(shown, func(x, y history.Fault) int { return cmp.Compare(x.Asked, y.Asked) })
	var moments []report.Moment
	var kinds []narrate.Line
	for _, f := range shown {
		moments = append(moments, faultMoment(b.run, &f))
		if i := slices.IndexFunc(f.Evidence, func(e history.Evidence) bool { return e.Phase == "during" }); i >= 0 && b.run.Attached == nil {
			moments = append(moments, report.Moment{Text: "seen: " + words.Shorten(f.Evidence[i].What, asideLength)})
		}
		what, _, _ := strings.Cut(chaos.KindOf(f.Kind).What, " (") // its example is not this run's
		if kind := item(f.Kind, what); !slices.Contains(kinds, kind) {
			kinds = append(kinds, kind)
		}
	}
	b.heading(3, "3. Inject these faults, and undo each after its time")
	b.moments(moments)
	if total > len(shown) {
		b.paragraph(fmt.Sprintf("The run had %d faults. These are the nearest to the failure.", total))
	}
	b.list(kinds...)
}

func (b *bugReport) commands(f *checkers.Failure) {
	b.heading(3, "4. Let the cluster recover, read everything back, and compare")
	id := fmt.Sprintf("%.8s", b.run.ID)
	export := shell.Command("soak", "export", id, "--to", "run.tar.zst")
	if b.run.Attached != nil {
		b.paragraph("Soak cannot repeat a run on a cluster that it did not start. The reporter can pack all its records:")
		b.code(export)
		return
	}
	b.paragraph("Soak can do all four steps. The reporter packs the run, and anybody repeats it from that file:")
	b.code(export, shell.Command("soak", "reproduce", "run.tar.zst", "--failure", f.ID))
}
