package responses

import (
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"

	"soak/checkers/internal/judge"
	"soak/history/traffic"
	"soak/internal/kafka/clientharm"
	"soak/internal/testkit/doctable"
	"soak/internal/text/manual"
)

func TestManualExplainsEachErrorCode(t *testing.T) {
	var all []manual.ErrorCode
	seen := map[*kerr.Error]bool{}
	for _, r := range table() {
		for _, e := range r.codes {
			if !seen[e] {
				seen[e] = true
				all = append(all, manual.ErrorCode{ID: clientharm.CodeName(e.Code), Reasons: reasonsFor(e), Settings: settingsFor(e)})
			}
		}
	}
	slices.SortFunc(all, func(a, b manual.ErrorCode) int { return strings.Compare(a.ID, b.ID) })
	doctable.CheckJSON(t, "internal/text/manual/generated/errors.json", all)
}

// reasonsFor names each request once, because only its first row counts.
func reasonsFor(e *kerr.Error) (all []manual.Reason) {
	var named requests
	for _, r := range table() {
		if !slices.Contains(r.codes, e) {
			continue
		}
		reason := manual.Reason{What: r.means, FromVersion: r.from}
		for _, key := range r.requests {
			if !slices.Contains(named, key) {
				named = append(named, key)
				reason.Requests = append(reason.Requests, traffic.Request(key).String())
			}
		}
		all = append(all, reason)
	}
	return all
}

func settingsFor(e *kerr.Error) (all []manual.Settings) {
	for _, r := range judge.SettingRules() {
		if !slices.Contains(r.Codes, e) {
			continue
		}
		presumed := "if the server's settings are unknown"
		switch {
		case r.Rare:
			presumed = "never, even " + presumed
		case r.Constant:
			presumed += ", until a cluster that Soak started accepts such a request"
		}
		all = append(all, manual.Settings{Names: r.Names, Presumed: presumed})
	}
	return all
}
