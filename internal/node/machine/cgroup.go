package machine

import (
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"
)

// cgroup is the folder in which a container sees its own limits. Each method tries the files of
// cgroup v2, and then those of v1.
type cgroup string

// words are nil if there is no such file.
func (g cgroup) words(file string) []string {
	text, _ := os.ReadFile(filepath.Join(string(g), file))
	return strings.Fields(string(text))
}

// number is false for "max" and -1, which stand for no limit.
func number(words []string, at int) (int64, bool) {
	if at >= len(words) {
		return 0, false
	}
	n, err := strconv.ParseInt(words[at], 10, 64)
	return n, err == nil && n >= 0
}

// named is the number after a name.
func named(words []string, name string) (int64, bool) {
	if at := slices.Index(words, name); at >= 0 {
		return number(words, at+1)
	}
	return 0, false
}

// quota is in cores.
func (g cgroup) quota() (cores float64, limited bool) {
	words := g.words("cpu.max")
	if len(words) == 0 {
		words = append(g.words("cpu/cpu.cfs_quota_us"), g.words("cpu/cpu.cfs_period_us")...)
	}
	quota, limited := number(words, 0)
	period, _ := number(words, 1)
	if !limited || period == 0 {
		return 0, false
	}
	return float64(quota) / float64(period), true
}

// used is the processor time of all its processes.
func (g cgroup) used() (_ time.Duration, known bool) {
	if micros, known := named(g.words("cpu.stat"), "usage_usec"); known {
		return time.Duration(micros) * time.Microsecond, true
	}
	nanos, known := number(g.words("cpuacct/cpuacct.usage"), 0)
	return time.Duration(nanos), known
}

// memoryLeft counts inactive cached files as free, because the kernel drops them first.
func (g cgroup) memoryLeft() (bytes int64, limited bool) {
	for _, v := range []struct{ limit, used, stat, cached string }{
		{"memory.max", "memory.current", "memory.stat", "inactive_file"},
		{"memory/memory.limit_in_bytes", "memory/memory.usage_in_bytes", "memory/memory.stat", "total_inactive_file"},
	} {
		if limit, limited := number(g.words(v.limit), 0); limited {
			used, _ := number(g.words(v.used), 0)
			cached, _ := named(g.words(v.stat), v.cached)
			return limit - max(0, used-cached), true
		}
	}
	return 0, false
}
