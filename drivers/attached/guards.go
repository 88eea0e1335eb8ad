package attached

import (
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"

	"soak/internal/kafka/admin"
)

// Guard is a safety rule of runs that break brokers. While one cannot see the cluster, nothing is
// broken, unless Breaks.Unguarded names it.
type Guard string

// The guards.
const (
	GuardQuorum  Guard = "quorum"   // the controllers keep their majority
	GuardTopics  Guard = "topics"   // only topics that were announced stop taking writes
	GuardCatchUp Guard = "catch-up" // a fault begins only when all replicas are in sync
)

// ParseGuard reads a guard's name.
func ParseGuard(name string) (Guard, error) {
	if g := Guard(name); g.risk() != "" {
		return g, nil
	}
	return "", fmt.Errorf("%q is no guard: want %s, %s or %s", name, GuardQuorum, GuardTopics, GuardCatchUp)
}

// risk is what can happen while the guard is blind.
func (g Guard) risk() string {
	switch g {
	case GuardQuorum:
		return "a fault may take the controllers' majority"
	case GuardTopics:
		return "topics may stop that were not announced"
	case GuardCatchUp:
		return "a fault may begin while replicas still catch up"
	}
	return ""
}

// Refusal says why a cluster is not broken.
type Refusal struct {
	Guard Guard // "" if the plan itself is impossible
	Why   string
	Hint  string // the permission or flag that helps
}

func (r *Refusal) Error() string { return r.Why + "; " + r.Hint }

// Advice returns the hint.
func (r *Refusal) Advice() string { return r.Hint }

// blind is the refusal of a guard that cannot see.
func (g Guard) blind(why, remedy string) *Refusal {
	hint := fmt.Sprintf("--unguarded %s accepts that %s", g, g.risk())
	if remedy != "" {
		hint = remedy + "; or " + hint
	}
	return &Refusal{Guard: g, Why: "soak cannot see " + why, Hint: hint}
}

// failed is the refusal of a guard whose request has failed.
func (g Guard) failed(what string, err error, permission string) *Refusal {
	if errors.Is(err, kerr.ClusterAuthorizationFailed) || errors.Is(err, kerr.TopicAuthorizationFailed) {
		return g.blind(what+": permission is missing", allow(permission))
	}
	return g.blind(what+": "+err.Error(), "try again once soak inspect gets all its answers")
}

// allow advises a permission on the cluster or on all topics.
func allow(permission string) string {
	return "allow " + permission + " (read docs/your-cluster.md first: " + admin.LocksOut + ")"
}

// waives reports whether the user accepts that a guard is blind.
func (b *Breaks) waives(g Guard) bool { return slices.Contains(b.Unguarded, g) }
