package run

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"soak/checkers"
	"soak/protocol/search"
	"soak/results"
)

// crashWith does a run whose search finds a crash, and then ends with this error.
func crashWith(t *testing.T, err error) (*Run, *checkers.Report) {
	t.Helper()
	return searchedBy(t.Context(), t, onlySearch, Options{}, Hooks{}, func(o search.Options) (*search.Report, error) {
		crash := findingOf(search.Crash, "crash")
		o.Found(crash)
		return searchReport(crash), err
	})
}

func wantOnlyAFullDisk(t *testing.T, report *checkers.Report) {
	t.Helper()
	if report.ExitCode() != 4 || len(report.Failures()) > 0 || !strings.Contains(report.Sentence, "full") {
		t.Errorf("exit code %d with %d failures: %s", report.ExitCode(), len(report.Failures()), report.Sentence)
	}
}

func TestAWriteThatFindsTheDiskFullLeavesNoFailure(t *testing.T) {
	for _, full := range []error{syscall.ENOSPC, syscall.EDQUOT} {
		_, report := crashWith(t, &fs.PathError{Op: "write", Path: "n1.log", Err: full})
		wantOnlyAFullDisk(t, report)
	}
	if _, report := crashWith(t, errors.New("another trouble")); report.ExitCode() != 1 {
		t.Errorf("with room on the disk, a crash gives the exit code %d", report.ExitCode())
	}
}

func TestAnOrphanOfAFullDiskHasNoFailure(t *testing.T) {
	r, _ := crashWith(t, nil) // its run.json has the crash, as if it could not be written again
	if err := os.WriteFile(filepath.Join(r.Folder.Path(), "disk-full"), nil, 0o644); err != nil {
		t.Fatal(err)
	}
	judged, err := results.Judge(r.Folder)
	if err != nil {
		t.Fatal(err)
	}
	wantOnlyAFullDisk(t, judged.Report)
}

func TestACrashBesideAFullDiskIsNoFailure(t *testing.T) {
	before := isFull
	t.Cleanup(func() { isFull = before })
	isFull = func(string) bool { return true } // only the nodes have met it, and not Soak's own writes
	r, report := crashWith(t, nil)
	wantOnlyAFullDisk(t, report)
	checked, err := results.Check(r.Folder)
	if err != nil || !checked.Same {
		t.Errorf("judged again: %+v, %v", checked, err)
	}
}

func TestReservedBlocksAreRoomOnlyForRoot(t *testing.T) {
	disk := &syscall.Statfs_t{Bsize: 4096, Blocks: 100_000, Bfree: 5000}
	if lacksRoom(disk, true) || !lacksRoom(disk, false) {
		t.Errorf("full for root: %t, for others: %t", lacksRoom(disk, true), lacksRoom(disk, false))
	}
}
