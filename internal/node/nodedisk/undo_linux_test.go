//go:build amd64 || arm64

package nodedisk

import (
	"bytes"
	"errors"
	"flag"
	"fmt"
	"hash/fnv"
	"io/fs"
	"math/rand/v2"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"unsafe"

	"github.com/google/go-cmp/cmp"
	"golang.org/x/sys/unix"

	"soak/internal/node/vfs"
	"soak/internal/testkit/longtest"
)

func newRecordedServer(t testing.TB) *server {
	s := newServerWith(t, t.TempDir())
	s.Logs = []string{"*.log"}
	_, err := s.Reach(t.Context())
	must(t, err)
	return s
}

func (s *server) do(t *testing.T, f func() error) {
	t.Helper()
	must(t, <-s.begin(f))
}

func (s *server) losePower(t *testing.T, o Outcome) Loss {
	t.Helper()
	loss, err := Job{Dir: s.dir, Undo: s.undo, Logs: s.Logs, EveryFile: true, Outcome: o, Seed: 1}.Do()
	must(t, errors.Join(err, s.orders.Boot()))
	return loss
}

// files has the content of each file below a folder, and the kind of all else.
func files(t *testing.T, dir string) map[string]string {
	t.Helper()
	all := map[string]string{}
	must(t, fs.WalkDir(os.DirFS(dir), ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil || name == "." {
			return err
		}
		content := []byte(d.Type().String())
		if d.Type().IsRegular() {
			content, err = os.ReadFile(filepath.Join(dir, name))
		}
		all[name] = string(content)
		return err
	}))
	return all
}

func syncPath(path string) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}

// withFile opens a file for one call.
func withFile(path string, flags int, call func(*os.File) error) error {
	f, err := os.OpenFile(path, os.O_RDWR|flags, 0o644)
	if err != nil {
		return err
	}
	return errors.Join(call(f), f.Close())
}

func writeAt(path string, flags int, text string, at int64) error {
	return withFile(path, os.O_CREATE|flags, func(f *os.File) error {
		_, err := f.WriteAt([]byte(text), at)
		return err
	})
}

// randomCall is a call that a simulated disk has too. Many fail, on both alike.
func randomCall(r *rand.Rand) func(disk vfs.FS, root string) error {
	dir := []string{".", "d", "e"}[r.IntN(3)]
	one, other := path.Join(dir, fmt.Sprint(r.IntN(3))), path.Join(dir, fmt.Sprint(r.IntN(3)))
	data, choice, part := bytes.Repeat([]byte{byte(1 + r.IntN(255))}, 1+r.IntN(1200)), r.IntN(14), r.Int64N(4)
	return func(disk vfs.FS, root string) error {
		at := func(name string) string { return path.Join(root, name) }
		switch choice {
		case 0:
			return disk.MkdirAll(at(dir))
		case 1:
			return disk.SyncDir(at(dir))
		case 2, 3:
			return disk.Rename(at(one), at(other))
		case 4:
			return disk.Remove(at(one))
		case 5:
			return disk.Remove(at("e"))
		}
		open := disk.OpenAppend
		if choice < 8 {
			open = disk.Create
		}
		f, err := open(at(one))
		if err != nil {
			return err
		}
		defer f.Close()
		size, err := f.Size()
		switch {
		case err != nil:
		case choice == 8:
			err = f.Sync()
		case choice == 9:
			err = f.Truncate(size * part / 4)
		default:
			_, err = f.Write(data)
		}
		return err
	}
}

func TestRealFilesLoseWhatSimulatedOnesDo(t *testing.T) {
	changed := 0
	for seed := range uint64(*seeds) {
		s, sim, r := newRecordedServer(t), vfs.NewSim(nil), rand.New(rand.NewPCG(seed, 0))
		for range 60 {
			call := randomCall(r)
			if call(sim, "") == nil {
				s.do(t, func() error { return call(vfs.OS(), s.dir) })
			}
		}
		before := files(t, s.dir)
		choose := vfs.Choose(func(c vfs.SimChoice) int { // the two name their files differently
			h := fnv.New32()
			if c.What == vfs.LossName {
				fmt.Fprint(h, path.Base(c.Path))
			}
			fmt.Fprint(h, seed, c.What, c.Offset, c.N)
			return int(h.Sum32() >> 8)
		})
		sim.PowerLoss(0, choose)
		p, err := Job{Dir: s.dir, Undo: s.undo, EveryFile: true}.newPowerLoss()
		must(t, err)
		must(t, p.loseData(func(sectorSpan) vfs.Choose { return choose }))
		must(t, p.loseNames(p.foundNames(choose, func(int) bool { return false })))
		p.close()

		want := map[string]string{}
		for _, dir := range []string{"d", "e"} {
			if _, err := sim.Stat(dir); err == nil {
				want[dir] = fs.ModeDir.String()
			}
		}
		for _, file := range sim.Files() {
			f, err := sim.Open(file.Path)
			must(t, err)
			content := make([]byte, file.Size)
			_, err = f.ReadAt(content, 0)
			must(t, err)
			want[file.Path] = string(content)
		}
		if diff := cmp.Diff(want, files(t, s.dir)); diff != "" {
			t.Fatalf("seed %d: simulated (-), real (+):\n%s", seed, diff)
		}
		if !cmp.Equal(before, want) {
			changed++
		}
	}
	if changed < *seeds/2 {
		t.Errorf("only %d power losses took something", changed)
	}
}

// anyChange makes one of all the calls that change files, which may well fail.
func anyChange(r *rand.Rand, dir string) {
	name := func() string { return filepath.Join(dir, []string{"a", "b", "d", "d/a", "d/b", "e", "e/a"}[r.IntN(7)]) }
	one, other, at := name(), name(), r.Int64N(2000)
	data := bytes.Repeat([]byte{byte(1 + r.IntN(255))}, []int{8, 100, 1500}[r.IntN(3)])
	withFD := func(flags int, call func(fd int) error) error {
		return withFile(one, flags, func(f *os.File) error { return call(int(f.Fd())) })
	}
	calls := []func() error{
		func() error { return os.WriteFile(one, data, 0o644) },
		func() error { return writeAt(one, 0, string(data), at) },
		func() error { return withFD(0, func(fd int) error { _, err := unix.Write(fd, data); return err }) },
		func() error {
			return withFD(os.O_APPEND, func(fd int) error { _, err := unix.Writev(fd, [][]byte{data, data}); return err })
		},
		func() error {
			return withFile(other, 0, func(from *os.File) error {
				return withFD(0, func(fd int) error {
					_, err := unix.CopyFileRange(int(from.Fd()), nil, fd, &at, 1<<30, 0)
					return err
				})
			})
		},
		func() error { return withFD(0, func(fd int) error { return unix.Fallocate(fd, 0, at, 900) }) },
		func() error {
			return withFD(0, func(fd int) error {
				return unix.Fallocate(fd, unix.FALLOC_FL_PUNCH_HOLE|unix.FALLOC_FL_KEEP_SIZE, at, 900)
			})
		},
		func() error { return os.Truncate(one, at) },
		func() error { return os.Mkdir(one, 0o755) },
		func() error { return os.Remove(one) },
		func() error { return unix.Rename(one, other) },
		func() error { return unix.Renameat2(unix.AT_FDCWD, one, unix.AT_FDCWD, other, unix.RENAME_EXCHANGE) },
		func() error { return os.Link(one, other) },
		func() error { return os.Symlink("nowhere/at/all", one) },
	}
	_ = calls[r.IntN(len(calls))]() // a call that fails must leave nothing to undo
}

func TestLosingAllLeavesExactlyWhatWasSynced(t *testing.T) {
	for seed := range uint64(*seeds) {
		s, r := newRecordedServer(t), rand.New(rand.NewPCG(seed, 0))
		change := func() error {
			for range 40 {
				anyChange(r, s.dir)
			}
			return nil
		}
		s.do(t, change)
		synced := files(t, s.dir)
		s.do(t, func() error {
			for name := range synced {
				_ = syncPath(s.path(name)) // a symbolic link leads nowhere
			}
			return syncPath(s.dir)
		})
		s.do(t, change)
		must(t, s.orders.Boot()) // a kill loses nothing, and forgets nothing
		s.do(t, change)
		s.losePower(t, LoseAll)
		if diff := cmp.Diff(synced, files(t, s.dir)); diff != "" {
			t.Fatalf("seed %d: synced (-), found (+):\n%s", seed, diff)
		}
		if left, _ := os.ReadDir(s.undo); len(left) != 1 {
			t.Errorf("seed %d: beside the journal there is %v", seed, left)
		}
	}
}

func TestAPowerLossNamesTheMissingSync(t *testing.T) {
	sector := func(c string) string { return strings.Repeat(c, vfs.SectorBytes) }
	outside := filepath.Join(t.TempDir(), "staged")
	for name, c := range map[string]struct {
		change func(s *server) error
		found  string // in 0.log, which was synced as "old"
		words  string
	}{
		"overwrite": {func(s *server) error { return writeAt(s.path("0.log"), 0, "new", 0) },
			"old", "3 bytes written to 0.log were lost, as no fsync of it followed"},
		"O_DSYNC": {func(s *server) error { return writeAt(s.path("0.log"), unix.O_DSYNC, "newer", 0) }, "newer", ""},
		"O_DSYNC behind a plain write": {func(s *server) error {
			return errors.Join(writeAt(s.path("0.log"), 0, sector("a"), 0), writeAt(s.path("0.log"), unix.O_DSYNC, "b", 512))
		}, "old" + sector("\x00")[3:] + "b", "512 bytes written to 0.log"},
		"truncation": {func(s *server) error { return os.Truncate(s.path("0.log"), 1) }, "old", "the truncation of 0.log was undone"},
		"removal":    {func(s *server) error { return os.Remove(s.path("0.log")) }, "old", "the removal of 0.log was undone"},
		"rename": {func(s *server) error {
			return errors.Join(writeAt(s.path("tmp"), 0, "new", 0), syncPath(s.path("tmp")), os.Rename(s.path("tmp"), s.path("0.log")))
		}, "old", "the rename of tmp to 0.log was undone, as its folder was never synced"},
		"synced, and moved in": {func(s *server) error {
			return errors.Join(writeAt(outside, 0, "new", 0), syncPath(outside), os.Rename(outside, s.path("0.log")), syncPath(s.dir))
		}, "new", ""},
		"only moved in": {func(s *server) error {
			return errors.Join(writeAt(outside, 0, "new", 0), os.Rename(outside, s.path("0.log")), syncPath(s.dir))
		}, "", "3 bytes written to 0.log were lost"},
		"syncfs": {func(s *server) error {
			err := writeAt(s.path("0.log"), 0, "new", 0)
			_ = unix.Syncfs(-1) // the watch notes it; a real one would wait for other tests' files
			return err
		}, "new", ""},
		"mmap": {func(s *server) error {
			return withFile(s.path("0.log"), 0, func(f *os.File) error {
				must(t, errors.Join(f.Truncate(6), f.Sync()))
				mapped, err := unix.Mmap(int(f.Fd()), 0, 6, unix.PROT_WRITE, unix.MAP_SHARED)
				must(t, err)
				mapped[3] = 'a'
				err = unix.Msync(mapped, unix.MS_SYNC)
				mapped[4] = 'b'
				return errors.Join(err, unix.Munmap(mapped))
			})
		}, "olda\x00\x00", "1 bytes written to 0.log were lost"},
	} {
		s := newRecordedServer(t)
		s.do(t, func() error {
			return errors.Join(writeAt(s.path("0.log"), 0, "old", 0), syncPath(s.path("0.log")), syncPath(s.dir), c.change(s))
		})
		said := strings.Join(s.losePower(t, LoseAll).Undone, "; ")
		if found := files(t, s.dir)["0.log"]; found != c.found || !strings.HasPrefix(said, c.words) || c.words == "" && said != "" {
			t.Errorf("%s: found %q, want %q; said %q", name, found, c.found, said)
		}
	}
}

func TestWhatAFailedSyncDroppedStaysLostUnlessTheServerStops(t *testing.T) {
	a, b, zeros := strings.Repeat("a", 600), strings.Repeat("b", 600), strings.Repeat("\x00", vfs.SectorBytes)
	for name, c := range map[string]struct {
		stops, rewrites bool
		found           string
	}{
		"it goes on":      {found: zeros + a[512:] + b}, // the next append has rewritten a sector
		"it stops":        {stops: true, found: a + b},
		"it writes again": {rewrites: true, found: a + b},
	} {
		s := newRecordedServer(t)
		log := s.path("0.log")
		s.arm(t, Order{ID: 1, Effect: Fail, Calls: []Call{Sync}, File: "0.log", Nth: 1, Proceed: true})
		s.do(t, func() error { return errors.Join(writeAt(log, 0, a, 0), syncPath(s.dir)) })
		if err := <-s.begin(func() error { return syncPath(log) }); !errors.Is(err, unix.EIO) {
			t.Fatal(err)
		}
		if c.stops {
			must(t, s.orders.Boot())
		}
		if c.rewrites {
			s.do(t, func() error { return writeAt(log, 0, a, 0) })
		}
		s.do(t, func() error { return errors.Join(syncPath(log), writeAt(log, 0, b, 600), syncPath(log)) })
		must(t, s.orders.Boot())
		s.do(t, func() error { return syncPath(log) })
		said := strings.Join(s.losePower(t, LoseAll).Undone, "; ")
		if found := files(t, s.dir)["0.log"]; found != c.found || strings.Contains(said, "an fsync had failed") != (found != a+b) {
			t.Errorf("%s: found %q; said %q", name, found, said)
		}
	}
}

func TestTheFirstPowerLossTakesWhatAFailedSyncDroppedLongAgo(t *testing.T) {
	s, first := newRecordedServer(t), strings.Repeat("a", vfs.SectorBytes)
	log := s.path("0.log")
	s.arm(t, Order{ID: 1, Effect: Fail, Calls: []Call{Sync}, File: "0.log", Nth: 1, Proceed: true})
	s.do(t, func() error { return errors.Join(writeAt(log, 0, first, 0), syncPath(s.dir)) })
	if err := <-s.begin(func() error { return syncPath(log) }); !errors.Is(err, unix.EIO) {
		t.Fatal(err)
	}
	const later = 1 << 20
	s.do(t, func() error {
		return errors.Join(writeAt(log, 0, "b", later), syncPath(log), writeAt(log, 0, "c", later+1))
	})
	s.losePower(t, LoseMost)
	if found := files(t, s.dir)["0.log"]; strings.HasPrefix(found, first) || !strings.HasSuffix(found, "b") {
		t.Errorf("found %d bytes, which begin with %.1q", len(found), found)
	}
}

func TestASyncedFileInAnUnsyncedFolderIsLostOnlyWhenAsked(t *testing.T) {
	s := newRecordedServer(t)
	s.do(t, func() error {
		return errors.Join(os.Mkdir(s.path("db"), 0o755), writeAt(s.path("db/0.log"), 0, "old", 0), syncPath(s.path("db/0.log")),
			writeAt(s.path("db/1.log"), 0, "new", 0))
	})
	_, err := Job{Dir: s.dir, Undo: s.undo, EveryFile: true, Outcome: LoseMost, KeepSynced: true}.Do()
	must(t, errors.Join(err, s.orders.Boot()))
	if files(t, s.dir)["db/0.log"] != "old" || s.has("db/1.log") {
		t.Errorf("want only the synced file: %q", files(t, s.dir))
	}
	said := strings.Join(s.losePower(t, LoseMost).Undone, "; ")
	if s.has("db") || !strings.Contains(said, "only the letter of fsync(2)") {
		t.Errorf("left %q, and said %q", files(t, s.dir), said)
	}
}

func TestASyncedFileThatMovesAroundIsNeverLost(t *testing.T) {
	for seed := range uint64(*seeds) {
		s := newRecordedServer(t)
		s.do(t, func() error {
			return errors.Join(os.Mkdir(s.path("d"), 0o755), writeAt(s.path("d/a"), 0, "synced", 0),
				syncPath(s.path("d/a")), syncPath(s.path("d")), syncPath(s.dir),
				os.Mkdir(s.path("e"), 0o755), os.Rename(s.path("d/a"), s.path("e/a")), os.Remove(s.path("d")),
				os.Link(s.path("e/a"), s.path("e/b")), os.Remove(s.path("e/a")))
		})
		_, err := Job{Dir: s.dir, Undo: s.undo, EveryFile: true, Outcome: LoseRandom, Seed: seed}.Do()
		if found := files(t, s.dir); err != nil || found["d/a"]+found["e/a"]+found["e/b"] == "" {
			t.Errorf("seed %d: %q, %v", seed, found, err)
		}
	}
}

func TestAFileThatLeavesASyncedFolderOutsideIsNeverLost(t *testing.T) {
	for _, syncs := range []string{"before", "after", "never"} {
		s, staging := newRecordedServer(t), t.TempDir()
		staged := filepath.Join(staging, "staged")
		syncStaging := func(when string) error {
			if when != syncs {
				return nil
			}
			return syncPath(staging)
		}
		s.do(t, func() error {
			return errors.Join(writeAt(staged, 0, "synced", 0), syncPath(staged), syncStaging("before"),
				os.Rename(staged, s.path("0.log")), syncStaging("after"))
		})
		loss := s.losePower(t, LoseAll)
		if s.has("0.log") == (syncs == "never") || (len(loss.Untested) > 0) != (syncs == "before") {
			t.Errorf("synced %s the rename: found %q; %+v", syncs, files(t, s.dir), loss)
		}
	}
}

func TestASparedFileKeepsItsFolders(t *testing.T) {
	s := newRecordedServer(t)
	s.do(t, func() error {
		return errors.Join(os.Mkdir(s.path("raft"), 0o755),
			writeAt(s.path("raft/vote"), 0, "1", 0), writeAt(s.path("raft/other"), 0, "2", 0))
	})
	_, err := Job{Dir: s.dir, Undo: s.undo, Keep: []string{"raft/vote"}, EveryFile: true, Outcome: LoseAll}.Do()
	if found := files(t, s.dir); err != nil || found["raft/vote"] != "1" || s.has("raft/other") {
		t.Errorf("%q, %v", found, err)
	}
}

// A container's watch may be killed at any time. Here its last line is refused instead.
func TestAKeptFileStaysUntilTheJournalHasItsSync(t *testing.T) {
	j, err := readJournal(t.TempDir())
	must(t, err)
	victim := &lostName{Kept: "kept"}
	must(t, os.WriteFile(j.keptPath(victim), nil, 0o600))
	must(t, j.add(journalEntry{Name: &nameChange{Call: Unlink, At: fileName{Folder: "d", Path: "a"}, Victim: victim}}))
	j.close()
	if j.add(journalEntry{Synced: "d"}) == nil {
		t.Fatal("a closed journal takes entries")
	}
	if _, err := os.Stat(j.keptPath(victim)); err != nil {
		t.Error(err)
	}
}

func TestTheOutcomesThatAreListedDiffer(t *testing.T) {
	after := func(o Outcome) (string, Loss) {
		s := newRecordedServer(t)
		s.do(t, func() error {
			return errors.Join(writeAt(s.path("0.log"), 0, "old", 0), syncPath(s.path("0.log")), syncPath(s.dir),
				writeAt(s.path("0.log"), 0, strings.Repeat("x", 20_000), 3), os.Mkdir(s.path("a"), 0o755), os.Mkdir(s.path("b"), 0o755))
		})
		loss := s.losePower(t, o)
		return fmt.Sprint(files(t, s.dir)), loss
	}
	all, loss := after(LoseAll)
	seen := []string{all}
	for _, o := range loss.Others {
		found, _ := after(o)
		if slices.Contains(seen, found) {
			t.Errorf("%s leaves what an earlier one of %v does", o, loss.Others)
		}
		seen = append(seen, found)
	}
	if len(seen) != 6 {
		t.Errorf("others: %v", loss.Others)
	}
}

func TestPastTheBoundAPowerLossSaysWhatItLeft(t *testing.T) {
	u := unsynced{Files: map[fileID]*unsyncedFile{}}
	large := dataChange{FileChange: vfs.FileChange{Old: make([]byte, 1<<20)}}
	u.apply(journalEntry{File: "small", Data: &dataChange{}})
	for range 200 {
		if u.apply(journalEntry{File: "large", Data: &large}); u.Bytes > maxUndoBytes {
			t.Fatalf("it keeps %d bytes", u.Bytes)
		}
	}
	if len(u.changesOf("small")) != 1 || !slices.Equal(u.Untested, []string{pastBound}) {
		t.Errorf("of the small file it has %v; untested: %q", u.changesOf("small"), u.Untested)
	}

	s := newRecordedServer(t)
	s.do(t, func() error {
		return errors.Join(writeAt(s.path("huge"), 0, "x", maxUndoBytes), syncPath(s.path("huge")), syncPath(s.dir), os.Remove(s.path("huge")))
	})
	if loss := s.losePower(t, LoseAll); s.has("huge") || !slices.Equal(loss.Untested, []string{pastBound}) {
		t.Errorf("%+v", loss)
	}
}

// A process that is not dumpable denies its memory as Yama does, to all but root.
func TestAWatchThatCannotReadPathsSaysSo(t *testing.T) {
	python, err := exec.LookPath("python3")
	if err != nil {
		t.Skip(err)
	}
	if os.Getenv("SOAK_TEST_WITHOUT_RIGHTS") == "" && os.Getuid() == 0 {
		again := exec.Command("setpriv", "--bounding-set=-all", os.Args[0], "-test.run", t.Name())
		again.Env = append(os.Environ(), "SOAK_TEST_WITHOUT_RIGHTS=1")
		if said, err := again.CombinedOutput(); again.Process == nil {
			t.Skip(err)
		} else if err != nil {
			t.Errorf("%v\n%s", err, said)
		}
		return
	}
	s := newRecordedServer(t)
	const undumpable = "import ctypes, os, sys; ctypes.CDLL(None).prctl(4, 0); os.mkdir(sys.argv[1])"
	s.do(t, exec.Command(python, "-I", "-S", "-c", undumpable, s.path("d")).Run)
	_, ofOrder := s.Arm(t.Context(), Order{ID: 1, Effect: Fill})
	_, ofLoss := Job{Dir: s.dir, Undo: s.undo, Outcome: LoseAll}.Do()
	if !errors.Is(ofOrder, ErrNoWatch) || !strings.Contains(fmt.Sprint(ofLoss), "/proc/PID/mem is denied") {
		t.Errorf("an order: %v; a power loss: %v", ofOrder, ofLoss)
	}
}

func TestSideFilesConfirmNoFaultOfAServerThatHidesItsWrites(t *testing.T) {
	for words, hide := range map[string]func(s *server) error{
		"writes through asynchronous I/O": func(*server) error {
			var context uint64 // with no room for events, the kernel refuses it
			_, _, _ = unix.Syscall(unix.SYS_IO_SETUP, 0, uintptr(unsafe.Pointer(&context)), 0)
			return nil
		},
		"writes through mmap to <n>.log": func(s *server) error {
			return withFile(s.path("0.log"), os.O_CREATE, func(f *os.File) error {
				mapped, err := unix.Mmap(int(f.Fd()), 0, 1, unix.PROT_WRITE, unix.MAP_SHARED)
				return errors.Join(err, unix.Munmap(mapped))
			})
		},
	} {
		s := newRecordedServer(t)
		s.do(t, func() error { return hide(s) })
		s.arm(t, Order{ID: 1, Effect: Fail, Calls: []Call{Write}, Proceed: true})
		s.do(t, func() error { return writeAt(s.path("pid"), 0, "1", 0) })
		if err := <-s.begin(func() error { return writeAt(s.path("0.log"), 0, "1", 0) }); !errors.Is(err, unix.EIO) {
			t.Errorf("%s: a write to a log gives %v", words, err)
		}
		if reach, err := s.Reach(t.Context()); err != nil || !slices.Equal(reach.Unseen, []string{words}) {
			t.Errorf("%s: %+v, %v", words, reach, err)
		}
	}
}

// SQLite documents which syncs it needs, and checks its own data. Each crash point of a
// transaction gets each outcome.
func TestLongSQLiteSurvivesOnlyWithItsSyncs(t *testing.T) {
	longtest.Mark(t)
	if _, err := exec.LookPath("sqlite3"); err != nil {
		t.Skip(err)
	}
	for _, journal := range []string{"delete", "truncate", "wal"} {
		if broken, points := sweepSQLite(t, journal, "extra"); broken != "" || points < 10 {
			t.Errorf("journal_mode=%s, %d points: %s", journal, points, broken)
		}
	}
	if broken, _ := sweepSQLite(t, "delete", "off"); broken == "" {
		t.Error("it survives without its syncs")
	}
}

// sweepSQLite takes the power before each call of a transaction, and after the last.
func sweepSQLite(t *testing.T, journal, synchronous string) (broken string, points int64) {
	s := newRecordedServer(t)
	sqlite := func(sql string) *exec.Cmd {
		return exec.Command("sqlite3", s.path("db"), "pragma journal_mode="+journal, "pragma synchronous="+synchronous, sql)
	}
	must(t, sqlite("create table t(n, b); insert into t values (0, randomblob(5000))").Run())
	outcomes := Outcomes()
	if !*everyOutcome {
		outcomes = []Outcome{LoseRandom}
	}
	for done := false; !done; {
		points++
		for i, outcome := range outcomes {
			id := int(points)*len(outcomes) + i
			hit := s.arm(t, Order{ID: id, Effect: HoldBefore, Nth: points})
			update := sqlite(fmt.Sprintf("update t set n = %d, b = randomblob(%d)", id, 3000+id%2*6000))
			s.do(t, update.Start)
			ended := make(chan error, 1)
			go func() { ended <- update.Wait() }()
			select {
			case <-hit:
				must(t, update.Process.Kill())
				<-ended
			case err := <-ended:
				must(t, err)
				done = true
			}
			_, err := s.End(t.Context(), id)
			must(t, err)
			_, err = Job{Dir: s.dir, Undo: s.undo, EveryFile: true, Outcome: outcome, Seed: uint64(id)}.Do()
			must(t, errors.Join(err, s.orders.Boot()))
			said, _ := sqlite("pragma integrity_check; select 'n', n from t").CombinedOutput() // it says what fails
			if !bytes.Contains(said, []byte("\nok\nn|")) || done && !bytes.HasSuffix(said, fmt.Appendf(nil, "n|%d\n", id)) {
				return fmt.Sprintf("before call %d, lose %s: %s", points, outcome, said), points
			}
		}
	}
	t.Logf("journal_mode=%s: %d points with %d outcomes each", journal, points, len(outcomes))
	return "", points
}

var seeds = flag.Int("seeds", 20, "random sequences of calls in each property test")

var everyOutcome = flag.Bool("every-outcome", false, "try each outcome at each of SQLite's crash points")

// BenchmarkASyncedAppend compares the watch of lengths, which is cheapest, with the journal.
func BenchmarkASyncedAppend(b *testing.B) {
	appends := func(b *testing.B, dir string) error {
		return withFile(filepath.Join(dir, "0.log"), os.O_CREATE|os.O_APPEND, func(f *os.File) (err error) {
			for batch := make([]byte, 4096); err == nil && b.Loop(); {
				_, err = f.Write(batch)
				err = errors.Join(err, f.Sync())
			}
			return err
		})
	}
	b.Run("lengths", func(b *testing.B) {
		dir := b.TempDir()
		must(b, onOwnThread(func() error { return errors.Join(Watch(dir), appends(b, dir)) }))
	})
	b.Run("journal", func(b *testing.B) {
		s := newRecordedServer(b)
		must(b, <-s.begin(func() error { return appends(b, s.dir) }))
	})
}
