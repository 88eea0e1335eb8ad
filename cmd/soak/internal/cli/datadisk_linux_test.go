package cli

import (
	"os"
	"strings"
	"testing"
	"time"
)

func TestRunsInMemorySaySoIfLong(t *testing.T) {
	const shm = "/dev/shm"
	if _, err := os.Stat(shm); err != nil {
		t.Skip(err)
	}
	if why := inMemory(shm, 8*time.Hour); !strings.Contains(why, "/dev/shm is a tmpfs") {
		t.Errorf("a long run: %q", why)
	}
	if why := inMemory(shm, time.Minute); why != "" {
		t.Errorf("a short run: %q", why)
	}
	if why := inMemory("/proc", 8*time.Hour); why != "" {
		t.Errorf("a long run elsewhere: %q", why)
	}
	if f := dataFinding(shm); !strings.Contains(f.Value, "/dev/shm (tmpfs)") || !strings.Contains(f.Value, "GiB free") || f.Hint == "" {
		t.Errorf("the doctor says %+v", f)
	}
}
