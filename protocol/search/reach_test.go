package search_test

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/request"
	"soak/internal/testkit/longtest"
	"soak/protocol/search"
)

func TestASliceMeetsRefusalsInEachVersionAndInOutages(t *testing.T) {
	longtest.Medium(t)
	met := map[string]bool{}
	o := options(t, func(_ *tampered, req kmsg.Request, resp kmsg.Response) error {
		for _, code := range request.Codes(resp) {
			met[fmt.Sprint(req.Key(), req.GetVersion(), code)], met[fmt.Sprint(req.Key(), code)] = true, true
		}
		return nil
	})
	o.Sequences = 300 // as in the scenario full
	everywhere := map[kmsg.Key]*kerr.Error{
		kmsg.OffsetFetch: kerr.NotCoordinator, kmsg.OffsetCommit: kerr.OffsetMetadataTooLarge, kmsg.Heartbeat: kerr.NotCoordinator,
		kmsg.Produce: kerr.InvalidRequiredAcks, kmsg.ListOffsets: kerr.NotLeaderForPartition, kmsg.JoinGroup: kerr.InvalidSessionTimeout,
	}
	for _, v := range run(t, o).Tallies {
		for key, refusal := range everywhere {
			if v.Request == key.Name() && v.Why == "" && !met[fmt.Sprint(int16(key), v.Version, refusal.Code)] {
				t.Errorf("%s v%d never got %s", v.Request, v.Version, refusal.Message)
			}
		}
	}
	for key, refusal := range map[kmsg.Key]*kerr.Error{kmsg.Produce: kerr.NotEnoughReplicas, kmsg.Metadata: kerr.LeaderNotAvailable} {
		if !met[fmt.Sprint(int16(key), refusal.Code)] {
			t.Errorf("%s never got %s", key.Name(), refusal.Message)
		}
	}
}

const (
	strict = `CreateTopics v7 {Topics: [{Topic: $c, NumPartitions: 1, ReplicationFactor: 3, Configs: [{Name: "min.insync.replicas", Value: "3"}]}]}`
	lone   = `CreateTopics v7 {Topics: [{Topic: $c, NumPartitions: -1, ReplicationFactor: -1, ReplicaAssignment: [{Replicas: [$broker(3)]}]}]}`
)

func TestACrashAtAnAssignmentGetsItsSequence(t *testing.T) {
	o := options(t, func(c *tampered, req kmsg.Request, _ kmsg.Response) error {
		if r, is := req.(*kmsg.CreateTopicsRequest); is && len(r.Topics[0].ReplicaAssignment) > 0 {
			c.crash = errors.New("panic")
			return search.ErrClosed
		}
		return nil
	})
	o.Steps = of(lone)
	if found := harmful(run(t, o)); len(found) != 1 || found[0].Signature != "CreateTopics:crash" {
		t.Errorf("got %+v", found)
	}
}

func TestATopicThatNeedsABrokerMustNotServeWithoutIt(t *testing.T) {
	for topic, refusal := range map[string]*kerr.Error{strict: kerr.NotEnoughReplicas, lone: kerr.NotLeaderForPartition} {
		o := options(t, instead(kmsg.Produce, refusal, success))
		o.Steps = of(topic, killOne, write)
		if found := harmful(run(t, o)); len(found) != 1 || found[0].Signature != "Produce:NONE-for-"+refusal.Message {
			t.Errorf("%s: %+v", topic, found)
		}
	}
}

func TestAFinalizedFeatureMustBeSupported(t *testing.T) {
	o := options(t, on(func(r *kmsg.ApiVersionsResponse) { r.SupportedFeatures = nil }))
	for version, want := range map[int][]string{3: nil, 4: {"FinalizedButUnsupported"}} {
		o.Steps = of(fmt.Sprintf(`ApiVersions v%d {ClientSoftwareName: "a", ClientSoftwareVersion: "1"}`, version))
		var fields []string
		for _, f := range run(t, o).Findings {
			fields = append(fields, f.Field)
		}
		if !slices.Equal(fields, want) {
			t.Errorf("v%d: %q differ", version, fields)
		}
	}
}

func TestAFirstRequestMustNotBeForgottenOnEachNewCluster(t *testing.T) {
	for clusters, want := range map[int][]string{2: nil, 3: {"FindCoordinator:first-unanswered"}} {
		o := options(t, func(c *tampered, req kmsg.Request, _ kmsg.Response) error {
			cluster := fmt.Sprint(c.renewals)
			if req.Key() != int16(kmsg.FindCoordinator) || c.notes[cluster] || c.renewals >= clusters {
				return nil
			}
			c.notes[cluster] = true
			return search.ErrWaiting
		})
		o.Sequences = 1
		var got []string
		for _, f := range harmful(run(t, o)) {
			got = append(got, f.Signature)
		}
		if !slices.Equal(got, want) {
			t.Errorf("forgotten on %d clusters: found %q, want %q", clusters, got, want)
		}
	}
}

func TestARestartDuringAnOutageBringsTheLastBrokerBack(t *testing.T) {
	o := options(t, nil)
	o.Steps = of(lone, write, killOne, read, killAll, read)
	if r := run(t, o); len(r.Findings) > 0 || r.Open > 0 {
		t.Errorf("the unchanged broker: %+v %q", r.Findings, r.Notes)
	}
	steps := o.Steps
	o = options(t, func(c *tampered, req kmsg.Request, resp kmsg.Response) error {
		if !c.restarted {
			return nil
		}
		return instead(kmsg.Fetch, success, kerr.NotLeaderForPartition)(c, req, resp)
	})
	if o.Steps = steps; len(harmful(run(t, o))) != 1 {
		t.Error("a partition that stays offline is not found")
	}
}

func TestAGroupAbove64KiBThatARestartLosesIsFound(t *testing.T) {
	longtest.Medium(t)
	isLarge := func(m kmsg.DescribeGroupsResponseGroupMember) bool {
		return len(m.ProtocolMetadata)+len(m.MemberAssignment) > 64<<10
	}
	o := options(t, func(c *tampered, _ kmsg.Request, resp kmsg.Response) error {
		described, isDescription := resp.(*kmsg.DescribeGroupsResponse)
		if !isDescription || !c.restarted {
			return nil
		}
		for i, g := range described.Groups {
			described.Groups[i].Members = slices.DeleteFunc(g.Members, isLarge)
		}
		return nil
	})
	o.Sequences, o.FailFast = 300, true // as in the scenario full
	if found := harmful(run(t, o)); len(found) == 0 {
		t.Error("nothing was found")
	}
}
