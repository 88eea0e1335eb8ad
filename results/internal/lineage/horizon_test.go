package lineage

import (
	"fmt"
	"strings"
	"testing"

	"soak/checkers"
	"soak/history"
)

func TestALeaderThatIsSeenLateIsStillTold(t *testing.T) {
	l := Of(&checkers.Violation{Time: 15, Facts: checkers.Facts{Topic: "orders", Partition: new(int32(0))}}, nil, nil, nil)
	l.FollowLeaders(25)
	for leader := int32(1); leader <= 3; leader++ {
		e := &history.Event{Time: 10 * int64(leader), Body: &history.PartitionSeen{Topic: "orders", Leader: leader}}
		if l.wants([]byte(e.Body.Kind()), e.Time, history.AppendEvent(nil, e)) {
			l.event(e)
		}
	}
	if got := fmt.Sprint(l.Links(10)); !strings.Contains(got, "n2 becomes") || strings.Contains(got, "n3 becomes") {
		t.Error(got)
	}
}
