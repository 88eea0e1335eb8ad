package docker

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"
	"time"

	"soak/history"
	"soak/servers"
)

// engineAhead is an engine whose clock is ahead by what ahead says.
func engineAhead(t *testing.T, ahead *time.Duration) *engine {
	t.Helper()
	return engineAt(t, func() time.Time { return time.Now().Add(*ahead) })
}

// engineAt is an engine that tells this time.
func engineAt(t *testing.T, now func() time.Time) *engine {
	t.Helper()
	return answering(t, func(w http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.URL.Path, "/info") {
			json.NewEncoder(w).Encode(map[string]string{"SystemTime": now().Format(time.RFC3339Nano)})
		}
	})
}

// timeKeeper remembers the times of events.
type timeKeeper struct {
	deaf
	times []int64
}

func (s *timeKeeper) Event(e history.Event) { s.times = append(s.times, e.Time) }

func TestTheEnginesClockIsTakenOffItsNodesTimes(t *testing.T) {
	for _, ahead := range []time.Duration{0, 2 * time.Hour, -3 * time.Hour} { // no stall of the test's machine is as long
		s := &timeKeeper{}
		c := &cluster{cfg: servers.Config{Sink: s, Logf: t.Logf}, engine: engineAhead(t, &ahead)}
		c.setClock(t.Context(), time.Minute)
		now := time.Now().UnixNano()
		c.cfg.Sink.Event(history.Event{Node: 1, Time: now + int64(ahead)})
		c.cfg.Sink.Event(history.Event{Time: now}) // an observation of the driver
		if off := time.Duration(s.times[0] - now).Abs(); off > time.Hour || ahead == 0 && off > 0 {
			t.Errorf("with a clock %s ahead a node's time is off by %s", ahead, off)
		}
		if s.times[1] != now {
			t.Errorf("with a clock %s ahead the driver's own time was changed", ahead)
		}
		if err := c.checkClock(t.Context(), time.Minute); err != nil {
			t.Errorf("a clock that stays %s ahead: %v", ahead, err)
		}
		ahead += time.Hour
		if err := c.checkClock(t.Context(), time.Minute); err == nil || !strings.Contains(err.Error(), "moved by 1h0m0") && !strings.Contains(err.Error(), "moved by 59m59") {
			t.Errorf("a clock that moved by an hour: %v", err)
		}
	}
}

// Engines answer several who ask at once with what they told the first.
func TestAnAnswerOlderThanItsQuestion(t *testing.T) {
	asked := 0
	e := engineAt(t, func() time.Time {
		if asked++; asked == 2 {
			return time.Now().Add(-time.Hour)
		}
		return time.Now()
	})
	if d, err := e.clock(t.Context(), time.Minute); err != nil || d.matters() {
		t.Errorf("%+v, %v", d, err)
	}
}
