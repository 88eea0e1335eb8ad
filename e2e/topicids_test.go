package e2e

import (
	"strings"
	"testing"

	"soak/internal/testkit/longtest"
)

func TestLongAServerWithoutTopicIDsIsReadByName(t *testing.T) {
	longtest.Mark(t)
	t.Parallel()
	const load = `
nodes: 1
election_interval: 500ms
intervals: 24   # recreate begins after 10 s
topics: [{name: orders, partitions: 1}]
workloads: {produce: {rate: 200}, transactions: {producers: 1}, recreate: {topics: 1}}
`
	profile := strings.Replace(quirkyProfile, "quirks: none", "quirks: no-topic-ids", 1)
	r := runOn(t, load, profile, "--seed", "1")
	if r.exit == 1 || r.outcomeOf("txn-atomic") != "holds" || strings.Contains(r.stdout, "the final read of") {
		r.fail(t, "the server is accused, or its transactions are not judged")
	}
}
