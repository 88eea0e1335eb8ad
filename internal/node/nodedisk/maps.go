package nodedisk

import (
	"strconv"
	"strings"
)

// mappedFiles reads /proc/PID/maps for the files that lie between two addresses and still have a
// name. Its lines are "7f00-7f10 rw-s 00000000 fe:00 42   /data/0.index".
func mappedFiles(maps string, from, to uint64) (paths []string) {
	for line := range strings.SplitSeq(maps, "\n") {
		addresses, _, _ := strings.Cut(line, " ")
		low, high, _ := strings.Cut(addresses, "-")
		begin, err1 := strconv.ParseUint(low, 16, 64)
		end, err2 := strconv.ParseUint(high, 16, 64)
		slash := strings.IndexByte(line, '/')
		if err1 == nil && err2 == nil && begin < to && from < end && slash >= 0 && !strings.HasSuffix(line, " (deleted)") {
			paths = append(paths, line[slash:])
		}
	}
	return paths
}
