package run

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"soak/chaos/runloop"
	"soak/history"
	"soak/servers"
)

// On a busy machine, a broker of Kafka takes more than a minute to start.
func TestHealWaitsLongerForTheServerOfAProfile(t *testing.T) {
	for _, server := range []*servers.Profile{nil, {}} {
		synctest.Test(t, func(t *testing.T) {
			s := &Session{r: &Run{o: Options{Server: server}}, inputs: make(chan runloop.Input, 1), changed: make(chan struct{})}
			defer time.AfterFunc(90*time.Second, func() {
				s.update(func() { s.over = map[int]history.Fault{1: {ID: 1, Healed: 1}} })
			}).Stop()
			if _, err := s.Heal(1); (err == nil) != (server != nil) || err != nil && !strings.Contains(err.Error(), "no answer within 50s") {
				t.Errorf("with a profile %t: %v", server != nil, err)
			}
		})
	}
}
