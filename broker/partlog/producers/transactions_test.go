package producers

import (
	"math/rand/v2"
	"slices"
	"testing"

	"soak/broker/partlog/batch"
)

func inTransaction(id, offset int64) batch.Header {
	return batch.Header{BaseOffset: offset, Attributes: 0x10, ProducerID: id, Records: 1}
}

func marker(t *testing.T, id, offset int64, epoch int16, m batch.Marker) batch.Header {
	t.Helper()
	b := batch.NewMarker(id, epoch, m, 1)
	batch.SetOffsetAndEpoch(b, offset, 0)
	h, err := batch.Parse(b)
	if err != nil || h.Marker != m {
		t.Fatalf("the marker %v reads as %v: %v", m, h.Marker, err)
	}
	return h
}

// The table is compared with a list of all transactions, at every high watermark and range.
func TestStableOffsetAndAbortedTransactionsFollowFromTheLog(t *testing.T) {
	const end = 40
	for seed := range uint64(50) {
		random, table := rand.New(rand.NewPCG(seed, 0)), New(0)
		first := map[int64]int64{}
		var all, aborted []Span
		for offset := range int64(end) {
			id := random.Int64N(4)
			begin, open := first[id]
			switch commit := random.IntN(2) == 0; {
			case open && random.IntN(2) == 0:
				table.Add(marker(t, id, offset, 0, batch.Marker{Commit: commit, Number: 1}))
				delete(first, id)
				all = append(all, Span{id, begin, offset})
				if !commit {
					aborted = append(aborted, Span{id, begin, offset})
				}
			case !open:
				first[id] = offset
				fallthrough
			default:
				table.Add(inTransaction(id, offset))
			}
		}
		for id, begin := range first {
			all = append(all, Span{id, begin, end})
		}
		for hw := range int64(end + 1) {
			want := hw
			for _, s := range all {
				if s.Marker >= hw {
					want = min(want, s.First)
				}
			}
			from := random.Int64N(hw + 1)
			table.Settle(0, from*int64(seed%2))
			if got := table.LastStable(hw); got != want {
				t.Fatalf("seed %d, high watermark %d: stable below %d, want %d", seed, hw, got, want)
			}
			overlap := slices.DeleteFunc(slices.Clone(aborted), func(s Span) bool { return s.Marker < from || s.First >= hw })
			if got := table.Aborted(from, hw); !slices.Equal(got, overlap) {
				t.Fatalf("seed %d, %d to %d: aborted %v, want %v", seed, from, hw, got, overlap)
			}
		}
	}
}

func TestAProducerWithAnOpenTransactionIsNotForgotten(t *testing.T) {
	table := New(2)
	table.Add(inTransaction(1, 0))
	for id := int64(2); id < 9; id++ {
		table.Add(batch.Header{BaseOffset: id, ProducerID: id, Records: 1})
	}
	if s := table.Status(1); s.First != 0 || table.Len() != 2 {
		t.Errorf("of %d producers, the first is %+v", table.Len(), s)
	}
}

func TestAMarkerOfANewEpochFencesAndBeginsSequencesAnew(t *testing.T) {
	table := New(0)
	table.Add(inTransaction(1, 0))
	table.Add(marker(t, 1, 1, 0, batch.Marker{Number: 1}))
	want := func(epoch int16, sequence int32, verdict Verdict) {
		t.Helper()
		if got, _ := table.Judge(batch.Header{ProducerID: 1, ProducerEpoch: epoch, BaseSequence: sequence, Records: 1}); got != verdict {
			t.Errorf("epoch %d, sequence %d: verdict %d, want %d", epoch, sequence, got, verdict)
		}
	}
	want(0, 1, Append)
	table.Add(marker(t, 1, 2, 1, batch.Marker{Number: 2}))
	want(0, 1, Fenced)
	want(1, 1, Unknown)
	want(1, 0, Append)
}
