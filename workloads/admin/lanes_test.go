package admin

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/workloads/internal/client"
	"soak/workloads/lane"
)

// stubborn is a server that keeps a member in each group, and drops each change of a config. Its
// topics have one partition.
type stubborn struct {
	lane.Client
	now   int64
	ops   []*history.Operation
	notes []string
}

func (s *stubborn) Note(format string, args ...any) {
	s.notes = append(s.notes, fmt.Sprintf(format, args...))
}

func (s *stubborn) LeaveOut(_, format string, args ...any) { s.Note(format, args...) }

func (s *stubborn) Now() int64                   { return s.now }
func (s *stubborn) Sleep(d time.Duration)        { s.now += int64(d) }
func (s *stubborn) LoadOver() bool               { return s.now > int64(3*time.Minute) }
func (s *stubborn) Record(op *history.Operation) { s.ops = append(s.ops, op) }

func (s *stubborn) Ask(_ int32, req kmsg.Request, _ time.Duration) (kmsg.Response, error) {
	s.Sleep(time.Millisecond)
	resp := req.ResponseKind()
	switch r := resp.(type) {
	case *kmsg.ApiVersionsResponse:
		for key := range int16(kmsg.MaxKey) {
			r.ApiKeys = append(r.ApiKeys, kmsg.ApiVersionsResponseApiKey{ApiKey: key, MaxVersion: 6})
		}
	case *kmsg.DeleteGroupsResponse:
		r.Groups = []kmsg.DeleteGroupsResponseGroup{{ErrorCode: kerr.NonEmptyGroup.Code}}
	case *kmsg.OffsetDeleteResponse:
		refused := []kmsg.OffsetDeleteResponseTopicPartition{{ErrorCode: kerr.GroupSubscribedToTopic.Code}}
		r.Topics = []kmsg.OffsetDeleteResponseTopic{{Partitions: refused}}
	case *kmsg.CreateTopicsResponse:
		for _, t := range req.(*kmsg.CreateTopicsRequest).Topics {
			r.Topics = append(r.Topics, kmsg.CreateTopicsResponseTopic{Topic: t.Topic})
		}
	case *kmsg.MetadataResponse:
		r.Topics = []kmsg.MetadataResponseTopic{{Partitions: make([]kmsg.MetadataResponseTopicPartition, 1)}}
	case *kmsg.DescribeConfigsResponse:
		r.Resources = make([]kmsg.DescribeConfigsResponseResource, 1)
	case *kmsg.AlterConfigsResponse:
		r.Resources = make([]kmsg.AlterConfigsResponseResource, 1)
	case *kmsg.IncrementalAlterConfigsResponse:
		r.Resources = make([]kmsg.IncrementalAlterConfigsResponseResource, 1)
	case *kmsg.CreatePartitionsResponse:
		r.Topics = make([]kmsg.CreatePartitionsResponseTopic, 1)
	case *kmsg.DeleteTopicsResponse:
		r.Topics = make([]kmsg.DeleteTopicsResponseTopic, 1)
	}
	return resp, nil
}

func recorded(object history.AdminObject, run func(*adminClient)) []*history.Operation {
	s, team := new(stubborn), &client.Team{Site: lane.Site{Seed: 1, Nodes: []int32{1}, Foreign: true}}
	team.Lane("admin", func(v *client.Client) {
		run(&adminClient{Client: v, every: 100 * time.Millisecond, object: object, noMembers: new(bool)})
	}).Run(s)
	return s.ops
}

func TestARefusalShowsAMemberThatTheClientDoesNotKnow(t *testing.T) {
	for name, request := range map[string]func(*group){"DeleteGroups": (*group).delete, "OffsetDelete": (*group).deleteOffset} {
		for member, want := range map[string]bool{"": true, "m1": false} {
			ops := recorded(history.AdminGroup, func(c *adminClient) { request(&group{adminClient: c, member: member}) })
			shown := slices.ContainsFunc(ops, func(op *history.Operation) bool {
				return op.Outcome == history.OK && slices.Contains(op.Payload().(*history.AdminOp).Saw, isNot(members, ""))
			})
			if shown != want {
				t.Errorf("%s with the member %q: a member is shown: %t", name, member, shown)
			}
		}
	}
}

func TestATopicThatLagsGetsItsTimeBeforeItIsDeleted(t *testing.T) {
	var changed, described int64
	for _, op := range recorded(history.AdminTopic, (*adminClient).keepTopics) {
		switch p := op.Payload().(*history.AdminOp); {
		case p.Request == "DeleteTopics":
			if waited := time.Duration(described - changed); waited < catchUp {
				t.Errorf("its configs were last described %s after the last change", waited)
			}
			return
		case p.Sets != nil:
			changed = op.Complete
		case p.Request == "DescribeConfigs":
			described = op.Invoke
		}
	}
	t.Error("no topic was deleted")
}

func TestATopicThatStaysBehindIsDescribedAgainAtTheEnd(t *testing.T) {
	final := map[string]bool{}
	for _, op := range recorded(history.AdminTopic, (*adminClient).keepTopics) {
		if p := op.Payload().(*history.AdminOp); p.Final {
			final[p.Name] = true
		}
	}
	if !final["admin.to1"] || !final["admin.to2"] || final["admin.to3"] {
		t.Errorf("described at the end: %v", final)
	}
}

// The server describes no group, so the client never gets to a change.
func TestAScriptThatChangesNothingSaysSo(t *testing.T) {
	s := new(stubborn)
	for _, l := range (&settings{Every: time.Second, Groups: true}).Lanes(lane.Site{Seed: 1, Nodes: []int32{1}, Foreign: true}) {
		if l.Client == "admin-groups" {
			l.Run(s)
		}
	}
	if len(s.notes) != 1 || !strings.Contains(s.notes[0], "has not tested changes of a group") {
		t.Errorf("notes: %q", s.notes)
	}
}
