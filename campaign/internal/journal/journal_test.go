package journal

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"soak/chaos/scenario"
)

var (
	simulated = Header{Version: "1", Scenario: "name: x"}
	onServer  = Header{Version: "1", Scenario: "name: x", Profile: "kafka"}
)

// open also returns the stored entries.
func open(dir string, h Header) (j *Journal[int], stored []int, err error) {
	j, err = Open(dir, h, func(n *int) error {
		stored = append(stored, *n)
		return nil
	})
	return j, stored, err
}

// add opens a journal, adds entries and closes it. It returns what the journal held before.
func add(t *testing.T, dir string, h Header, entries ...int) []int {
	t.Helper()
	j, stored, err := open(dir, h)
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range entries {
		err = errors.Join(err, j.Add(&e))
	}
	if err := errors.Join(err, j.Close()); err != nil {
		t.Fatal(err)
	}
	return stored
}

func wantRefused(t *testing.T, dir string, h Header, msg, hint string) {
	t.Helper()
	before, _ := os.ReadFile(filepath.Join(dir, File))
	_, _, err := open(dir, h)
	if e, is := errors.AsType[*scenario.Error](err); !is || !strings.Contains(e.Msg, msg) || !strings.Contains(e.Hint, hint) {
		t.Errorf("got %#v, want %q with the hint %q", err, msg, hint)
	}
	if after, _ := os.ReadFile(filepath.Join(dir, File)); string(after) != string(before) {
		t.Errorf("the journal was changed from %q to %q", before, after)
	}
}

func TestAJournalCutAnywhereGoesOn(t *testing.T) {
	dir := t.TempDir()
	add(t, dir, simulated, 10, 20)
	whole, err := os.ReadFile(filepath.Join(dir, File))
	if err != nil {
		t.Fatal(err)
	}
	for size := range len(whole) + 1 {
		if err := os.WriteFile(filepath.Join(dir, File), whole[:size], 0o644); err != nil {
			t.Fatal(err)
		}
		complete := max(0, strings.Count(string(whole[:size]), "\n")-1)
		add(t, dir, simulated, 30)
		if got, want := add(t, dir, simulated), append([]int{10, 20}[:complete], 30); !slices.Equal(got, want) {
			t.Errorf("cut to %q: got %v, want %v", whole[:size], got, want)
		}
	}
}

func TestAnEndlessLineIsDamage(t *testing.T) {
	dir := t.TempDir()
	add(t, dir, simulated, 10)
	if err := os.Truncate(filepath.Join(dir, File), 65<<20); err != nil {
		t.Fatal(err)
	}
	wantRefused(t, dir, simulated, ":3: the line is longer than 64 MiB", "damaged")
}

func TestTheSimulatorAndAServerDoNotShareAJournal(t *testing.T) {
	for want, h := range map[string][2]Header{"is one of the simulator": {simulated, onServer}, "ran the profile kafka": {onServer, simulated}} {
		dir := t.TempDir()
		add(t, dir, h[1]) // without an entry it binds nobody
		add(t, dir, h[0], 1)
		wantRefused(t, dir, h[1], want, "--out DIR")
	}
}

// holderDir makes the test's program hold the journal in that folder until its input ends.
const holderDir = "JOURNAL_HOLDER_DIR"

func TestMain(m *testing.M) {
	if dir := os.Getenv(holderDir); dir != "" {
		j, _, err := open(dir, simulated)
		if err == nil {
			err = j.Add(new(7))
		}
		fmt.Println(err)
		_, _ = io.Copy(io.Discard, os.Stdin)
		_ = j.Close()
		return
	}
	os.Exit(m.Run())
}

func TestTheLockLastsAsLongAsItsProcess(t *testing.T) {
	dir := t.TempDir()
	holder := exec.CommandContext(t.Context(), os.Args[0])
	holder.Env = append(os.Environ(), holderDir+"="+dir)
	_, errIn := holder.StdinPipe()
	out, errOut := holder.StdoutPipe()
	if err := errors.Join(errIn, errOut, holder.Start()); err != nil {
		t.Fatal(err)
	}
	if said, err := bufio.NewReader(out).ReadString('\n'); said != "<nil>\n" {
		t.Fatalf("the holder says %q, %v", said, err)
	}
	wantRefused(t, dir, simulated, "a campaign is under way in "+dir, "wait for its end")
	if !InUse(dir) {
		t.Error("the journal of a running campaign is not in use")
	}

	if err := holder.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	_ = holder.Wait() // reports the signal
	if got := add(t, dir, simulated); !slices.Equal(got, []int{7}) {
		t.Errorf("after the kill the journal has %v", got)
	}
}

func TestAHeaderWithoutAProfileOpensAJournalWithOne(t *testing.T) {
	dir := t.TempDir()
	add(t, dir, Header{Profile: "hunt-before-it-was-renamed", Driver: "hunt"}, 1)
	if got := add(t, dir, Header{Driver: "hunt"}); !slices.Equal(got, []int{1}) {
		t.Errorf("the journal has %v", got)
	}
	wantRefused(t, dir, Header{Profile: "kafka", Driver: "hunt"}, "ran the profile hunt-before", "--out DIR")
	wantRefused(t, dir, Header{Driver: "process"}, "ran on the driver hunt", "--out DIR")
}
