package inspect

import (
	"regexp"
	"slices"
	"strings"

	"soak/history"
	"soak/internal/text/english"
)

// This file decides which of the things that were not judged keep an inspection from passing. No
// file shows a cluster's health, and few servers report everything, so not all of them can.

// decisiveRules say whether acknowledged records can be lost, or writes stop with one broker.
var decisiveRules = []string{
	"unclean-default", "min-isr-default", "one-replica", "min-isr-topics", "new-topics", "none-to-spare", "two-replicas",
}

// undecidedRules has the first decisive rule that lacks each input.
func undecidedRules(all history.RuleOutcomes) (first history.RuleOutcomes) {
	for _, r := range all {
		isListed := slices.ContainsFunc(first, func(other history.RuleOutcome) bool { return other.Missing == r.Missing })
		if r.Outcome == history.RuleNotJudged && slices.Contains(decisiveRules, r.Kind) && !isListed {
			first = append(first, r)
		}
	}
	return first
}

var notInGapName = regexp.MustCompile(`\(.*|\bthe |\d[\d,]* |'| of \w+\..*`)

// newGap names a gap by what is missing, without the counts, ids and keys that may change.
func newGap(missing, why, advice string) history.Gap {
	name := notInGapName.ReplaceAllString(missing, "")
	return history.Gap{
		Name:   "unjudged:" + strings.Join(strings.Fields(name), "-"),
		What:   "Soak could not judge " + missing + ": " + why,
		Advice: advice,
	}
}

// GapsOfFiles lists what a user's files must show, and do not. Properties that name no node are
// judged by Kafka's defaults, which each verdict lists as an assumption.
func GapsOfFiles(rules history.RuleOutcomes) (gaps []history.Gap) {
	for _, r := range undecidedRules(rules) {
		advice := "give the output of kafka-configs.sh --entity-type brokers --describe --all as --config"
		switch {
		case r.Missing == LossUnjudged: // further rules name the input that is missing
			continue
		case strings.HasPrefix(r.Reason, "the files name no node"):
			continue
		case r.Missing == "the controllers' settings":
			advice = "add the controllers' file with a further --config"
		case strings.HasPrefix(r.Missing, "the default of "):
			advice = "set each of these in your files"
		}
		gaps = history.AddGaps(gaps, newGap(r.Missing, r.Reason, advice))
	}
	if i := slices.IndexFunc(rules, func(r history.RuleOutcome) bool { return r.Missing == containerData }); i >= 0 {
		gaps = append(gaps, newGap(containerData, rules[i].Reason, "mount a named volume at each node's data folder"))
	}
	return gaps
}

// unjudged lists the requests that a cluster has refused or not answered, and what else its
// decisive rules lack.
func (l *looker) unjudged(rules history.RuleOutcomes) (gaps []history.Gap) {
	for _, g := range l.gaps {
		if g.Needs != "" {
			gaps = history.AddGaps(gaps, newGap(g.What, g.Why, "grant "+g.Needs))
		} else if g.failed {
			gaps = history.AddGaps(gaps, newGap(g.What, g.Why, "inspect again, and look for the reason in the brokers' logs"))
		}
	}
	for _, r := range undecidedRules(rules) {
		advice := "the server does not show it, so accept this gap with --known"
		if strings.HasPrefix(r.Missing, controllerFiles) {
			if l.c.controller != nil { // the active one has answered, and no client can ask the others
				continue
			}
			advice = "grant Create on topics with the prefix soak-, so that the active controller shows its defaults"
		}
		gaps = history.AddGaps(gaps, newGap(r.Missing, r.Reason, advice))
	}
	return gaps
}

// Settings names what a finding is about as a known file does. There is one for each topic, group,
// partition or broker, so that accepting one accepts no other. A default has its name in files.
func (f Finding) Settings() (all []history.UnsafeSetting) {
	var objects []string
	switch {
	case f.Kind == "unclean-default":
		return []history.UnsafeSetting{{Setting: unclean + "=true"}}
	case f.Kind == "min-isr-default":
		return []history.UnsafeSetting{{Setting: minISR + "=1"}}
	case len(f.Topics)+len(f.Groups)+len(f.Partitions) > 0:
		objects = slices.Concat(f.Topics, f.Groups, f.Partitions)
	case len(f.Brokers) > 0:
		objects = strings.Split(english.List(f.Brokers), ", ")
	default:
		return []history.UnsafeSetting{{Setting: f.Kind}}
	}
	for _, object := range objects {
		all = append(all, history.UnsafeSetting{Setting: f.Kind + ":" + object})
	}
	return all
}
