package app

import (
	"fmt"
	"time"

	"soak/history"
	"soak/workloads/app/internal/traffic"
)

// FaultUpgrade takes the cluster through the phases of an upgrade.
const FaultUpgrade = "upgrade"

// noNode is down while the levels are finalized.
const noNode = -1

// Upgrader changes the release of a cluster's nodes. Each function returns when its fault has taken
// effect, with another that ends the fault, as Env.KillNode does.
type Upgrader struct {
	Nodes              []int32
	Upgrade, Downgrade func(node int32) (restart func() (history.Fault, error), err error)
	// Finalize is nil if the server has no feature levels.
	Finalize func() (end func() (history.Fault, error), err error)
}

func hasNewRelease(r *trial, _ traffic.Facts) string {
	return unless(r.env.Upgrader != nil, "it needs --to")
}

// eachPhase upgrades each node, goes back, upgrades again, and finalizes.
func eachPhase(r *trial, _ traffic.Facts) (all []turn) {
	u := r.env.Upgrader
	for _, roll := range []struct {
		words string
		stop  func(int32) (func() (history.Fault, error), error)
	}{{"to the new release", u.Upgrade}, {"back", u.Downgrade}, {"forward again", u.Upgrade}} {
		for _, node := range u.Nodes {
			all = append(all, turn{target: fmt.Sprintf("n%d %s", node, roll.words), do: func(r *trial, a *attempt) error {
				return r.stopNode(a, node, a.fault.Target, func() (func() (history.Fault, error), error) { return roll.stop(node) })
			}})
		}
	}
	if u.Finalize == nil {
		return all
	}
	return append(all, turn{target: "finalized", do: func(r *trial, a *attempt) error {
		const settles = 10 * time.Second // clients learn of the new levels
		if err := r.stopNode(a, noNode, a.fault.Target, u.Finalize); err != nil {
			return err
		}
		return r.pause(settles)
	}})
}
