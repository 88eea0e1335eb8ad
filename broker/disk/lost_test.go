package disk_test

import (
	"testing"

	"soak/broker/core"
	"soak/broker/disk"
	"soak/internal/node/vfs"
)

// The second start finds a directory of logs again, and must still know that the first did not.
func TestLogsThatAreGoneMakeTheLastBootUnclean(t *testing.T) {
	m := vfs.NewSim(nil)
	for i, want := range []uint64{0, 0, 2, 2} {
		if i == 2 {
			m.Erase("data/n1", []string{"node.json", "raft"})
		}
		d, boot, _, err := disk.Open(m, "data/n1", opts)
		if err != nil {
			t.Fatal(err)
		}
		if boot.Unclean != want {
			t.Errorf("boot %d: unclean boot %d, want %d", i+1, boot.Unclean, want)
		}
		if i == 0 {
			mustDo(t, d, core.DiskOp{Kind: core.OpRaftSave, HardState: hard(1, 1, 0), Sync: true})
		}
		afterPowerLoss(m)
	}
}
