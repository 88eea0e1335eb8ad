package families

import (
	"context"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"
	"unicode"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/protocol/internal/show"
)

func TestEachFamilyHasWordsForItsTitles(t *testing.T) {
	if worded := slices.Sorted(maps.Keys(wordings)); !slices.Equal(worded, Names()) {
		t.Error(worded)
	}
}

func TestAReassignmentIsOddOnlyIfItNamesAPartitionTwice(t *testing.T) {
	for second, want := range map[int32]string{
		0: "a reassignment that names a partition twice loses a replica",
		1: "a reassignment loses a replica",
	} {
		synctest.Test(t, func(t *testing.T) {
			s := open(t, "reassignments", &forgetful{}, 1)
			req := &kmsg.AlterPartitionAssignmentsRequest{}
			for _, partition := range []int32{0, second} {
				move := kmsg.AlterPartitionAssignmentsRequestTopicPartition{Partition: partition, Replicas: []int32{1, 2, 3, 4}}
				req.Topics = append(req.Topics, kmsg.AlterPartitionAssignmentsRequestTopic{
					Topic: topic, Partitions: []kmsg.AlterPartitionAssignmentsRequestTopicPartition{move},
				})
			}
			s.record(s.family.rows[0].effects(exchange{req: req}), accepted, new(drawing).sent(req))
			s.Check(t.Context(), patience)
			f := s.Breaches()[0].Facts
			isShown := f.Sent == show.Request(req) && strings.Contains(f.Received, `"[1 2 3]" instead of "[1 2 3 4]"`)
			if f.Title != want || (f.Odd != "") != (second == 0) || f.Field != "Replicas" || f.Object != topic || !isShown {
				t.Errorf("%+v", f)
			}
		})
	}
}

func TestAPlainRequestIsOddOnlyIfAnOddOneHasSpoiledItsObject(t *testing.T) {
	for name, c := range map[string]struct {
		oddGroup          string
		worksAgain, isOdd bool
	}{
		"the same group":       {"g", false, true},
		"another group":        {"h", false, false},
		"the group works anew": {"g", true, false},
	} {
		inBubble(t, name, func(t *testing.T) {
			s := open(t, "share-offsets", &forgetful{}, 1)
			odd := &drawing{oddFields: []string{"Partition"}}
			s.record([]effect{{"k", "v"}}, accepted, odd.sent(&kmsg.AlterShareGroupOffsetsRequest{GroupID: c.oddGroup}))
			time.Sleep(time.Second)
			s.accuse(new(drawing).sent(&kmsg.DeleteGroupsRequest{Version: 2, Groups: []string{"g"}}), nil, nil)
			if c.worksAgain {
				s.record(nil, accepted, new(drawing).sent(&kmsg.DeleteGroupsRequest{Groups: []string{"g"}}))
			}
			if b := s.Breaches()[0]; (b.Facts.Odd != "") != c.isOdd || b.Subject != "DeleteGroups" {
				t.Errorf("%+v", b)
			}
		})
	}
}

func TestAPlainJoinThatHangsIsOddOnlyAfterAnOddOne(t *testing.T) {
	const afterOdd = "an earlier JoinGroup with odd Metadata, odd Reason"
	for name, c := range map[string]struct {
		oddCame                  outcome
		worksBetween, worksLater bool
		want                     string
	}{
		"the odd one hangs":       {unanswered, false, false, afterOdd},
		"the odd one is accepted": {accepted, false, false, afterOdd},
		"its member leaves later": {unanswered, false, true, afterOdd},
		"the odd one is refused":  {refused, false, false, "an earlier JoinGroup with odd Reason"},
		"a join works in between": {unanswered, true, false, ""},
	} {
		inBubble(t, name, func(t *testing.T) {
			s := open(t, "stray-members", &forgetful{}, 1)
			join := func(odd ...string) *sentRequest {
				return (&drawing{oddFields: odd}).sent(&kmsg.JoinGroupRequest{Version: 9, Group: "g"})
			}
			s.record(nil, c.oddCame, join("Metadata"))
			s.record(nil, unanswered, join("Reason"))
			if c.worksBetween {
				s.record(nil, accepted, join())
			}
			s.accuse(join(), nil, context.DeadlineExceeded)
			if c.worksLater {
				s.record(nil, accepted, join())
			}
			if got := s.Breaches()[0].Facts.Odd; got != c.want {
				t.Errorf("odd is %q, want %q", got, c.want)
			}
		})
	}
}

func TestAWrongDescriptionIsOddOnlyIfItsChangeHasNotWorkedSinceAnOddOne(t *testing.T) {
	const afterOdd = "an earlier AlterShareGroupOffsets with odd Partition"
	for name, c := range map[string]struct {
		oddGroup string
		between  facts // before a deletion that works; nil if there is none
		want     string
	}{
		"the same group":          {"g", nil, afterOdd},
		"another group":           {"h", nil, ""},
		"a deletion of nothing":   {"g", facts{}, afterOdd},
		"a deletion of an offset": {"g", facts{"offset": "1"}, ""},
	} {
		inBubble(t, name, func(t *testing.T) {
			s := open(t, "share-offsets", &forgetful{}, 1)
			deleteAndCheck := func(before, after facts) {
				s.ledger = ledgerOf(before)
				s.family.describe = func(context.Context, int32) (facts, error) { return after, nil }
				s.record([]effect{{"offset", absent}}, accepted, new(drawing).sent(&kmsg.DeleteShareGroupOffsetsRequest{GroupID: "g"}))
				s.Check(t.Context(), patience)
			}
			odd := &drawing{oddFields: []string{"Partition"}}
			s.record([]effect{{"k", "v"}}, unclear, odd.sent(&kmsg.AlterShareGroupOffsetsRequest{GroupID: c.oddGroup}))
			if c.between != nil {
				deleteAndCheck(c.between, facts{})
			}
			deleteAndCheck(facts{"offset": "1"}, facts{"offset": "1"})
			if b := s.Breaches()[0]; b.Rule != Undescribed || b.Facts.Odd != c.want {
				t.Errorf("%+v", b)
			}
		})
	}
}

func TestAVersionIsOddOnlyIfThoseOfClientsWork(t *testing.T) {
	for failsBelow, isOdd := range map[int16]bool{6: true, 100: false} {
		synctest.Test(t, func(t *testing.T) {
			s := open(t, "committed-offsets", changing(func(r *kmsg.OffsetCommitResponse) {
				if r.Version < failsBelow {
					failed := []kmsg.OffsetCommitResponseTopicPartition{{ErrorCode: kerr.UnknownServerError.Code}}
					r.Topics = []kmsg.OffsetCommitResponseTopic{{Partitions: failed}}
				}
			}), 1)
			for range 100 {
				s.step(t.Context(), s.Brokers(), false)
			}
			if slices.ContainsFunc(s.Breaches(), func(b Breach) bool { return strings.HasPrefix(b.Facts.Odd, "version") }) != isOdd {
				t.Errorf("below version %d: %+v", failsBelow, s.Breaches())
			}
		})
	}
}

func TestOnlyASettingThatTheServerDescribesIsChanged(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := open(t, "topic-settings", changing(func(r *kmsg.DescribeConfigsResponse) {
			only := kmsg.DescribeConfigsResponseResourceConfig{Name: "segment.ms", Source: kmsg.ConfigSourceDefaultConfig}
			r.Resources = []kmsg.DescribeConfigsResponseResource{{Configs: []kmsg.DescribeConfigsResponseResourceConfig{only}}}
		}), 1)
		s.Explore(t.Context(), time.Hour)
		wantBreach(t, s, Undescribed, "segment.ms")
		if len(s.Notes()) != 1 || !strings.Contains(s.Notes()[0], "preallocate") {
			t.Error(s.Notes())
		}
	})
}

func TestOrdinaryTextsHaveNoControlCharacter(t *testing.T) {
	d := &drawing{Rand: rand.New(rand.NewPCG(1, 0))}
	texts := slices.Clone(nameStyles)
	for range 100 {
		texts = append(texts, d.letters())
	}
	if strings.ContainsFunc(strings.Join(texts, ""), unicode.IsControl) {
		t.Errorf("%q", texts)
	}
}

func TestNoSmallQuotaHasANameThatMayMeanTheDefault(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		drawn := 0
		for _, req := range drawMany(t, "quotas", 3) {
			alter, isAlter := req.(*kmsg.AlterClientQuotasRequest)
			if !isAlter {
				continue
			}
			for _, entry := range alter.Entries {
				if name := entry.Entity[0].Name; name == nil || *name != "" || len(entry.Ops) == 0 {
					continue
				}
				drawn++
				if entry.Ops[0].Value < 1e9 {
					t.Fatal(show.Request(req))
				}
			}
		}
		if drawn == 0 {
			t.Error("no entity has an empty name")
		}
	})
}

func TestNoCompressionMayBeDescribedAsNone(t *testing.T) {
	s := open(t, "topic-settings", new(forgetful), 1)
	s.Client = changing(func(r *kmsg.DescribeConfigsResponse) {
		r.Resources = []kmsg.DescribeConfigsResponseResource{{ResourceName: s.Topic, Configs: []kmsg.DescribeConfigsResponseResourceConfig{
			{Name: "compression.type", Value: new("none"), Source: kmsg.ConfigSourceDynamicTopicConfig},
		}}}
	})
	described, err := topicSettings(s).describe(t.Context(), 1)
	if err != nil || described[settingKey(s.Topic, "compression.type")] != "uncompressed" {
		t.Error(described, err)
	}
}
