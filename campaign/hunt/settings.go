package hunt

import (
	"slices"

	"soak/checkers"
	"soak/history"
	"soak/internal/shell"
	"soak/results/huntreport"
)

// This file lists the unsafe settings of the user's files. Each hunt judges these files again, so
// a setting needs no repeat, no try on the baseline, and no run as its example.

// unionOfSettings has each unsafe setting of two lists once.
func unionOfSettings(all, more []history.UnsafeSetting) []history.UnsafeSetting {
	for _, u := range more {
		if !slices.ContainsFunc(all, func(known history.UnsafeSetting) bool { return known.Brief() == u.Brief() }) {
			all = append(slices.Clip(all), u)
		}
	}
	return all
}

func hasSetting(unsafe []history.UnsafeSetting, id string) bool {
	failures := checkers.OfSettings(unsafe).Failures()
	return slices.ContainsFunc(failures, func(f checkers.Failure) bool { return f.ID == id })
}

// settingFindings has a finding for each setting that this hunt has found unsafe.
func (p *Plan) settingFindings() (all []huntreport.Finding) {
	report := checkers.OfSettings(p.unsafe)
	var owners map[string]string
	if p.Known != nil {
		owners = p.Known.Accepted("", report, p.now())
	}
	for _, f := range report.Failures() {
		found := findingOf(&f, "")
		found.Status, found.Accepted = huntreport.New, owners[f.ID]
		found.Parts, found.Runs = []string{"your settings"}, 1
		if hasSetting(p.formerUnsafe, f.ID) {
			found.Status = huntreport.Open
		}
		switch {
		case p.baseline == nil:
		case hasSetting(p.baseline.unsafe, f.ID):
			found.Comparison, found.Evidence = huntreport.Old, "the baseline has this setting too"
		default:
			found.Comparison, found.Evidence = huntreport.Worse, "it is not unsafe in the baseline's settings"
		}
		if at := slices.Index(p.ProbeFlags, "--config"); at >= 0 {
			found.Reproduce = shell.Command(slices.Concat(p.Program, []string{"inspect"}, p.ProbeFlags[at:at+2])...)
		}
		all = append(all, found)
	}
	return all
}
