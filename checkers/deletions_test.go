package checkers

import (
	"fmt"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"

	"soak/checkers/internal/judgetest"
	"soak/history"
)

// Each topic is deleted by two clients, and one of them gets an error. Up to 0.5.0, the clients
// stored UNKNOWN_TOPIC_ID as an unknown outcome.
func TestADeletionThatLosesARace(t *testing.T) {
	for _, c := range []struct {
		name          string
		code          *kerr.Error
		stored        history.Outcome
		winner        int64 // milliseconds from the loser's call to the winner's
		quiet, topics Outcome
	}{
		{"its id is gone", kerr.UnknownTopicID, history.OK, 0, Holds, Holds},
		{"the same in an older history", kerr.UnknownTopicID, history.Unknown, 0, Holds, Holds},
		{"its id is gone, yet the topic is deleted later", kerr.UnknownTopicID, history.Unknown, 20, Holds, Violated},
		{"it times out", kerr.RequestTimedOut, history.Unknown, 0, Violated, Holds},
	} {
		s := judgetest.NewStory()
		s.Run.Server = &history.Server{Profile: "kafka", MetadataLog: true}
		s.Run.Phases = []history.Phase{{Name: "steady", Start: 1e9, End: 60e9}, {Name: "drain", Start: 60e9, End: 61e9}}
		s.Now = 61e9
		s.Leads(1, 1)
		f := NewFeeder(&s.Run)
		f.Event(s.Events[0])
		for i := range int64(60) {
			at, name := 20_000+100*i, fmt.Sprint("t", i)
			loser := judgetest.Meta(history.MetaDelete, at+10, at+15, history.MetaOp{Name: name, Code: c.code.Code})
			if loser.Outcome = c.stored; c.stored != history.OK {
				loser.Error = c.code.Message
			}
			f.Operation(s.Op(judgetest.Meta(history.MetaCreate, at, at+5, history.MetaOp{Name: name})))
			f.Operation(s.Op(loser))
			f.Operation(s.Op(judgetest.Meta(history.MetaDelete, at+10+c.winner, at+16+c.winner, history.MetaOp{Name: name})))
		}
		want := map[string]Outcome{"errors-quiet": c.quiet, "linearizable-metadata": c.topics}
		for _, v := range f.Report().Verdicts {
			if outcome, is := want[v.Checker]; is && v.Outcome != outcome {
				t.Errorf("%s: %s is %s: %s", c.name, v.Checker, v.Outcome, v.Reason)
			}
		}
	}
}
