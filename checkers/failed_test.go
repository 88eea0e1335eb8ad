package checkers

import (
	"slices"
	"strings"
	"testing"

	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/checkers/internal/topics"
	"soak/history"
)

// A server refuses every write and every creation. Its logs are empty, and no topic ever exists.
func TestACheckerWhoseOperationsAllFailedHasJudgedNothing(t *testing.T) {
	s := judgetest.CalmRun()
	s.Run.Nodes, s.Run.Server, s.Run.Readers = 3, &history.Server{Profile: "mine", Failover: 10e9, RequestTimeout: 3e9}, 1
	for _, op := range s.Ops {
		if op.Produce != nil {
			op.Outcome, op.Error, op.Produce.Offsets, op.Produce.Idempotent = history.Failed, "POLICY_VIOLATION", nil, true
		} else {
			op.Consume.From, op.Consume.To, op.Consume.High, op.Consume.Spans = 0, 0, 0, nil
		}
	}
	for node := int32(1); node <= 3; node++ {
		at := s.Run.Phase("drain").Start
		s.Op(history.Operation{Node: node, Invoke: at, Complete: at + 1, Drain: &history.DrainOp{Topic: "orders", Replica: node, End: true}})
	}
	for at := int64(10); at < 100; at += 10 {
		refused := judgetest.With(judgetest.Meta(history.MetaCreate, at, at+1, history.MetaOp{Code: 38}), history.Failed)
		refused.Error = "INVALID_REPLICATION_FACTOR"
		s.Op(refused)
		s.Op(judgetest.Meta(history.MetaDelete, at+2, at+3, history.MetaOp{Code: judgetest.UnknownTopicCode}))
	}
	if v := s.Verdict(topics.LinearizableMetadata); !strings.HasSuffix(v.Reason, "9 creations got INVALID_REPLICATION_FACTOR") {
		t.Errorf("%s: %s", v.Outcome, v.Reason)
	}
	for i, e := range shipped {
		if !e.Needs.In(&s.Run) {
			continue
		}
		before := slices.DeleteFunc(slices.Clone(shipped[:i]), func(e *judge.Entry) bool { return e.ID != AckedRecords })
		if v := s.Verdict(e, before...); v.Outcome == Holds {
			t.Errorf("%s holds: %s", e.ID, v.Reason)
		}
	}
}
