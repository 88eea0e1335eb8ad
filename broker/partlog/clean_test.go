package partlog_test

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"pgregory.net/rapid"

	"soak/broker/internal/compact"
	"soak/broker/internal/stored"
	"soak/broker/partlog"
	"soak/broker/partlog/batch"
	"soak/broker/partlog/batch/batchtest"
	"soak/broker/partlog/producers"
	"soak/internal/node/vfs"
)

const deleteRetention = 1000

// written is a record as it was appended.
type written struct {
	offset, time int64
	entry        string // as for batchtest.Keyed
}

func (w written) key() string     { key, _, _ := strings.Cut(w.entry, "="); return key }
func (w written) tombstone() bool { return !strings.Contains(w.entry, "=") }

type modelProducer struct {
	epoch            int16
	sequence, number int32
	open             []written
}

// cleanModel is a log on a simulated disk, and what was written to it.
type cleanModel struct {
	fs   *vfs.Sim
	l    *partlog.Log
	opts partlog.Options

	now, everywhere int64
	epoch           int32
	trimmed         bool
	committed       map[int64]written
	producers       [3]modelProducer // the first writes no transactions
	headers         []batch.Header
	table           *producers.Table
}

func must[T any](t *rapid.T, x T, err error) T {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
	return x
}

func (m *cleanModel) open(t *rapid.T) {
	m.fs.Begin(m.fs.End())
	l, err := partlog.Open(m.fs, "log", m.opts)
	m.l = must(t, l, err)
}

func (m *cleanModel) store(t *rapid.T, b []byte) {
	batch.SetOffsetAndEpoch(b, m.l.End(), m.epoch)
	h, err := batch.Parse(b)
	if err = errors.Join(err, m.l.Append(h.BaseOffset, b), m.l.File().Sync(), m.l.Synced()); err != nil {
		t.Fatal(err)
	}
	m.headers = append(m.headers, h)
	m.table.Add(h)
}

func (m *cleanModel) write(t *rapid.T) {
	var entries []string
	var records []written
	for i := range int64(rapid.IntRange(1, 4).Draw(t, "records")) {
		entry := rapid.SampledFrom([]string{"a", "b", "c", "d", "e"}).Draw(t, "key")
		if rapid.IntRange(0, 3).Draw(t, "valued") > 0 {
			entry += fmt.Sprint("=", m.l.End()+i)
		}
		entries, records = append(entries, entry), append(records, written{m.l.End() + i, m.now + i, entry})
	}
	b := batchtest.Keyed(m.now, rapid.SampledFrom([]int8{0, 0, 0, 0, 0, 0, 2, 2, 2, 1, 3, 4}).Draw(t, "codec"), entries...)
	if id := rapid.IntRange(-1, 2).Draw(t, "producer"); id >= 0 {
		p := &m.producers[id]
		batchtest.By(b, int64(id), p.epoch, p.sequence)
		p.sequence += int32(len(entries))
		if id > 0 {
			batchtest.InTransaction(b)
			p.open, records = append(p.open, records...), nil
		}
	}
	m.commit(records)
	m.store(t, b)
}

func (m *cleanModel) commit(records []written) {
	for _, w := range records {
		m.committed[w.offset] = w
	}
}

// end writes a marker: producer 1 speaks the older protocol, producer 2 the current one.
func (m *cleanModel) end(t *rapid.T, id int, commit bool) {
	p := &m.producers[id]
	if p.number++; id == 2 {
		p.epoch, p.sequence = p.epoch+1, 0
	}
	if commit {
		m.commit(p.open)
	}
	p.open = nil
	m.store(t, batch.NewMarker(int64(id), p.epoch, batch.Marker{Commit: commit, Number: p.number}, m.now))
}

// clean begins a pass, by a plan from the log's own producers, as after a restart.
func (m *cleanModel) clean(t *rapid.T) bool {
	table, err := m.l.Producers()
	stable := max(must(t, table, err).LastStable(m.l.End()), m.l.Start())
	begun, err := m.l.Clean(compact.Plan{
		Now: m.now, SegmentAge: 500, Compact: true, Stable: stable, Everywhere: m.everywhere,
		Aborted: table.Aborted(m.l.Start(), stable), DeleteRetention: deleteRetention,
	})
	return must(t, begun, err)
}

func (m *cleanModel) steps(t *rapid.T, n int) (more bool) {
	for more = true; more && n > 0; n-- {
		var err error
		if _, more, err = m.l.CleanOn(); err != nil {
			t.Fatal(err)
		}
	}
	return more
}

// crash ends the process, or takes the power, at an instant since from.
func (m *cleanModel) crash(t *rapid.T, from int64) {
	at := from + (m.fs.End()-from)*int64(mixed(t, "crash")%101)/100
	if seed := mixed(t, "loss"); seed%4 == 0 {
		m.fs.Crash(at)
	} else {
		m.fs.PowerLoss(at, func(c vfs.SimChoice) int {
			seed = seed*6364136223846793005 + 1442695040888963407
			return int(seed>>33) % c.N
		})
	}
	from = m.fs.End()
	m.open(t)
	if rapid.IntRange(0, 3).Draw(t, "again while it opens") == 3 {
		m.crash(t, from)
	}
}

// mixed draws evenly: rapid prefers small numbers.
func mixed(t *rapid.T, label string) uint64 {
	return (rapid.Uint64().Draw(t, label) + 1) * 0x9e3779b97f4a7c15 >> 16
}

// consume has franz-go read the log with read_committed.
func (m *cleanModel) consume(t *rapid.T, table *producers.Table) (got []written) {
	var p kmsg.FetchResponseTopicPartition
	for at := m.l.Start(); at < m.l.End(); {
		data, err := m.l.Read(at, 1<<20)
		hs, bad := batch.ValidateStored(data)
		hs = must(t, hs, errors.Join(err, bad))
		for _, h := range hs {
			if h.BaseOffset > at || m.epochAt(h.BaseOffset) != h.LeaderEpoch || m.epochAt(h.NextOffset()-1) != h.LeaderEpoch {
				t.Fatalf("at offset %d: %+v", at, h)
			}
			at = h.NextOffset()
		}
		p.RecordBatches = append(p.RecordBatches, data...)
	}
	for _, s := range table.Aborted(m.l.Start(), m.l.End()) {
		p.AbortedTransactions = append(p.AbortedTransactions, kmsg.FetchResponseTopicPartitionAbortedTransaction{ProducerID: s.ProducerID, FirstOffset: s.First})
	}
	fp, _ := kgo.ProcessFetchPartition(kgo.ProcessFetchPartitionOpts{Offset: m.l.Start(), IsolationLevel: kgo.ReadCommitted()}, &p, decompressor, nil)
	for _, r := range must(t, fp.Records, fp.Err) {
		w := written{r.Offset, r.Timestamp.UnixMilli(), string(r.Key)}
		if r.Value != nil {
			w.entry += "=" + string(r.Value)
		}
		got = append(got, w)
	}
	return got
}

var decompressor = kgo.DefaultDecompressor()

func (m *cleanModel) epochAt(offset int64) int32 {
	return m.headers[slices.IndexFunc(m.headers, func(h batch.Header) bool { return h.NextOffset() > offset })].LeaderEpoch
}

// check returns the stable records that a consumer gets.
func (m *cleanModel) check(t *rapid.T) []written {
	m.fs.Begin(m.fs.End())
	table, err := m.l.Producers()
	table = must(t, table, err)
	stable := m.table.LastStable(m.l.End())
	got := slices.DeleteFunc(m.consume(t, table), func(w written) bool { return w.offset >= stable })
	have := map[string]written{}
	for _, w := range got {
		if m.committed[w.offset] != w {
			t.Fatalf("read %+v, committed was %+v", w, m.committed[w.offset])
		}
		have[w.key()] = w
	}
	want := map[string]written{}
	for _, offset := range slices.Sorted(maps.Keys(m.committed)) {
		if w := m.committed[offset]; offset >= m.l.Start() && offset < stable {
			want[w.key()] = w
		}
	}
	for key, w := range want {
		last, there := have[key]
		mayGo := w.tombstone() && w.offset < m.everywhere && w.time-3+deleteRetention <= m.now
		if last != w && (there || !mayGo) {
			t.Fatalf("of key %s the last record is %+v, want %+v", key, last, w)
		}
	}
	if !m.trimmed {
		m.checkProducers(t, table)
	}
	return got
}

func (m *cleanModel) checkProducers(t *rapid.T, table *producers.Table) {
	for id := range int64(len(m.producers)) {
		got, want := table.Status(id), m.table.Status(id)
		if got.LastTime = want.LastTime; got != want {
			t.Fatalf("the log says %+v of a producer, want %+v", got, want)
		}
	}
	for _, h := range m.headers {
		if !h.Idempotent() || h.Control() {
			continue
		}
		verdict, first := table.Judge(h)
		if want, at := m.table.Judge(h); verdict != want || first != at {
			t.Fatalf("%+v sent again: verdict %d at %+v, want %d at %+v", h, verdict, first, want, at)
		}
	}
}

// finish ends all transactions and lets compaction come to rest.
func (m *cleanModel) finish(t *rapid.T) {
	m.end(t, 1, true)
	m.end(t, 2, false)
	m.everywhere = m.l.End()
	for range 4 {
		for m.now += deleteRetention; m.clean(t); {
			m.steps(t, 1<<30)
		}
	}
	got := m.check(t)
	for i, w := range got {
		if w.tombstone() || slices.ContainsFunc(got[:i], func(o written) bool { return o.key() == w.key() }) {
			t.Fatalf("%+v is left over in %+v", w, got)
		}
	}
	known := producers.New(0) // a trim makes the log forget the producers of whole segments
	for _, h := range m.headers {
		if h.BaseOffset >= m.l.Bases()[0] {
			known.Add(h)
		}
	}
	records := int32(0)
	for at := m.l.Start(); at < m.l.End(); {
		data, err := m.l.Read(at, 1)
		h, bad := batch.Parse(data)
		at = must(t, h, errors.Join(err, bad)).NextOffset()
		// Only markers tell the epoch of a producer that has no record in it, so they all stay.
		if s := known.Status(h.ProducerID); !h.Control() || s.LastSequence >= 0 || h.ProducerEpoch != s.Epoch {
			records += h.Left()
		}
	}
	// Each record may need its marker, and each transactional producer keeps its last.
	if int(records) > 2*len(got)+2 {
		t.Fatalf("%d records and markers are left for %+v", records, got)
	}
	if names, _ := m.fs.List("log"); len(names) > len(m.l.Bases())+3 { // synced, bounds and bounds.tmp
		t.Fatalf("files %v for the segments %v", names, m.l.Bases())
	}
}

// Whatever is written, and at whichever instant of compaction the node dies: a consumer gets the
// last committed record of each key and nothing aborted, and producers are judged as before.
func TestCompactionKeepsWhatCountsThroughCrashes(t *testing.T) {
	interrupted, merged := 0, 0
	rapid.Check(t, func(t *rapid.T) {
		m := &cleanModel{
			fs:  vfs.NewSim(func(vfs.Op, string, int) (int64, error) { return 10, nil }),
			now: 1_700_000_000_000, committed: map[int64]written{}, table: producers.New(0),
			opts: partlog.Options{
				SegmentBytes: 400, IndexBytes: 150,
				CleanBytes: rapid.SampledFrom([]int{1000, 100}).Draw(t, "step"), CleanKeys: rapid.SampledFrom([]int{100, 2}).Draw(t, "keys"),
			},
		}
		m.open(t)
		for range 80 {
			from := m.fs.End()
			m.fs.Begin(from)
			switch action := mixed(t, "action") % 40; {
			case action < 16:
				m.write(t)
			case action < 22:
				m.end(t, rapid.IntRange(1, 2).Draw(t, "producer"), rapid.Bool().Draw(t, "commit"))
			case action < 23:
				m.epoch++
			case action < 27:
				m.now += 600
				m.everywhere = rapid.Int64Range(m.everywhere, m.l.End()).Draw(t, "everywhere")
			case action < 30:
				m.steps(t, rapid.IntRange(1, 30).Draw(t, "steps"))
			case action < 39:
				segments := len(m.l.Bases())
				if !m.clean(t) {
					continue
				}
				if m.steps(t, rapid.IntRange(5, 100).Draw(t, "steps")); len(m.l.Bases()) < segments {
					merged++
				}
				if action%2 == 0 {
					m.crash(t, from)
					interrupted++
				}
				m.check(t)
			case rapid.Bool().Draw(t, "trim"):
				was, to := m.l.Start(), rapid.Int64Range(m.l.Start(), max(m.table.LastStable(m.l.End()), m.l.Start())).Draw(t, "to")
				start, err := m.l.Trim(to)
				if m.trimmed = true; must(t, start, err) != to {
					t.Fatalf("trimmed to %d, it starts at %d", to, start)
				}
				if m.crash(t, from); m.l.Start() != to && m.l.Start() != was {
					t.Fatalf("after a crash in a trim from %d to %d it starts at %d", was, to, m.l.Start())
				}
				m.check(t)
			}
		}
		m.finish(t)
	})
	if interrupted == 0 || merged == 0 {
		t.Errorf("%d passes were interrupted and %d merged segments: the test proves too little", interrupted, merged)
	}
}

// keyedLog has one segment for each batch. The batch at offset i has the time 1000*(i+1).
func keyedLog(t *testing.T, entries ...string) (*partlog.Log, *vfs.Sim) {
	t.Helper()
	fsys := vfs.NewSim(func(vfs.Op, string, int) (int64, error) { return 1, nil })
	l, err := partlog.Open(fsys, "log", partlog.Options{SegmentBytes: 1})
	for i, e := range entries {
		b := batchtest.Keyed(1000*int64(i+1), 0, e)
		batch.SetOffsetAndEpoch(b, int64(i), 0)
		err = errors.Join(err, l.Append(int64(i), b))
	}
	if err != nil {
		t.Fatal(err)
	}
	return l, fsys
}

// cleaned runs a pass if one is due, and returns the offsets of the records.
func cleaned(t *testing.T, l *partlog.Log, p compact.Plan) (offsets []int64) {
	t.Helper()
	more, err := l.Clean(p)
	for more {
		_, more, err = l.CleanOn()
	}
	for at := l.Start(); err == nil && at < l.End(); {
		b, failed := l.Read(at, 1)
		h, bad := batch.Parse(b)
		if err, at = errors.Join(failed, bad), h.NextOffset(); err == nil {
			err = batch.Each(b, h, func(r batch.Record) { offsets = append(offsets, r.Offset) })
		}
	}
	if err != nil {
		t.Fatal(err)
	}
	return offsets
}

func TestHowFarAPassGoes(t *testing.T) {
	for _, tc := range []struct {
		name string
		plan compact.Plan
		want []int64
	}{
		{"not into the active segment", compact.Plan{Stable: 5}, []int64{3, 4}},
		{"not beyond the last stable offset", compact.Plan{Stable: 3}, []int64{2, 3, 4}},
		{"not within min.compaction.lag.ms", compact.Plan{Stable: 5, MinLag: 2500}, []int64{2, 3, 4}},
		{"nowhere below the dirty ratio", compact.Plan{Stable: 5, DirtyPermille: 1000}, []int64{0, 1, 2, 3, 4}},
		{"everywhere after max.compaction.lag.ms", compact.Plan{Stable: 5, DirtyPermille: 1000, MaxLag: 400}, []int64{4}},
	} {
		l, _ := keyedLog(t, "a=0", "=keyless", "a=2", "a=3", "a=4")
		tc.plan.Compact, tc.plan.Now = true, 5500
		if got := cleaned(t, l, tc.plan); !slices.Equal(got, tc.want) {
			t.Errorf("%s: records %v are left, want %v", tc.name, got, tc.want)
		}
	}
}

// Merged with newer records, the old ones would outlive retention.ms.
func TestSegmentsThatExpireAreMergedOnlyWithinTheirAge(t *testing.T) {
	for expires, want := range map[bool][]int64{false: {0, 4}, true: {0, 2, 4}} {
		l, _ := keyedLog(t, "a=0", "b=1", "c=2", "d=3", "e=4")
		cleaned(t, l, compact.Plan{Compact: true, Now: 5500, Stable: 5, SegmentBytes: 1000, SegmentAge: 1500, Expires: expires})
		if got := l.Bases(); !slices.Equal(got, want) {
			t.Errorf("expires %v: segments %v, want %v", expires, got, want)
		}
	}
}

// The power goes at each call of a pass that merges segments. Names that were not synced are found
// as they were, as they became, or every second one so.
func TestCrashAtEachCallOfAMerge(t *testing.T) {
	plan := compact.Plan{Compact: true, Now: 5500, Stable: 5, SegmentBytes: 1000}
	for calls, over := int64(0), false; !over; calls++ {
		for pattern := range 4 {
			l, fsys := keyedLog(t, "a=0", "b=1", "a=2", "a=3", "c=4")
			if err := l.File().Sync(); err != nil {
				t.Fatal(err)
			}
			at, asked := fsys.End()+calls, 0
			cleaned(t, l, plan)
			over = at >= fsys.End()
			fsys.PowerLoss(at, func(c vfs.SimChoice) int {
				asked++
				return (pattern >> (asked % 2) & 1) * (c.N - 1)
			})
			l, err := partlog.Open(fsys, "log", partlog.Options{})
			if err != nil {
				t.Fatalf("after %d calls: %v", calls, err)
			}
			got := cleaned(t, l, compact.Plan{})
			if !slices.Equal(got, []int64{1, 3, 4}) && (over || !slices.Equal(got, []int64{0, 1, 2, 3, 4})) {
				t.Fatalf("after %d calls the records %v are left", calls, got)
			}
			names, _ := fsys.List("log")
			if names = slices.DeleteFunc(names, func(n string) bool { return !strings.Contains(n, ".log") }); len(names) != len(l.Bases()) {
				t.Fatalf("after %d calls: files %v for the segments %v", calls, names, l.Bases())
			}
		}
	}
}

func TestDamagedBoundsAreRefused(t *testing.T) {
	l, fsys := keyedLog(t, "a=0", "b=1")
	if _, err := l.Trim(1); err != nil {
		t.Fatal(err)
	}
	b := load(t, fsys, "log/bounds")
	b[0] ^= 1
	store(t, fsys, "log/bounds", b)
	if _, err := partlog.Open(fsys, "log", partlog.Options{}); !errors.As(err, new(*stored.DamageError)) {
		t.Errorf("Open: %v", err)
	}
}

// A follower that starts again at its leader's log start gets the whole batch that holds it.
func TestAnEmptyLogTakesTheBatchThatHoldsItsStart(t *testing.T) {
	for calls := 0; ; calls++ {
		fsys, arm := failingAfter(calls)
		l := open(t, fsys)
		if err := l.Restart(12); err != nil {
			t.Fatal(err)
		}
		arm(true)
		err := l.Append(12, batchtest.Make(10, 1, "a", "b", "c"))
		if err == nil {
			err = l.File().Sync()
		}
		arm(false)
		l = open(t, afterPowerLoss(fsys))
		if l.Start() != 12 || l.End() != 13 && (err == nil || l.End() != 12) {
			t.Fatalf("after %d calls (%v) it holds %d to %d", calls, err, l.Start(), l.End())
		}
		if err != nil {
			continue
		}
		if end, err := l.Truncate(12); end != 12 || err != nil || l.Start() != 12 {
			t.Errorf("cut at its start it holds %d to %d: %v", l.Start(), end, err)
		}
		return
	}
}
