package cli

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"soak/cmd/soak/internal/show"
	"soak/history"
	"soak/internal/input/secret"
	"soak/results/known"
	"soak/run/launch"
	"soak/servers/inspect"
	"soak/servers/profiles"
	"soak/servers/upgrade"
)

// inspectFiles prints the cluster that files of settings describe, and what the rules make of it.
func (e *env) inspectFiles(config, release string, file *known.File) (int, error) {
	r, err := launch.InspectFiles(&profiles.Files{List: config}, release)
	if err != nil {
		return 0, err
	}
	unsafeSettings := asAccepted(file, r)
	in := secret.HiddenBy(r.Hide, judgeInspection(file, unsafeSettings, inspect.GapsOfFiles(r.Rules)))
	r = r.Shown()
	e.keepInspection(in)
	if e.json {
		return in.Outcome.ExitCode(), e.printJSON(struct {
			*launch.FileReport
			inspection
		}{r, in})
	}
	rows := [][]string{{"NODE", "COUNT", "ID", "ROLES", "RACK", "DATA"}}
	for _, n := range r.Nodes {
		count := "-"
		if n.Count > 0 {
			count = fmt.Sprint(n.Count)
		}
		folders := cmp.Or(n.Settings["log.dirs"].Value, n.Settings["log.dir"].Value, n.Settings["metadata.log.dir"].Value)
		data := strings.TrimSpace(folders + " " + n.Storage)
		rows = append(rows, []string{n.Name, count, cmp.Or(n.ID, "-"), cmp.Or(n.Roles, "-"), cmp.Or(n.Rack, "-"), cmp.Or(data, "-")})
	}
	e.table(rows)
	var unsafe, ofRelease []string
	for _, u := range r.Unsafe {
		if text := u.Brief() + ": " + u.Remedy(); u.Kind == upgrade.KindRemoved || u.Kind == upgrade.KindRefused {
			ofRelease = append(ofRelease, text)
		} else {
			unsafe = append(unsafe, text)
		}
	}
	section := func(title string, lines []string) {
		for i := range lines {
			lines[i] = r.AsWritten(lines[i])
		}
		e.printSection(title, lines)
	}
	section("unsafe", unsafe)
	section("to change for Kafka "+release, ofRelease)
	section("to check", r.ToCheck)
	section("not judged", r.Rules.Gaps())
	section("assumed", r.Assumed)
	section("in a run", r.Differences.Lines())
	for i, gap := range in.Unjudged {
		in.Unjudged[i].What = r.AsWritten(gap.What)
	}
	return in.Outcome.ExitCode(), e.concludeInspection(in, filesVerdict(r))
}

// asAccepted names each unsafe setting as it is shown, unless an entry accepts its real value.
func asAccepted(file *known.File, r *launch.FileReport) []history.UnsafeSetting {
	all := slices.Clone(r.Unsafe)
	for i, u := range all {
		shown := r.Hide(u.Setting)
		if shown != u.Setting && judgeInspection(file, all[i:i+1], nil).Accepted == nil {
			all[i].Setting = shown
		}
	}
	return all
}

// filesVerdict is the last line about files of settings.
func filesVerdict(r *launch.FileReport) string {
	verdict := "nothing to fix in what could be judged"
	if len(r.Unsafe) > 0 {
		verdict = show.Plural(int64(len(r.Unsafe)), "thing") + " to fix"
	}
	if slices.Contains(r.Rules.Missing(), inspect.LossUnjudged) {
		return "not judged: " + inspect.LossUnjudged + "; " + verdict
	}
	return verdict
}

// printSection prints lines under a title, if there are any.
func (e *env) printSection(title string, lines []string) {
	if len(lines) > 0 {
		e.print("\n%s\n", e.style().Bold(title))
	}
	for _, line := range lines {
		e.printText("  %s", line)
	}
}
