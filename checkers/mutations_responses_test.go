package checkers

import (
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/checkers/internal/judgetest"
	"soak/history/traffic"
)

var mutationsOfResponses = []judgetest.Mutation{
	{Name: "producers without a successor are fenced", Kind: KindFatalError, Change: refuseAll(kmsg.EndTxn, kerr.ProducerFenced)},
	{Name: "writes in order are out of order", Kind: KindFatalError, Change: refuseAll(kmsg.Produce, kerr.OutOfOrderSequenceNumber)},
	{Name: "writes time out at once", Kind: KindGroundlessError, Change: refuseAll(kmsg.Produce, kerr.RequestTimedOut)},
	{Name: "offsets in the log are out of range", Kind: KindFatalError, Change: refuseAll(kmsg.Fetch, kerr.OffsetOutOfRange)},
	{Name: "living members are unknown", Kind: KindFatalError, Change: refuseAll(kmsg.Heartbeat, kerr.UnknownMemberID)},
	{Name: "heartbeats get an error of producers", Kind: KindUnlistedError, Change: refuseAll(kmsg.Heartbeat, kerr.InvalidTxnState)},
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
