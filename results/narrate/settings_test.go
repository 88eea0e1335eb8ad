package narrate

import (
	"testing"

	"soak/checkers"
	"soak/history"
)

func TestALossIsBlamedOnlyOnSettingsThatCanLoseIt(t *testing.T) {
	r := &checkers.Report{Unsafe: []history.UnsafeSetting{
		{Kind: "one-replica", Setting: "default.replication.factor=1", Default: true, Harm: "leaves new topics one copy"},
		{Kind: "none-to-spare", Setting: "transaction.state.log.min.isr=3", Harm: "stops transactions"},
		{Kind: "min-isr-default", Setting: "min.insync.replicas=1", Harm: "can lose acknowledged records"},
	}}
	if got := (Narrator{Run: &history.Run{}}).riskySettings(r); got != "min.insync.replicas=1 can lose acknowledged records" {
		t.Errorf("got %q", got)
	}
}
