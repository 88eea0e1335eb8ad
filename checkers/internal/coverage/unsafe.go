package coverage

import "soak/checkers/internal/judge"

// SafeSettings is a line of the table of checkers.
var SafeSettings = &judge.Entry{
	Info: judge.Info{
		ID: judge.SafeSettingsID, Family: judge.SafeSettingsID,
		Short: "your settings are safe",
		What:  "the files of --config must have no setting that soak inspect rejects",
	},
	Needs: judge.OfSettings,
	Kinds: judge.Kinds{judge.KindUnsafeSetting: "symptom"},
	New:   func(b judge.Base) judge.Checker { return &safeSettings{b} },
}

type safeSettings struct{ judge.Base }

func (c *safeSettings) Finish() judge.Verdict { return judge.SettingsVerdict(c.Traits().Unsafe) }
