package servers

import (
	"regexp"
	"testing"
	"time"

	"soak/history"
)

func TestLinesOfATransitionAreEventsWithinBounds(t *testing.T) {
	p := LogPattern{Is: "truncating", Match: regexp.MustCompile(`cuts (?P<topic>\S+)-(?P<partition>\d+)`)}
	var lines transitionLines
	want := history.TransitionSeen{Of: 2, What: history.Truncating, Topic: "my-orders", Partition: 7}
	for second := range int64(2) {
		told := 0
		for range 3 * transitionsPerSecond {
			e, ok := lines.take(time.Unix(1+second, 0), 2, p, []byte("it cuts my-orders-7 now"))
			if !ok {
				continue
			}
			if told++; *e.Body.(*history.TransitionSeen) != want {
				t.Fatalf("%+v", e.Body)
			}
		}
		if told != transitionsPerSecond {
			t.Errorf("second %d: %d events", second, told)
		}
	}
}
