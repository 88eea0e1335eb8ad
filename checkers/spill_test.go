package checkers

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"soak/checkers/internal/index"
	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/checkers/internal/records"
	"soak/history"
	"soak/internal/testkit/longtest"
)

// smallSpill uses its file after a few records, has small blocks, and compares a few offsets at a
// time.
func smallSpill(run *history.Run, dir string, file index.File) *judge.Shared {
	s := judgetest.NewShared(run, &index.Storage{Dirs: []string{dir}, Limit: 200, Block: 100, File: file})
	s.OffsetsAtOnce, s.FetchesAtOnce = 16, 3
	return s
}

// brokenRun draws a history of sends, fetches and final reads with many violations.
func brokenRun(t *rapid.T) *judgetest.Story {
	s := judgetest.NewStory()
	s.Run.Nodes = 3
	s.Run.RecordTopics = []history.TopicInfo{{Name: "orders", Partitions: 2, Replicas: []int32{1, 2}}}
	s.Run.Contract.Idempotent = true
	rare := func(what string) bool { return rapid.IntRange(0, 24).Draw(t, what) == 0 }
	type put struct {
		producer uint32
		seq      uint64
	}
	log := map[int32][]put{}
	next := map[put]uint64{}
	s.Run.Phases = []history.Phase{{Name: "start", Start: 1, End: 2}, {Name: "steady", Start: s.Now, End: s.Now + 1<<50}}
	for range rapid.IntRange(1, 60).Draw(t, "operations") {
		p, by := rapid.Int32Range(0, 1).Draw(t, "partition"), rapid.Uint32Range(1, 2).Draw(t, "producer")
		if rapid.IntRange(0, 3).Draw(t, "fetch") == 0 && len(log[p]) > 0 {
			from := rapid.IntRange(0, len(log[p])-1).Draw(t, "from")
			f := &history.ConsumeOp{Topic: "orders", Partition: p, From: int64(from), To: int64(len(log[p])), High: int64(len(log[p]))}
			for at := from; at < len(log[p]); at++ {
				f.Spans = append(f.Spans, history.Span{Offset: int64(at), Producer: log[p][at].producer, Incarnation: 1, Seq: log[p][at].seq, Count: 1})
			}
			if rare("low") {
				f.High--
			}
			s.Op(history.Operation{Node: 1, Consume: f})
			continue
		}
		count := rapid.Int32Range(1, 3).Draw(t, "count")
		op := history.Operation{Client: fmt.Sprint("produce-", by), Produce: &history.ProduceOp{Topic: "orders", Partition: p, Producer: by, Incarnation: 1, FirstSeq: next[put{by, uint64(p)}], Count: count,
			Acks: -1, Acked: -1, Idempotent: by == 1}}
		if rare("again") && op.Produce.FirstSeq > 0 {
			op.Produce.FirstSeq--
		}
		first := int64(len(log[p]))
		if rare("back") && first > 2 {
			first -= 2
		}
		fate := rapid.IntRange(0, 9).Draw(t, "fate")
		for i := range int64(count) {
			if fate < 8 {
				op.Produce.Offsets = append(op.Produce.Offsets, first+i)
			}
			if fate != 9 || rare("visible") {
				log[p] = append(log[p], put{by, op.Produce.FirstSeq + uint64(i)})
			}
		}
		next[put{by, uint64(p)}] = op.Produce.FirstSeq + uint64(count)
		switch fate {
		case 8:
			op.Outcome = history.Unknown
		case 9:
			op.Outcome, op.Error = history.Failed, "NOT_LEADER_OR_FOLLOWER"
		}
		s.Op(op)
	}
	for p := range int32(2) {
		for node := int32(1); node <= 2; node++ {
			d := &history.DrainOp{Topic: "orders", Partition: p, Replica: node, High: int64(len(log[p])), LogEnd: int64(len(log[p]))}
			if rare("log start") { // topics without retention
				d.LogStart = int64(len(log[p]))
			}
			for at, x := range log[p] {
				switch {
				case rare("hole"):
				case rare("other"):
					d.Spans = append(d.Spans, history.Span{Offset: int64(at), Producer: x.producer, Incarnation: 1, Seq: x.seq + 1, Count: 1})
				case rare("bad"):
					d.Bad = append(d.Bad, history.BadRecord{Offset: int64(at), Why: "corrupt"})
				default:
					d.Spans = append(d.Spans, history.Span{Offset: int64(at), Producer: x.producer, Incarnation: 1, Seq: x.seq, Count: 1})
				}
				if d.To = int64(at) + 1; at%5 == 4 && at+1 < len(log[p]) {
					s.Op(history.Operation{Node: node, Drain: d})
					d = &history.DrainOp{Topic: "orders", Partition: p, Replica: node, From: d.To, High: d.High, LogEnd: d.LogEnd}
				}
			}
			d.End = true
			s.Op(history.Operation{Node: node, Drain: d})
		}
	}
	return s
}

// Records in a spill give the same verdict as records in memory, with the same violations and
// evidence.
func TestASpilledRunIsJudgedAsOneInMemory(t *testing.T) {
	longtest.Medium(t)
	dir := t.TempDir()
	kinds := map[string]bool{}
	rapid.Check(t, func(t *rapid.T) {
		s := brokenRun(t)
		feed := func(of *judge.Shared) *Report {
			f := newFeeder(judgetest.IntakeOf(of), newOn(of))
			for _, op := range s.Ops {
				f.Operation(op)
			}
			return f.Report()
		}
		want := feed(judgetest.NewShared(&s.Run, nil))
		for _, stretch := range []int64{judge.AuditStretch, 16} {
			small := smallSpill(&s.Run, dir, nil)
			small.OffsetsAtOnce = stretch
			got := feed(small)
			if judgetest.IntakeOf(small).Builder.Err() != nil {
				t.Fatal(judgetest.IntakeOf(small).Builder.Err())
			}
			judgetest.IntakeOf(small).Builder.Close()
			if d := cmp.Diff(want, got); d != "" {
				t.Fatalf("%d offsets at a time: %s", stretch, d)
			}
		}
		for _, v := range want.Verdicts {
			for _, x := range v.Violations {
				kinds[x.Kind] = true
			}
		}
	})
	for _, kind := range []string{KindInconsistent, records.KindHole, judge.KindPhantom, records.KindCorrupt, judge.KindDuplicate, judge.KindRealTime, judge.KindSendOrder, judge.KindReadChanged, records.KindStaleRead, records.KindFailedVisible, judge.KindRetainedTooShort} {
		if !kinds[kind] {
			t.Errorf("no run was drawn in which %s was found", kind)
		}
	}
	if left, err := filepath.Glob(filepath.Join(dir, "*")); err != nil || len(left) > 0 {
		t.Errorf("left behind: %v, %v", left, err)
	}
}

// smallDisk has room for a number of bytes.
type smallDisk struct {
	data []byte
	room int
}

func (d *smallDisk) Write(b []byte) (int, error) {
	if n := d.room - len(d.data); n < len(b) {
		d.data = append(d.data, b[:n]...)
		return n, syscall.ENOSPC
	}
	d.data = append(d.data, b...)
	return len(b), nil
}

func (d *smallDisk) ReadAt(b []byte, at int64) (int, error) {
	return bytes.NewReader(d.data).ReadAt(b, at)
}

func (d *smallDisk) Close() error { return nil }

// A disk that fills up in the middle of a block does not change the verdict: the rest is judged
// from memory.
func TestADiskThatFillsUpChangesNoVerdict(t *testing.T) {
	filled := 0
	rapid.Check(t, func(t *rapid.T) {
		s := brokenRun(t)
		feed := func(of *judge.Shared) *Report {
			f := newFeeder(judgetest.IntakeOf(of), newOn(of))
			for _, op := range s.Ops {
				f.Operation(op)
			}
			return f.Report()
		}
		disk := &smallDisk{room: rapid.IntRange(0, 3000).Draw(t, "room")}
		small := smallSpill(&s.Run, "", disk)
		want, got := feed(judgetest.NewShared(&s.Run, nil)), feed(small)
		if judgetest.IntakeOf(small).Builder.Err() != nil {
			t.Fatal(judgetest.IntakeOf(small).Builder.Err())
		}
		if d := cmp.Diff(want, got); d != "" {
			t.Fatalf("with room for %d bytes: %s", disk.room, d)
		}
		if len(disk.data) == disk.room && disk.room > 0 {
			filled++
		}
	})
	if filled == 0 {
		t.Error("no disk was drawn that filled up")
	}
}

// If no file can be created or written, the run is judged in memory, with the same verdict. If
// written data cannot be read, there is no verdict, and the error says so.
func TestNoRoomForWhatMustWait(t *testing.T) {
	for _, missing := range []bool{false, true} {
		s := goodRun()
		if missing {
			s.Run.RecordTopics = append(s.Run.RecordTopics, history.TopicInfo{Name: "gone", Partitions: 1, Replicas: []int32{1}})
			s.Op(history.Operation{Produce: &history.ProduceOp{Topic: "gone", Producer: 7, Incarnation: 1, Count: 1, Acks: -1, Acked: -1, Offsets: []int64{0}}})
			s.Op(history.Operation{Node: 1, Drain: &history.DrainOp{Topic: "gone", Replica: 1, End: true}})
		}
		dir := folder(t, s)
		want, _, err := Judge(dir, &s.Run)
		if err != nil || (want.Outcome == Violated) != missing {
			t.Fatalf("%+v, %v", want, err)
		}
		same := func(of *judge.Shared) {
			t.Helper()
			got, _, err := judgeOn(dir, judgetest.IntakeOf(of))
			if err != nil {
				t.Fatal(err)
			}
			if d := cmp.Diff(want, got); d != "" {
				t.Error(d)
			}
		}
		same(smallSpill(&s.Run, filepath.Join(t.TempDir(), "nowhere"), nil))
		same(smallSpill(&s.Run, "", &smallDisk{})) // no room at all

		file, err := os.OpenFile(os.DevNull, os.O_RDWR, 0)
		if err != nil {
			t.Fatal(err)
		}
		of := smallSpill(&s.Run, "", file)
		if _, _, err := judgeOn(dir, judgetest.IntakeOf(of)); err == nil || !strings.Contains(err.Error(), "reading the records that wait to be judged") {
			t.Errorf("%v", err)
		}
	}
}
