package results

import (
	"html"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"

	"soak/checkers"
	"soak/history"
	"soak/internal/testkit/longtest"
	"soak/results/measure"
	"soak/results/words"
)

// recounted are the figures of a verdict, found in the plainest way.
type recounted struct{ outage, acked, faults, topicOps, transactions int64 }

func recount(t *testing.T, dir string, run *history.Run) (n recounted) {
	from, to := run.Phase("steady").Start, run.Phase("drain").Start
	acks := map[history.TopicPartition][]int64{}
	_, err := history.ReadFolder(dir, history.Handler{
		Fault: func(f *history.Fault) error {
			if f.Effective != 0 {
				n.faults++
			}
			return nil
		},
		Operation: func(op *history.Operation) error {
			switch p := op.Payload().(type) {
			case *history.ProduceOp:
				if op.Outcome != history.OK {
					break
				}
				n.acked += int64(p.Count)
				if in := (history.TopicPartition{Topic: p.Topic, Partition: p.Partition}); from <= op.Complete && op.Complete < to && !op.Sticky() {
					acks[in] = append(acks[in], op.Complete)
				}
			case *history.MetaOp:
				if p.Owner == "metadata" && (op.Outcome == history.OK || p.Code == kerr.UnknownTopicID.Code) {
					n.topicOps++
				}
			case *history.TransactionOp:
				if slices.ContainsFunc(p.Writes, func(w history.TxnWrite) bool { return w.Outcome == history.OK }) {
					n.transactions++
				}
			}
			return nil
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	for _, topic := range run.RecordTopics {
		for p := int32(0); p < topic.Partitions && topic.Idle == 0 && len(acks) > 0; p++ {
			times := append(acks[history.TopicPartition{Topic: topic.Name, Partition: p}], from, to)
			slices.Sort(times)
			for i := 1; i < len(times); i++ {
				n.outage = max(n.outage, times[i]-times[i-1])
			}
		}
	}
	return n
}

func TestTheVerdictsFiguresAreThoseOfTheHistory(t *testing.T) {
	longtest.Medium(t)
	const kafka = "../checkers/testdata/kafka/"
	for _, c := range []struct {
		name, source string
		change       func(run *history.Run)
	}{
		{"the reference broker", "reference", nil},
		{"a profile", kafka + "profile", nil},
		{"transactions", kafka + "coordinators", nil},
		{"an attached cluster", kafka + "watched", nil},
		{"an outage at the start, without a fault", "reference", func(run *history.Run) {
			run.Phases[slices.IndexFunc(run.Phases, func(p history.Phase) bool { return p.Name == "steady" })].Start -= 6e9
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir := t.TempDir()
			if err := os.CopyFS(dir, os.DirFS(c.source)); err != nil {
				t.Fatal(err)
			}
			f, err := Open("", dir)
			if err != nil {
				t.Fatal(err)
			}
			run, err := f.Run()
			if err != nil {
				t.Fatal(err)
			}
			if c.change != nil {
				c.change(run)
			}
			j, err := JudgeRun(f, run)
			if err != nil {
				t.Fatal(err)
			}
			n := recount(t, dir, run)
			figures := []string{"longest write outage of a partition was " + words.Length(n.outage), words.Count(n.acked) + " acknowledged", ": " + words.Count(n.faults) + " "}
			for _, v := range j.Report.Verdicts {
				switch {
				case v.Outcome != checkers.Holds:
				case v.Checker == checkers.LinearizableMetadata:
					figures = append(figures, words.Plural(n.topicOps, "operation")+" linearizable")
				case v.Checker == checkers.TxnAtomic:
					if v.Checked != n.transactions {
						t.Errorf("%d transactions were checked, and the history has %d", v.Checked, n.transactions)
					}
				}
			}
			if j.Report.Outcome != checkers.Holds { // its summary has no figures
				figures = nil
			}
			for _, file := range []string{SummaryFile, JUnitFile, ReportFile} {
				text := html.UnescapeString(readAll(t, filepath.Join(dir, file)))
				for _, figure := range figures {
					if !strings.Contains(text, figure) {
						t.Errorf("%s lacks %q: %s", file, figure, j.Report.Sentence)
					}
				}
			}
			m, err := measure.Of(dir, run, j.Report) // which runs.jsonl stores
			if err != nil {
				t.Fatal(err)
			}
			if got := m.Value(measure.LongestOutage).Value; math.Abs(got*1e9-float64(n.outage)) > 1e3 {
				t.Errorf("the measure is %v s, and the recount %d ns", got, n.outage)
			}
			if slowest := m.Value(measure.RecoveryMax); slowest.Known {
				cell := ">" + words.Length(int64(math.Round(slowest.Value*1e9))) + "<"
				_, section, _ := strings.Cut(readAll(t, filepath.Join(dir, ReportFile)), "time to recover")
				if table, _, _ := strings.Cut(section, "</table>"); !strings.Contains(table, cell) {
					t.Errorf("recovery_max is %s, and the page has %s", cell, table)
				}
			}
		})
	}
}
