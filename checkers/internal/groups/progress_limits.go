package groups

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"soak/checkers/internal/judge"
	"soak/history"
)

// limitCodes are the errors by which a setting of a healthy cluster keeps members from working.
var limitCodes = []int16{
	kerr.InvalidSessionTimeout.Code, kerr.GroupMaxSizeReached.Code, kerr.InconsistentGroupProtocol.Code,
	kerr.OffsetMetadataTooLarge.Code, kerr.InvalidCommitOffsetSize.Code,
	kerr.GroupAuthorizationFailed.Code, kerr.TopicAuthorizationFailed.Code, kerr.TransactionalIDAuthorizationFailed.Code,
}

// limitRuns are the times in which members got such an error, and never a success, for one type of
// request.
type limitRuns struct {
	failureRuns
	accepted int64 // when that request first succeeded; 0: never
}

// noteLimit takes an attempt of a member.
func (g *groupCourse) noteLimit(op *history.Operation, a *history.Attempt) {
	l, who := g.limits[a.Request], g.members[op.Client]
	if l == nil {
		l = new(limitRuns)
		g.limits[a.Request] = l
	}
	joins := a.Request == history.RequestJoinGroup || a.Request == history.RequestGroupHeartbeat
	switch {
	case op.Outcome == history.OK:
		if l.succeed(op); l.accepted == 0 {
			l.accepted = op.Complete
		}
		who.admitted = who.admitted || joins
	case !slices.Contains(limitCodes, a.Code):
	case !joins:
		l.fail(op)
	default:
		// A member that is in the group must get all partitions, whoever else is kept out.
		if who.admitted = false; !g.hasAdmitted() {
			l.fail(op)
		}
	}
}

func (g *groupCourse) hasAdmitted() bool {
	for _, m := range g.members {
		if m.admitted {
			return true
		}
	}
	return false
}

// limited are a setting's grounds for a time that reached a bound. They count only if it would not
// have without the refusals.
func (c *groupProgress) limited(g *groupCourse, w judge.Window, excepted []judge.Window, bound int64) []judge.Grounds {
	for _, request := range slices.Sorted(maps.Keys(g.limits)) {
		l := g.limits[request]
		for _, r := range l.runs {
			if r.Within(w).Length() <= 0 || outside(w, excepted, []judge.Window{r.Window}) >= bound {
				continue
			}
			if why := c.settingBehind(g, r, l.accepted != 0 && l.accepted <= r.From); why != "" {
				why = fmt.Sprintf("its members got %s to %s; %s", r.last.Error, request, why)
				return []judge.Grounds{{Excuse: judge.ExcuseSetting, Place: "group " + g.name, Window: r.Window, Why: why}}
			}
		}
	}
	return nil
}

// settingBehind is "" if the cluster has shown that no setting of its own refuses the members.
func (c *groupProgress) settingBehind(g *groupCourse, r failureRun, acceptedBefore bool) string {
	t, code := c.Traits(), r.last.Attempt().Code
	switch {
	case code == kerr.InvalidSessionTimeout.Code && t.AllowsSession(time.Duration(g.session)):
		return ""
	case acceptedBefore && t.OwnCluster && (code == kerr.InvalidSessionTimeout.Code || code == kerr.InconsistentGroupProtocol.Code):
		return "" // all members of a group ask for the same, and nobody has changed a setting
	}
	return t.SettingBehind(code, acceptedBefore)
}
