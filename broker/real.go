package broker

import (
	"soak/broker/core"
	"soak/broker/disk"
	"soak/internal/node/vfs"
)

// realParts are those of a broker that is not under test.
var realParts = parts{
	open: func(fs vfs.FS, dir string, o disk.Options) (storage, core.Boot, uint64, error) {
		return disk.Open(fs, dir, o)
	},
	core: func(c core.Config, b core.Boot, now int64) (node, error) { return core.New(c, b, now) },
	sync: disk.SyncParallel,
}

// dataHint says what to do about a data directory that does not open.
func dataHint(err error) string {
	if h := disk.Hint(err); h != "" {
		return h
	}
	return "check --data: it must be a directory that this user may write to, on a file system with room"
}
