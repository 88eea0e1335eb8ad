package sim

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"soak/chaos/scenario"
	"soak/internal/node/vfs"
	"soak/workloads/gen"
)

// Nearly all disk operations append, so a crash in the next one never meets a half-made segment or
// a half-done compaction. With Sim.CrashSites, a disk-crash waits for a call that changes a name or
// a length.

const saltSites = 0x7369746573 // "sites"

// siteWithin is how long a crash waits for its call. Then any operation will do.
const siteWithin = 3 * time.Second

// crashSite is what an armed crash waits for.
type crashSite struct {
	calls []vfs.Op
	raft  bool  // in the raft log's folder, else anywhere
	skip  int   // so many such calls pass first
	until int64 // 0: the crash waits for no call

	met  int64 // when the call began; 0: it has not come
	what string
}

func (s *sim) drawSite(n *node) crashSite {
	if !s.mix.CrashSites {
		return crashSite{}
	}
	r := gen.NewRand(mix(s.seed, saltSites, uint64(n.id), uint64(s.now)))
	create, rare := []vfs.Op{vfs.OpCreate, vfs.OpMkdir}, []vfs.Op{vfs.OpRename, vfs.OpRemove, vfs.OpTruncate}
	return crashSite{calls: gen.Pick(r, create, rare), raft: r.OneIn(2), skip: gen.Pick(r, 0, 0, 1, 2), until: s.now + int64(siteWithin)}
}

// see is shown each call of the node's file system.
func (c *crashSite) see(op vfs.Op, path string, at int64) {
	if c.met != 0 || !slices.Contains(c.calls, op) || c.raft && !strings.Contains(path, "/raft/") {
		return
	}
	if c.skip--; c.skip < 0 {
		c.met, c.what = at, fmt.Sprintf("%s of %s", op, path)
	}
}

// crashAtSite crashes a node soon after the call that it waited for, and before its operation ends.
// Where every write is synced, half of these crashes are power losses.
func (n *node) crashAtSite(f *fault, end int64) {
	s, site, life := n.s, n.site, n.life
	r := gen.NewRand(mix(s.seed, saltSites, uint64(n.id), uint64(site.met)))
	at := min(end, site.met+int64(r.Scaled(10*time.Microsecond, max(20*time.Microsecond, time.Duration(end-site.met)))))
	power := r.OneIn(2) && s.o.Scenario.Flush != scenario.FlushNone
	s.at(at, func() {
		if n.life != life || f.healed {
			return
		}
		how := "killed"
		if power {
			how = "power lost"
			n.down()
			n.fs.PowerLoss(s.now, s.powerChoice(n))
			s.exit(n, how, -1, true)
		} else {
			s.kill(n)
		}
		f.hold(n)
		s.prove(f, fmt.Sprintf("n%d: %s %d µs after the %s", n.id, how, (at-site.met)/1000, site.what), 1)
	})
}
