package protocol

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
)

func TestADeletionWhoseIDIsGoneIsAnswered(t *testing.T) {
	for code, want := range map[int16]history.Outcome{codeUnknownTopicID: history.OK, CodeRequestTimedOut: history.Unknown} {
		op := &history.Operation{Meta: &history.MetaOp{Kind: history.MetaDelete, Name: "t"}}
		MetaAnswer(op, &kmsg.DeleteTopicsResponse{Topics: []kmsg.DeleteTopicsResponseTopic{{Topic: new("t"), ErrorCode: code}}})
		if op.Outcome != want || op.Meta.Code != code {
			t.Errorf("%s: the outcome is %s, and the code %d", CodeName(code), op.Outcome, op.Meta.Code)
		}
	}
}
