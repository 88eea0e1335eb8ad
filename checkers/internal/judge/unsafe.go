package judge

import (
	"fmt"
	"strings"

	"soak/history"
)

// SafeSettingsID is the checker of the user's settings. Nights and hunts give its verdict too.
const SafeSettingsID = "safe-settings"

const (
	KindUnsafeSetting = "unsafe-setting" // a setting can lose data, stop writes, or keep a node from starting
)

// SettingsVerdict has one violation for each unsafe setting. Nothing excuses one, because it is
// unsafe whatever the faults of a run have shown.
func SettingsVerdict(unsafe []history.UnsafeSetting) Verdict {
	v := Verdict{Checker: SafeSettingsID, Outcome: Holds, Reason: "no rule finds a setting unsafe"}
	if len(unsafe) == 0 {
		return v
	}
	for _, u := range unsafe {
		v.Violations = append(v.Violations, Violation{
			Kind:     KindUnsafeSetting,
			Place:    WholeRun,
			Sentence: u.Brief() + ": " + u.Remedy(),
			Facts:    Facts{Symptom: strings.TrimSuffix(u.Setting, ",")},
		})
	}
	count := int64(len(unsafe))
	v.Totals = Totals{Violations: count, Kinds: map[string]int64{KindUnsafeSetting: count}}
	v.Outcome, v.Reason = Violated, unsafe[0].Brief()
	if count > 1 {
		v.Reason += fmt.Sprintf(" (and %d more)", count-1)
	}
	return v
}
