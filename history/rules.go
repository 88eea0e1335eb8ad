package history

import "slices"

// The outcomes of a rule.
const (
	RuleSafe      = "safe"
	RuleUnsafe    = "unsafe"
	RuleNotJudged = "not-judged"
)

// RuleOutcome is what one rule of `soak inspect` makes of a cluster, or of its files.
type RuleOutcome struct {
	Kind    string `json:"kind"`
	Outcome string `json:"outcome"`
	// Missing is what a rule that is not judged would need, as "the number of brokers".
	Missing string `json:"missing,omitempty"`
	Reason  string `json:"reason"`
}

// RuleOutcomes has an entry for each rule.
type RuleOutcomes []RuleOutcome

// Missing names each thing once that was not judged.
func (all RuleOutcomes) Missing() []string {
	return all.notJudged(func(r RuleOutcome) string { return r.Missing })
}

// Gaps is Missing with the reasons.
func (all RuleOutcomes) Gaps() []string {
	return all.notJudged(func(r RuleOutcome) string { return r.Missing + ": " + r.Reason })
}

func (all RuleOutcomes) notJudged(describe func(RuleOutcome) string) (texts []string) {
	for _, r := range all {
		if r.Outcome == RuleNotJudged && !slices.Contains(texts, describe(r)) {
			texts = append(texts, describe(r))
		}
	}
	return texts
}
