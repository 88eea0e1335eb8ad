package meter

import (
	"io/fs"
	"path/filepath"
	"syscall"
)

// stored gives Stored and StoredBytes of history.NodeMetric. It counts blocks, because Kafka's
// indexes are sparse. What vanishes meanwhile, or may not be read, counts nothing.
func stored(dir string) (entries, bytes int64) {
	const block = 512
	_ = filepath.WalkDir(dir+"/", func(_ string, e fs.DirEntry, err error) error { // it returns no error
		if err != nil {
			return nil
		}
		if first := e.Name()[0]; e.IsDir() || first < '0' || first > '9' {
			entries++
		}
		if info, err := e.Info(); err == nil {
			if st, is := info.Sys().(*syscall.Stat_t); is {
				bytes += st.Blocks * block
			}
		}
		return nil
	})
	return entries, bytes
}
