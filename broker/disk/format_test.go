package disk_test

import (
	"bytes"
	"testing"

	"soak/broker/core"
	"soak/broker/internal/compact"
	"soak/broker/partlog/batch"
	"soak/broker/partlog/batch/batchtest"
	"soak/internal/node/vfs"
)

// Releases that open only format 3 would serve deleted or aborted records, or cut a compacted log.
func TestTheFormatRisesWithTheFirstWriteThatNeedsIt(t *testing.T) {
	p := part(1, 0)
	appended := func(b []byte) []core.DiskOp {
		batch.SetOffsetAndEpoch(b, 2, 1)
		return []core.DiskOp{{Kind: core.OpLogAppend, Part: p, Offset: 2, Sync: true, Data: b}}
	}
	for name, tc := range map[string]struct {
		ops        []core.DiskOp
		format     string
		start, end int64
	}{
		"plain records": {appended(batchtest.Make(0, 0, "c")), `"format":3`, 0, 3},
		"a transaction": {appended(batchtest.InTransaction(batchtest.By(batchtest.Make(0, 0, "c"), 1, 0, 0))), `"format":4`, 0, 3},
		"a gap":         {appended(batch.NewGap(0, 5, 0, 1)), `"format":4`, 0, 7},
		"DeleteRecords": {[]core.DiskOp{{Kind: core.OpLogTrim, Part: p, Offset: 1}}, `"format":4`, 1, 2},
		"compaction": {[]core.DiskOp{
			{Kind: core.OpLogClean, Part: p, Plan: &compact.Plan{Now: 1, SegmentAge: 1}},
			{Kind: core.OpLogClean, Part: p, Plan: &compact.Plan{Now: 2, SegmentAge: 1, Compact: true, Stable: 2}},
			{Kind: core.OpLogClean, Part: p}, {Kind: core.OpLogClean, Part: p},
		}, `"format":4`, 0, 2},
	} {
		m := vfs.NewSim(nil)
		d, _, _ := open(t, m)
		mustDo(t, d, appendOp(1, p, 0, 1, "a", "b"))
		mustDo(t, d, tc.ops...)
		_, boot, number := open(t, afterPowerLoss(m))
		if got := content(t, m, "data/n1/node.json"); !bytes.Contains(got, []byte(tc.format)) || number != 2 {
			t.Errorf("%s: boot %d, %s", name, number, got)
		}
		if l := boot.Logs[0]; l.Start != tc.start || l.Floor != tc.start || l.End != tc.end || (l.Compacted == 2) != (name == "compaction") {
			t.Errorf("%s: %+v", name, l)
		}
	}
}
