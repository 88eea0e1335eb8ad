package coverage

import (
	"slices"
	"strings"
	"time"

	"soak/chaos"
	"soak/checkers/internal/judge"
	"soak/history"
)

// rowMixed begins the names of the rows about an upgrade.
const rowMixed = "seconds of mixed releases with "

// releases finds out what each release has done in an upgrade, while the other ran beside it. A
// node that only follows sends none of the requests on which two releases could disagree.
type releases struct {
	duties  map[duty]bool
	writers map[string][]int32 // by transactional id: the leaders of its open transaction
}

// duty is something that a node has done in one second.
type duty struct {
	role   string
	node   int32
	peer   int32 // of a marker: the leader that gets it
	second int64
}

// The roles. The history does not show whether a share coordinator has done any work.
const (
	roleLeader       = "leaders"
	roleGroups       = "group coordinators"
	roleTransactions = "transaction coordinators"
	roleMarkers      = "markers"
)

func (r *releases) add(op *history.Operation) {
	if op.Outcome != history.OK || op.Node <= 0 {
		return
	}
	if r.duties == nil {
		r.duties, r.writers = map[duty]bool{}, map[string][]int32{}
	}
	note := func(role string, peer int32) {
		r.duties[duty{role, op.Node, peer, op.Invoke / int64(time.Second)}] = true
	}
	if op.Produce != nil {
		note(roleLeader, 0)
	}
	switch role, _, is := op.Coordinated(); {
	case is && role == history.GroupCoordinator:
		note(roleGroups, 0)
	case is && role == history.TransactionCoordinator:
		note(roleTransactions, 0)
	}
	switch p, is := op.Payload().(*history.TxnRequestOp); {
	case !is:
	case p.Request == history.RequestProduce && !slices.Contains(r.writers[p.TransactionalID], op.Node):
		r.writers[p.TransactionalID] = append(r.writers[p.TransactionalID], op.Node)
	case p.Request == history.RequestEndTxn:
		for _, leader := range r.writers[p.TransactionalID] {
			note(roleMarkers, leader)
		}
		delete(r.writers, p.TransactionalID)
	}
}

// The releases of a node.
const (
	oldRelease = "old"
	newRelease = "new"
)

// releaseIn is that of a node throughout a second; "" while it changes.
func releaseIn(second int64, node int32, faults []*history.Fault) string {
	from, to := second*int64(time.Second), (second+1)*int64(time.Second)
	release, since := oldRelease, int64(0)
	for _, f := range faults {
		switch {
		case !slices.Contains(f.Nodes, node) || f.Asked >= to || f.Asked < since:
		case f.Healed == 0 || f.Healed > from:
			return ""
		case chaos.KindOf(f.Kind).Upgrades():
			release, since = newRelease, f.Asked
		default:
			release, since = oldRelease, f.Asked
		}
	}
	return release
}

// rows has two for each role that the load has used. None is needed, as a scenario may upgrade its
// nodes in one go.
func (r *releases) rows(all []*history.Fault, nodes []int32) (rows []judge.Measure) {
	changes := slices.DeleteFunc(slices.Clone(all), func(f *history.Fault) bool {
		return chaos.KindOf(f.Kind).Release == chaos.SameRelease || !f.Proven()
	})
	if len(changes) == 0 || len(nodes) < 2 {
		return nil
	}
	used, seconds := map[string]bool{}, map[string]map[int64]bool{}
	for d := range r.duties {
		used[d.role] = true
		own, others := releaseIn(d.second, d.node, changes), nodes
		if d.role == roleMarkers {
			others = []int32{d.peer}
		}
		beside := func(id int32) bool { return !slices.Contains([]string{"", own}, releaseIn(d.second, id, changes)) }
		if name := dutyName(d.role, own); own != "" && slices.ContainsFunc(others, beside) {
			if seconds[name] == nil {
				seconds[name] = map[int64]bool{}
			}
			seconds[name][d.second] = true
		}
	}
	for _, role := range []string{roleLeader, roleGroups, roleTransactions, roleMarkers} {
		for _, release := range []string{oldRelease, newRelease} {
			if name := dutyName(role, release); used[role] {
				rows = append(rows, judge.Measure{Name: rowMixed + name, Seen: int64(len(seconds[name]))})
			}
		}
	}
	return rows
}

func dutyName(role, release string) string {
	switch {
	case role != roleMarkers:
		return release + " " + role
	case release == oldRelease:
		return "markers from old nodes to new ones"
	}
	return "markers from new nodes to old ones"
}

// MixedCaveat says what an upgrade has not reached; "" if it has reached all.
func MixedCaveat(rows []judge.Measure) string {
	var unreached []string
	for _, m := range rows {
		if name, is := strings.CutPrefix(m.Name, rowMixed); is && m.Seen == 0 {
			unreached = append(unreached, name)
		}
	}
	if unreached == nil {
		return ""
	}
	return "not reached while both releases ran: " + strings.Join(unreached, ", ")
}
