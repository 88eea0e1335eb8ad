package machine

import (
	"os"
	"path/filepath"
	"runtime"
	"testing"
	"time"
)

func groupOf(t *testing.T, files map[string]string) cgroup {
	t.Helper()
	dir := t.TempDir()
	for name, text := range files {
		file := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(file, []byte(text+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return cgroup(dir)
}

func TestAContainersLimitsCount(t *testing.T) {
	for version, files := range map[string]map[string]string{
		"v2": {
			"cpu.max": "50000 100000", "cpu.stat": "usage_usec 3000000\nuser_usec 1",
			"memory.max": "1000", "memory.current": "700", "memory.stat": "active_file 50\ninactive_file 100",
		},
		"v1": {
			"cpu/cpu.cfs_quota_us": "50000", "cpu/cpu.cfs_period_us": "100000", "cpuacct/cpuacct.usage": "3000000000",
			"memory/memory.limit_in_bytes": "1000", "memory/memory.usage_in_bytes": "700", "memory/memory.stat": "inactive_file 1\ntotal_inactive_file 100",
		},
	} {
		m := Meter{group: groupOf(t, files)}
		if l, err := m.Read(); err != nil || l.Cores != 0.5 || l.Free != 400 || m.used != 3*time.Second {
			t.Errorf("%s: %+v after %s of processor time: %v", version, l, m.used, err)
		}
	}
}

func TestWithoutLimitsTheMachineCounts(t *testing.T) {
	for version, files := range map[string]map[string]string{
		"none": nil,
		"v2":   {"cpu.max": "max 100000", "memory.max": "max"},
		"v1":   {"cpu/cpu.cfs_quota_us": "-1", "cpu/cpu.cfs_period_us": "100000", "memory/memory.limit_in_bytes": "9223372036854771712"},
	} {
		m := Meter{group: groupOf(t, files)}
		if l, err := m.Read(); err != nil || l.Cores != float64(runtime.NumCPU()) || l.Free <= 0 || l.Free > 1<<50 {
			t.Errorf("%s: %+v, %v", version, l, err)
		}
	}
}
