package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"soak/cmd/soak/internal/show"
	"soak/history"
	"soak/internal/kafka/kafkafacts"
	"soak/internal/text/exitcode"
	"soak/internal/text/hinted"
	"soak/internal/text/shell"
	"soak/results/known"
	"soak/servers/inspect"
)

// inspectWithin bounds an inspection. It takes seconds, even of thousands of topics.
const inspectWithin = time.Minute

func inspectCommand(e *env) *cobra.Command {
	b := bootstrapFlags{partial: true} // what is broken has to be found, too
	var moves, config, knownFile, release string
	c := e.command("inspect --bootstrap HOST:PORT [FLAGS]", "find out where a Kafka cluster can lose records or stop taking writes",
		"Find out where a Kafka cluster can lose acknowledged records, or stop taking writes. Nothing in the cluster is changed.\n"+
			"Exit codes: 0 nothing to fix, 1 something to fix, 2 wrong usage, or the cluster cannot be reached, 3 too little could be judged.", 0, 0, func(fs *pflag.FlagSet) (int, error) {
			file, err := loadKnown(knownFile)
			if err != nil {
				return 0, err
			}
			if config != "" {
				forFiles := slices.DeleteFunc([]string{"config", "json", "known", "out", "release"}, func(name string) bool { return !fs.Changed(name) })
				if fs.NFlag() > len(forFiles) {
					return 0, usage("--config inspects files, and the other flags are for a running cluster", "leave out --config, or all others but --release, --json, --known and --out")
				}
				if _, err := kafkafacts.Find(release); err != nil && fs.Changed("release") {
					return 0, exitcode.Wrap(exitUsage, "--release", err, hinted.Hint(err))
				}
				return e.inspectFiles(config, release, file)
			}
			if fs.Changed("release") {
				return 0, usage("--release belongs to --config", "for a running cluster: soak upgrade --plan --bootstrap HOST:PORT --to RELEASE")
			}
			if err := cmp.Or(checkProtocol(b.release), b.check(fs)); err != nil {
				return 0, err
			}
			if !b.Given() {
				return 0, usage("soak inspect needs to know which cluster", "add --bootstrap HOST:PORT, the address of one broker; or --kubernetes NAMESPACE/NAME")
			}
			return e.inspect(&b, moves, file)
		})
	c.Example = "examples:\n" +
		"  soak inspect --bootstrap kafka-1:9092            one broker's address is enough\n" +
		"  soak inspect --command-config client.properties  with TLS or SASL; the file has the address\n" +
		"  soak inspect --kubernetes staging/shop           a StatefulSet or Strimzi cluster\n" +
		"  soak inspect --config compose.yaml               a cluster's files, before it runs"
	b.add(c.Flags(), "inspect", "inspect")
	configFlag(c.Flags(), &config, "inspect the cluster that these files of settings describe; may be repeated")
	c.Flags().StringVar(&release, "release", "", "with --config: also find the settings that this release of Kafka has removed, or refuses")
	c.Flags().StringVar(&knownFile, "known", "", "accept the findings and gaps that this file lists in known_failures")
	c.Flags().StringVar(&e.out, "out", defaultOut, "folder in which to keep the findings for soak accept")
	protocolFlag(c.Flags(), &b.release)
	e.jsonFlag(c, "print one JSON object; its lists of names are not shortened")
	c.Flags().StringVar(&moves, "reassignment", "", "write a plan for kafka-reassign-partitions.sh that gives each partition three replicas")
	return c
}

// inspect prints what is wrong with a cluster. moves is the file for a reassignment, "" for none.
func (e *env) inspect(b *bootstrapFlags, moves string, file *known.File) (int, error) {
	ctx, cancel := context.WithTimeout(context.Background(), inspectWithin)
	defer cancel()
	say := e.printLine
	if e.json {
		say = e.note
	}
	cluster, done, err := b.open(ctx, say)
	defer done()
	if err != nil {
		return 0, err
	}
	report, err := inspect.Look(ctx, cluster)
	if err != nil {
		return 0, exitcode.Wrap(exitUsage, "the cluster does not respond", err, "check that its brokers run, and that you may list topics")
	}
	if moves != "" {
		if err := writeMoves(moves, report.Moves, say); err != nil {
			return 0, err
		}
	}
	var unsafe []history.UnsafeSetting
	for i := range report.Findings {
		f := &report.Findings[i]
		unsafe = append(unsafe, f.Settings()...)
		f.Commands = b.commands(f.Commands, moves, cluster.Brokers()[0].Advertised)
	}
	in := judgeInspection(file, unsafe, report.Unjudged)
	e.keepInspection(in)
	if e.json {
		return in.Outcome.ExitCode(), e.printJSON(struct {
			*inspect.Report
			inspection
		}{report, in})
	}
	e.printInspection(report)
	return in.Outcome.ExitCode(), e.concludeInspection(in, report.Verdict())
}

// writeMoves writes a new file.
func writeMoves(name string, moves inspect.Reassignment, say func(string, ...any)) error {
	if len(moves.Partitions) == 0 {
		say("%s is not written: there is no partition to reassign, or too few brokers are up", name)
		return nil
	}
	file, err := newFile(name, "--reassignment")
	if err != nil {
		return err
	}
	if err := errors.Join(json.NewEncoder(file).Encode(moves), file.Close()); err != nil {
		return usage("writing the reassignment: "+err.Error(), "name another file with --reassignment")
	}
	return nil
}

// commands fills in how Kafka's tools and Soak reach this cluster. moves is the file of the reassignment, if it was written.
// inside is an address for tools in a pod, where the user has named none.
func (b *bootstrapFlags) commands(commands []string, moves, inside string) []string {
	server := []string{"--bootstrap-server", cmp.Or(strings.Join(b.Bootstrap, ","), inside)}
	if b.CommandConfig != "" {
		server = append(server, "--command-config", b.CommandConfig)
	}
	var out []string
	for _, c := range commands {
		if moves != "" && strings.HasPrefix(c, inspect.Self) {
			continue // done
		}
		out = append(out, strings.NewReplacer(inspect.Server, shell.Command(server...), inspect.Self, b.endpoint().InspectCommand(),
			inspect.File, shell.Quote(cmp.Or(moves, unusedName(inspect.File)))).Replace(c))
	}
	return out
}

// unusedName numbers a file name that is taken. Soak would not overwrite the file, and the next
// pasted command would carry out the old reassignment in it.
func unusedName(name string) string {
	ext := filepath.Ext(name)
	for n, try := 2, name; ; n++ {
		if _, err := os.Lstat(try); err != nil {
			return try
		}
		try = strings.TrimSuffix(name, ext) + "-" + strconv.Itoa(n) + ext
	}
}

var effectTitles = map[inspect.Effect]string{
	inspect.Now:  "broken now",
	inspect.Loss: "acknowledged records can be lost",
	inspect.Stop: "writes can stop",
}

// printInspection prints the report for people, without its verdict.
func (e *env) printInspection(r *inspect.Report) {
	st := e.style()
	e.printBrokers(r)
	for _, effect := range inspect.Effects() {
		findings := slices.DeleteFunc(slices.Clone(r.Findings), func(f inspect.Finding) bool { return f.Effect != effect })
		if len(findings) > 0 {
			e.print("\n%s\n", st.Bad(effectTitles[effect]))
		}
		for _, f := range findings {
			e.printFinding(f)
		}
	}
	e.printDomains(r.Domains)
	var gaps []string
	ofRules := r.Rules.Gaps()
	for _, g := range r.Gaps {
		text := g.What + ": " + g.Why
		ofRules = slices.DeleteFunc(ofRules, func(same string) bool { return same == text })
		if g.Needs != "" {
			text += ". It needs " + g.Needs
		}
		gaps = append(gaps, text)
	}
	e.printSection("not judged", append(gaps, ofRules...))
	if r.ACLWarning != "" {
		e.print("\n")
		e.printText("%s", r.ACLWarning)
	}
}

// domainsShown is how many racks, how many brokers and how many disks get a line.
const domainsShown = 6

func (e *env) printDomains(domains []inspect.Domain) {
	if len(domains) > 0 {
		e.print("\n%s\n", e.style().Bold("if one rack, broker or disk fails now"))
	}
	nth := map[string]int{}
	for _, d := range domains {
		switch nth[d.Kind]++; {
		case nth[d.Kind] <= domainsShown:
			e.printText("  %s", d)
		case nth[d.Kind] == domainsShown+1:
			e.printText("  and more %ss: --json lists them all", d.Kind)
		}
	}
}

// printBrokers prints what the lines before, the brokers' addresses, do not say.
func (e *env) printBrokers(r *inspect.Report) {
	e.printText("%s; %s", r.Size(), r.ControllerWords())
	racks, releases := map[string][]string{}, map[string][]string{}
	for _, b := range r.Brokers {
		id := strconv.Itoa(int(b.ID))
		if b.Rack != "" {
			racks[b.Rack] = append(racks[b.Rack], id)
		}
		if b.Release != r.Release {
			releases[b.Release] = append(releases[b.Release], id)
		}
	}
	for _, rack := range slices.Sorted(maps.Keys(racks)) {
		e.printText("  rack %s: brokers %s", rack, someOf(racks[rack]))
	}
	for _, release := range slices.Sorted(maps.Keys(releases)) {
		e.printText("  Kafka %s: brokers %s", cmp.Or(release, "of an unknown release"), someOf(releases[release]))
	}
	for _, id := range r.Away {
		e.printText("  broker %d is unavailable", id)
	}
}

func (e *env) printFinding(f inspect.Finding) {
	const indent = "      "
	e.print("\n")
	e.printText("  %s", f.Title)
	for _, d := range f.Details {
		e.printText("%s%s", indent, d)
	}
	for _, names := range [][]string{f.Topics, f.Partitions} {
		if len(names) > 0 {
			e.printText("%s%s", indent, someOf(names))
		}
	}
	e.printText("%s%s", indent, f.Why)
	e.printText("%sFix: %s", indent, f.Fix)
	for _, c := range f.Commands {
		for _, l := range foldCommand(e.style().Text(c), indent+"  ", e.style().Columns) {
			e.print("%s\n", l)
		}
		if len(f.Topics) > 1 && strings.Contains(c, " --entity-type topics ") {
			e.printText("%sDo so for each topic. --json lists them all.", indent)
		}
	}
}

// namesShown is how many names a finding shows.
const namesShown = 5

func someOf(names []string) string {
	if len(names) <= namesShown {
		return strings.Join(names, ", ")
	}
	return strings.Join(names[:namesShown], ", ") + " and " + show.Count(int64(len(names)-namesShown)) + " more"
}

// foldCommand breaks a command into lines that can be pasted into a shell.
func foldCommand(command, indent string, columns int) []string {
	const mark, quotedSpace = " \\", "\x00"
	if columns < 1 || utf8.RuneCountInString(indent+command) <= columns {
		return []string{indent + command}
	}
	parts := strings.Split(command, "'")
	for i := 1; i < len(parts); i += 2 { // between quotes a broken line would change the word
		parts[i] = strings.ReplaceAll(parts[i], " ", quotedSpace)
	}
	lines := show.Fold(indent+strings.Join(parts, "'"), columns-len(mark)-2)
	for i := range lines {
		lines[i] = strings.ReplaceAll(lines[i], quotedSpace, " ")
		if i > 0 {
			lines[i] = "  " + lines[i]
		}
		if i < len(lines)-1 {
			lines[i] += mark
		}
	}
	return lines
}
