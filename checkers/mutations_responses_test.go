package checkers

import (
	"path/filepath"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/checkers/internal/responses"
	"soak/history"
	"soak/history/traffic"
	"soak/internal/testkit/longtest"
)

var mutationsOfResponses = []judgetest.Mutation{
	{Name: "producers without a successor are fenced", Kind: judge.KindFatalError, Change: refuseAll(kmsg.EndTxn, kerr.ProducerFenced)},
	{Name: "writes in order are out of order", Kind: judge.KindFatalError, Change: refuseAll(kmsg.Produce, kerr.OutOfOrderSequenceNumber)},
	{Name: "writes time out at once", Kind: judge.KindGroundless, Change: refuseAll(kmsg.Produce, kerr.RequestTimedOut)},
	{Name: "offsets in the log are out of range", Kind: judge.KindFatalError, Change: refuseAll(kmsg.Fetch, kerr.OffsetOutOfRange)},
	{Name: "living members are unknown", Kind: judge.KindFatalError, Change: refuseAll(kmsg.Heartbeat, kerr.UnknownMemberID)},
	{Name: "heartbeats get an error of producers", Kind: judge.KindUnlisted, Change: refuseAll(kmsg.Heartbeat, kerr.InvalidTxnState)},
	{Name: "sound batches are corrupt", Kind: judge.KindGroundless, Change: refuseAll(kmsg.Produce, kerr.CorruptMessage)},
	{Name: "known producers are unknown", Kind: judge.KindFatalError, Change: refuseAll(kmsg.Produce, kerr.UnknownProducerID)},
	{Name: "leaders deny that they lead", Kind: judge.KindGroundless, Change: refuseAll(kmsg.Fetch, kerr.NotLeaderForPartition)},
	{Name: "writes meet an exception", Kind: judge.KindFatalError, Change: refuseAll(kmsg.Produce, kerr.UnknownServerError)},
	{Name: "the coordinator denies its role", Kind: judge.KindGroundless, Change: refuseAll(kmsg.OffsetCommit, kerr.NotCoordinator)},
	{Name: "the coordinator loads for ever", Kind: judge.KindGroundless, Change: refuseAll(kmsg.OffsetCommit, kerr.CoordinatorLoadInProgress)},
}

// Neither a user's settings nor the lack of a metadata log hides these mutations.
func TestWrongResponsesAreFoundOnEachKindOfCluster(t *testing.T) {
	longtest.Medium(t)
	for name, as := range map[string]func(*judgetest.Story){"with settings": withHarmlessConfig, "attached": asAttached} {
		t.Run(name, func(t *testing.T) {
			original := recorded(t, filepath.Join(recordedDir, Responses))
			as(original)
			judgetest.Wants(t, original.Verdict(responses.Responses), Holds, "had a reason")
			for _, m := range mutationsOfResponses {
				s := *original
				s.Traffic = nil
				for _, r := range original.Traffic {
					if r.Exchange != nil {
						r = &traffic.Record{Exchange: new(*r.Exchange)}
						r.Exchange.Items = slices.Clone(r.Exchange.Items)
					}
					s.Traffic = append(s.Traffic, r)
				}
				m.Change(&s)
				if v := s.Verdict(responses.Responses); !m.Noticed(v) {
					t.Errorf("%s: %s: %s", m.Name, v.Outcome, v.Reason)
				}
			}
		})
	}
}

func withHarmlessConfig(s *judgetest.Story) {
	if s.Run.Server != nil {
		s.Run.Server.Config, s.Run.Server.Settings = "server.properties", map[string]string{"num.io.threads": "4"}
	}
}

// asAttached leaves of the events only what polls show of the record topic.
func asAttached(s *judgetest.Story) {
	attached, topic := &history.Attached{BrokenBy: "commands of nodes.yaml"}, &s.Run.RecordTopics[0]
	for _, id := range s.Run.NodeIDs() {
		attached.Brokers = append(attached.Brokers, history.Broker{ID: id})
	}
	events := s.Events
	s.Run.Server, s.Run.Attached, s.Run.Contract.MinISR, topic.MinISR, s.Events = nil, attached, 0, 0, nil
	for _, e := range events {
		a, is := e.Body.(*history.Apply)
		if !is {
			continue
		}
		for _, ch := range a.Changes {
			if ch.Topic == topic.Name {
				s.Event(0, &history.PartitionSeen{Topic: ch.Topic, Partition: ch.Partition, Leader: ch.Leader, LeaderEpoch: ch.LeaderEpoch, ISR: ch.ISR, Replicas: ch.Replicas}).Time = e.Time
			}
		}
	}
}

// refuseAll gives an error to every request of a type that had none.
func refuseAll(key kmsg.Key, e *kerr.Error) func(*judgetest.Story) {
	return func(s *judgetest.Story) {
		for _, r := range s.Traffic {
			switch x := r.Exchange; {
			case x == nil || x.Request != traffic.Request(key) || !x.OK():
			case len(x.Items) > 0:
				x.Items[0].Code = e.Code
			case key != kmsg.Produce && key != kmsg.Fetch:
				x.Code, x.Granted = e.Code, nil
			}
		}
	}
}
