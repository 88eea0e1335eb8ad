package docker

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/testcontainers/testcontainers-go"

	"soak/chaos"
	"soak/internal/testkit/longtest"
)

// A slow node is one whose quota the kernel enforces, and not one whose engine has taken the order.
func TestAQuotaCountsOnceItIsEnforced(t *testing.T) {
	longtest.Medium(t)
	for name, obeys := range map[string]bool{"enforced": true, "ignored": false} {
		t.Run(name, func(t *testing.T) {
			var mu sync.Mutex
			var quotas []int64
			periods := 5 // of an earlier fault
			api := answering(t, func(w http.ResponseWriter, r *http.Request) {
				mu.Lock()
				defer mu.Unlock()
				if strings.HasSuffix(r.URL.Path, "/containers/a/update") {
					var u struct{ CPUPeriod, CPUQuota int64 }
					if err := json.NewDecoder(r.Body).Decode(&u); err != nil || u.CPUPeriod != 100_000 {
						t.Errorf("asked for %+v, %v", u, err)
					}
					quotas = append(quotas, u.CPUQuota)
				}
				if obeys && len(quotas) > 0 && quotas[len(quotas)-1] > 0 {
					periods++
				}
				fmt.Fprintf(w, `{"cpu_stats": {"throttling_data": {"periods": %d}}}`, periods)
			})
			c := laidOut(3)
			c.engine = api
			n := c.nodes[0]
			n.containers, n.current = []*testcontainers.DockerContainer{{ID: "a"}}, &life{of: n, ended: make(chan struct{})}
			measured := make(chan struct{})
			go func() {
				defer close(measured)
				for t.Context().Err() == nil {
					fmt.Fprintln(n.collector, `{"time":"","msg":"stats","cores":0.01}`)
					time.Sleep(time.Millisecond)
				}
			}()
			t.Cleanup(func() { <-measured })

			evidence, err := c.Inject(t.Context(), chaos.Spec{ID: 1, Kind: chaos.SlowNode, Nodes: []int32{1}, Parameters: chaos.Parameters{Factor: 20}})
			if obeys != (err == nil) || obeys != (len(evidence) == 2) || err != nil && !errors.Is(err, chaos.ErrLapsed) {
				t.Errorf("evidence %v, %v", evidence, err)
			}
			if _, err := c.Probe(t.Context(), 1); obeys != (err == nil) {
				t.Errorf("probe: %v", err)
			}
			if e, err := c.Heal(t.Context(), 1); err != nil || len(e) != 1 || e[0].Phase != "after" {
				t.Errorf("healing: %v, %v", e, err)
			}
			if !slices.Equal(quotas, []int64{5000, -1}) {
				t.Errorf("quotas of %v µs", quotas)
			}
		})
	}
}
