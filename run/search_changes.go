package run

import (
	"context"
	"errors"
	"slices"
	"strings"

	"soak/history"
	"soak/internal/kafka/clientharm"
	"soak/protocol/search"
)

// needsRepeat is true for a difference from a second server that is no standard. That server may be
// the wrong one, or the user's settings may ask for the difference.
func needsRepeat(f history.SearchFinding) bool {
	return f.Change && f.Impact != string(clientharm.None)
}

// harmsData leaves out a record's timestamp, which message.timestamp.type replaces on purpose.
func harmsData(f *history.SearchFinding) bool {
	return f.Impact == string(clientharm.Data) && !strings.HasSuffix(f.Field, ".Time")
}

// judgeChanges sends the steps of each such difference to fresh nodes and to the reference broker.
// The nodes lose the settings that the second server lacked.
func (r *Run) judgeChanges(ctx context.Context, o search.Options, h Hooks) (err error) {
	servers := r.o
	servers.Second = nil
	if r.o.secondLacksSettings() {
		servers.Server = r.o.Untuned
	}
	remove, err := r.startServers(ctx, &o, servers, "repeat", h.Logf)
	defer func() { err = errors.Join(err, remove()) }()
	if err != nil {
		return err
	}
	d, progress := r.Desc.Search, o.Progress
	defer sortFindings(d.Findings)
	o.For, o.Shrink, o.Progress, o.Found = 0, 0, nil, nil
	for i := range d.Findings {
		f := &d.Findings[i]
		if !needsRepeat(*f) {
			continue
		}
		progress(search.Progress{Doing: "repeating " + f.Signature + " against the reference broker"})
		o.Steps, o.Finding = f.Steps, f.Signature
		o.Seed++ // the names of its topics and groups follow from the seed
		repeat, err := runSearch(ctx, o)
		if err != nil {
			return err
		}
		r.judgeChange(f, repeat)
		if !f.Change {
			h.Observe(new(*f))
		}
	}
	return nil
}

// judgeChange leaves a difference a mere change, unless its repeat shows that the server is at
// fault.
func (r *Run) judgeChange(f *history.SearchFinding, repeat *search.Report) {
	isSame := func(again search.Finding) bool {
		isSymptom := slices.Contains(again.Aliases, f.Harm+":"+f.Signature)
		return (again.Signature == f.Signature || isSymptom) && !again.Unconfirmed && !again.Starved
	}
	isHarmful := func(again search.Finding) bool { return again.Harm != search.Harmless }
	undecided := repeat.Open > 0 || slices.ContainsFunc(repeat.Findings, isHarmful)
	bySettings := r.Desc.Search.Lenient == history.OtherSettings
	stays := slices.ContainsFunc(repeat.Findings, isSame)
	var detail string
	switch {
	case stays && bySettings:
		detail = "it also comes without the settings"
	case stays:
		detail = "it also differs from the reference broker"
	case undecided:
		detail, f.Unconfirmed = "its repeat against the reference broker was not decided", true
	case harmsData(f) && bySettings:
		detail = "it comes only with the settings"
	case harmsData(f) && r.o.secondLacksSettings():
		detail, f.Unconfirmed = "the settings or the second server may cause it", true
	default:
		return
	}
	f.Change, f.Details = false, append(f.Details, detail)
}
