package run

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"path/filepath"
	"slices"
	"time"

	"soak/chaos/scenario"
	"soak/history"
	"soak/internal/kafka/extreme"
	"soak/protocol/extremes"
	"soak/protocol/search"
	"soak/servers/profiles"
)

// trialPatience is the least time that a server gets for a step, unless its profile asks for more.
const trialPatience = 20 * time.Second

// planTrial refuses extreme values that the run's server cannot be given.
func (o *Options) planTrial() error {
	if o.Server == nil || o.Driver == Simulated {
		what := "extremes"
		if o.Plan.Search.Families {
			what = "families"
		}
		return &scenario.Error{
			Msg:  "search: " + what + " need the real nodes of a profile",
			Hint: "add --release or --profile; --profile black-box is the reference broker",
		}
	}
	values, err := o.trialValues()
	if err != nil {
		example := "topic segment.bytes=1048576"
		if o.Plan.Search.Families {
			example = "family quotas=1"
		}
		return &scenario.Error{Msg: "search: steps: " + err.Error(), Hint: example}
	}
	for _, v := range values {
		why := ""
		if v.Scope == extreme.Family && !o.Plan.Search.Families {
			why = "it is a family of requests, which needs families: true"
		}
		if v.Scope == extreme.Broker || v.Scope == extreme.Cluster {
			why = o.whySpared(v.Key, v.Text)
		}
		if v.Scope == extreme.Broker && o.Server.Settings.File == "" {
			why = "the profile has no file of settings"
		}
		if why != "" {
			return &scenario.Error{Msg: "search: steps: " + v.Key + " cannot be set: " + why, Hint: "leave the step out"}
		}
	}
	return nil
}

func (o *Options) trialValues() ([]extreme.Value, error) {
	if o.Plan.Search.Families {
		return extremes.FamilyValues(o.Plan.Search.Steps, o.Seed)
	}
	return extreme.ParseAll(o.Plan.Search.Steps)
}

// drawnLimits are those of the profile's small limits that the nodes have.
func (o *Options) drawnLimits() (limits []extreme.Value) {
	for _, choice := range o.Server.Settings.Limits {
		if text := o.Plan.ProfileThresholds[choice.Key]; slices.Contains(choice.Values, text) {
			limits = append(limits, extreme.Value{Scope: extreme.Broker, Key: choice.Key, Text: text})
		}
	}
	return limits
}

// whySpared says why a trial leaves a broker's setting alone; "" if it does not.
func (o *Options) whySpared(key, value string) string {
	if o.setsOrLinks(o.Called.Settings, key) {
		return "--config sets it"
	}
	for _, kept := range o.Server.Settings.Kept {
		if kept.Keeps(key, value) && !kept.Swept {
			return kept.Why
		}
	}
	return ""
}

// setsOrLinks reports whether some settings have a key, or one that the server checks against it.
func (o *Options) setsOrLinks(settings map[string]string, key string) bool {
	for own := range settings {
		if own == key || o.Server.Settings.Links(own, key) {
			return true
		}
	}
	return false
}

// tryExtremes is the search of a scenario with extreme values. It reports through the search's
// callbacks.
func (r *Run) tryExtremes(ctx context.Context, callbacks search.Options, logf func(string, ...any)) error {
	plan, server := r.o.Plan, r.o.Server
	values, err := r.o.trialValues()
	if err != nil {
		return err
	}
	starts := 0
	o := extremes.Options{
		Values: values,
		Seed:   r.o.Seed,
		Limits: r.o.drawnLimits(),
		Start: func(ctx context.Context, settings map[string]string) (extremes.Nodes, error) {
			starts++
			return r.startTrialNodes(ctx, starts, settings, logf)
		},
		Restarts:   !server.InMemory && !(plan.Search.Families && plan.Search.NoRestarts),
		Tiered:     plan.Search.Tiered,
		Without:    plan.Search.Without,
		Lacks:      r.searchOptions().Without,
		Exact:      server.Exact,
		Finding:    plan.Search.Finding,
		Shrink:     plan.Search.Shrink > 0,
		For:        plan.Search.TrialLimit(),
		Patience:   max(trialPatience, server.Failover+server.InSync),
		StopWithin: server.StopWithin,
		FirstDelay: server.Settings.FirstDelay.Key,
		WarmUp:     server.Settings.FirstDelay.Otherwise,
		Survey:     extremes.SurveyOptions{Spared: r.o.whySpared},
		Logf:       logf,
		Progress:   callbacks.Progress,
		Found:      callbacks.Found,
	}
	if server.Settings.File != "" {
		o.Survey.Given = profiles.Given(*server, cmp.Or(plan.SessionTimeout, server.Session))
	}
	report, err := extremes.Run(ctx, o)
	r.keepSearch(&search.Report{Requests: report.Requests, Tallies: report.Tallies, Findings: report.Findings, Notes: report.Notes})
	report.Named = len(plan.Search.Steps) > 0 && plan.Search.Finding == ""
	r.Desc.Search.Extremes = r.withoutSecrets(report.ExtremesTrial)
	return errors.Join(err, r.storeCatalogue(report.Catalogue))
}

// withoutSecrets hides them in what the server has said of each value.
func (r *Run) withoutSecrets(trial history.ExtremesTrial) *history.ExtremesTrial {
	for i := range trial.Values {
		trial.Values[i].Why = r.hideKnown(trial.Values[i].Why)
	}
	return &trial
}

func (r *Run) storeCatalogue(c *extreme.Catalogue) error {
	if c == nil {
		return nil
	}
	text, err := json.MarshalIndent(c, "", " ")
	if err != nil {
		return err
	}
	return history.WriteFileAtomic(filepath.Join(r.Folder.Path(), extreme.CatalogueFile), text)
}
