package cli

import (
	"strconv"

	"soak/campaign"
)

// seedText is a seed for JSON. JavaScript and other readers round numbers above 2^53.
func seedText(seed uint64) string { return strconv.FormatUint(seed, 10) }

// bugRunJSON is a run of a selftest with its seed as text too.
type bugRunJSON struct {
	campaign.BugRun
	SeedText string `json:"seed_text"`
}

func bugRunsJSON(runs []campaign.BugRun) []bugRunJSON {
	var out []bugRunJSON
	for _, r := range runs {
		out = append(out, bugRunJSON{r, seedText(r.Seed)})
	}
	return out
}
