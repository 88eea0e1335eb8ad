package groups

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"

	"soak/checkers/internal/judge"
	"soak/history"
)

func TestAGroupThatASettingKeepsOutIsNotTested(t *testing.T) {
	// Member a has a session of 6 s. The group never commits anything.
	stuck := func(steps ...func(groupStory)) func(groupStory) {
		return func(s groupStory) {
			s.changes(0, "a", history.MemberStarted, history.ProtocolEager)
			s.writes(9, 0)
			s.waits(300, false, 0)
			s.waits(331, true, 0)
			for _, step := range steps {
				step(s)
			}
		}
	}
	gets := func(request history.Request, code *kerr.Error, from, to float64) func(groupStory) {
		return func(s groupStory) { s.sends(request, from, to, code.Code) }
	}
	const join = history.RequestJoinGroup
	refused := gets(join, kerr.InvalidSessionTimeout, 2, 362)
	joins := func(at float64, member string) func(groupStory) {
		return func(s groupStory) {
			if member != "a" {
				s.changes(0, member, history.MemberStarted, history.ProtocolEager)
			}
			s.record(at, member, 1, history.OK, &history.GroupRequestOp{Attempt: history.Attempt{Request: join}, Membership: history.Membership{Group: "g"}})
		}
	}
	kafka := func(least, most string) func(groupStory) {
		return func(s groupStory) {
			bounds := map[string]string{"group.min.session.timeout.ms": least, "group.max.session.timeout.ms": most}
			s.Run.Server = &history.Server{Profile: "kafka", MetadataLog: true, Settings: bounds, Effective: bounds}
		}
	}
	unread := func(s groupStory) { s.Run.Attached = &history.Attached{} }
	const unknown, stayed = "settings are not known", "stayed at"
	judgeGroupCases(t, GroupProgress.Make, []groupCase{
		{"the session is too short", stuck(kafka("30000", "45000"), refused), judge.Inconclusive, "session.timeout.ms can cause that", ""},
		{"the session is too long", stuck(kafka("1000", "5000"), refused), judge.Inconclusive, "session.timeout.ms can cause that", ""},
		{"the settings cannot be read", stuck(unread, refused), judge.Inconclusive, unknown, ""},
		{"the group is full", stuck(unread, gets(join, kerr.GroupMaxSizeReached, 2, 362)), judge.Inconclusive, "group.*max.size", ""},
		{"commits are too large", stuck(unread, joins(1, "a"), gets(history.RequestOffsetCommit, kerr.OffsetMetadataTooLarge, 2, 362)), judge.Inconclusive, "offset.metadata.max.bytes", ""},
		{"its owner may have changed a setting", stuck(unread, joins(1, "a"), refused), judge.Inconclusive, unknown, ""},

		{"the session is within the stated bounds", stuck(kafka("6000", "45000"), refused), judge.Violated, stayed, judge.KindGroupStuck},
		{"the server has no such setting", stuck(refused), judge.Violated, stayed, judge.KindGroupStuck},
		{"the same session was taken before", stuck(kafka("", ""), joins(1, "a"), refused), judge.Violated, stayed, judge.KindGroupStuck},
		{"another member has joined", stuck(unread, joins(1, "b"), refused), judge.Violated, stayed, judge.KindGroupStuck},
		{"the member has joined in the end", stuck(unread, gets(join, kerr.InvalidSessionTimeout, 2, 335), joins(336, "a")), judge.Violated, stayed, judge.KindGroupStuck},
		{"no setting causes the error", stuck(unread, gets(join, kerr.UnknownMemberID, 2, 362)), judge.Violated, stayed, judge.KindGroupStuck},
	})
}
