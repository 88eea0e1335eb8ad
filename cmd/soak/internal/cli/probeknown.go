package cli

import (
	"fmt"
	"slices"
	"time"

	"soak/cmd/soak/internal/accept"
	"soak/protocol/probe"
	"soak/results/known"
	"soak/results/listing"
)

// knownOfProbe reads the file of --known, and checks the names in the probe's entries.
func knownOfProbe(path string) (*known.File, error) {
	file, err := loadKnown(path)
	if err != nil {
		return nil, err
	}
	for _, entry := range file.Entries {
		if entry.Probe == "" {
			continue
		}
		if err := probe.CheckName(entry.Probe); err != nil {
			return nil, fmt.Errorf("%s: %w", path, err)
		}
	}
	return file, nil
}

// acceptKnown marks the wrong results that an entry accepts, and counts them.
func acceptKnown(r *probe.Report, file *known.File) (accepted int) {
	for i, x := range r.Results {
		if x.Outcome == probe.Wrong {
			r.Results[i].Known = file.Accept(new(r.FindingOf(x)), "", time.Now()).By
		}
		if r.Results[i].Known != "" {
			accepted++
		}
	}
	return accepted
}

// untested counts the results that are not tested, except where a known one is in their way.
func untested(r *probe.Report) (n int) {
	for _, x := range r.Results {
		if x.Outcome == probe.NotTested && !behindKnown(x, r.Results) {
			n++
		}
	}
	return n
}

// lacksChosen reports whether the check of --check was made in no version.
func lacksChosen(r *probe.Report, name string) bool {
	wasMade := func(x probe.Result) bool {
		return x.Name == name && x.Outcome != probe.NotOffered && x.Outcome != probe.NotTested
	}
	return name != "" && !slices.ContainsFunc(r.Results, wasMade)
}

// behindKnown reports whether known results have the request that blocked x, in each such version.
func behindKnown(x probe.Result, all []probe.Result) bool {
	found := false
	var versions []int16
	for _, other := range all {
		if other.Known != "" && x.Behind != "" && other.API == x.Behind {
			found = true
			versions = append(versions, other.Versions...)
		}
	}
	return found && !slices.ContainsFunc(x.BehindVersions, func(v int16) bool { return !slices.Contains(versions, v) })
}

// knownEntries would accept the wrong results that are not known yet.
func knownEntries(r *probe.Report) (lines string) {
	for _, entry := range missingEntries(r) {
		lines += "  - " + entry + "\n"
	}
	return lines
}

func missingEntries(r *probe.Report) (entries []string) {
	for _, x := range r.WorstFirst() {
		if x.Known == "" {
			entries = append(entries, known.EntryFor(new(r.FindingOf(x)), "", time.Now()).String())
		}
	}
	return entries
}

// keepProbe makes a probe the newest result, for soak accept.
func (e *env) keepProbe(r *probe.Report, settings inspection) {
	entries, outcome := append(missingEntries(r), settings.ToAccept...), listing.Holds
	if len(entries) > 0 {
		outcome = listing.Violated
	}
	e.keepForAccept(accept.Probe, outcome, entries)
}
