package nodedisk

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"syscall"
	"time"
)

// Command is the name by which cmd/soak and cmd/broker call Main.
const Command = "disk"

// Job is what is to be taken from a folder.
type Job struct {
	Dir  string   `json:"dir"`
	Keep []string `json:"keep"`
	// Erase takes all else. Otherwise the Logs lose their tails, as the Seed chooses.
	Erase bool     `json:"erase"`
	Logs  []string `json:"logs"`
	Seed  uint64   `json:"seed"`
	// EveryFile has all files lose their tails, and not only the newest of each log.
	EveryFile bool `json:"every_file,omitempty"`
	// With an Outcome, the changes in the journal of the folder Undo are undone instead.
	Outcome Outcome `json:"outcome,omitempty"`
	Undo    string  `json:"undo,omitempty"`
	// KeepSynced leaves a synced file its name, even if its folder was never synced. A later Job can
	// still take that name.
	KeepSynced bool `json:"keep_synced,omitempty"`
	// WithVotes tells the driver to spare no raft log either: a voter must sync what it relies on.
	WithVotes bool `json:"-"`
	// With Rot, the job only flips a bit. With Restore, it only flips that one back.
	Rot     *Rot  `json:"rot,omitempty"`
	Restore *Flip `json:"restore,omitempty"`
	// With Fail, it only makes that folder unusable, also under a running node. Repair undoes that.
	Fail   string `json:"fail,omitempty"`
	Repair string `json:"repair,omitempty"`
}

// Loss is what a Job took.
type Loss struct {
	Erased Erased `json:"erased"`
	Tails  []Tail `json:"tails"`

	// Of a Job with an Outcome. Undone names changes and the sync that each lacked, the likeliest
	// mistake first. Others are the outcomes that would differ from LoseAll.
	Undone   []string  `json:"undone,omitempty"`
	Untested []string  `json:"untested,omitempty"`
	Others   []Outcome `json:"others,omitempty"`
	OfLogs   bool      `json:"of_logs,omitempty"` // a log had unsynced bytes

	Flipped  Flip `json:"flipped,omitzero"`
	Restored bool `json:"restored,omitempty"` // false: the damage was gone
}

// Do carries the job out.
func (j Job) Do() (loss Loss, err error) {
	switch {
	case j.Rot != nil:
		loss.Flipped, err = j.Rot.flip(j.Dir, j.Seed)
	case j.Restore != nil:
		loss.Restored, err = j.Restore.restore(j.Dir)
	case j.Fail != "":
		err = failFolder(j.Dir, j.Fail)
	case j.Repair != "":
		loss.Restored, err = repairFolder(j.Dir, j.Repair)
	case j.Erase:
		loss.Erased, err = Erase(j.Dir, j.Keep)
		err = errors.Join(err, clearJournal(j.Undo))
	case j.Outcome != "" && j.Undo == "":
		err = errors.New("the node was started without a record of its unsynced changes, which the field lose needs")
	case j.Outcome != "":
		return j.undo()
	case j.EveryFile:
		loss.Tails, err = CutAll(j.Dir, j.Keep, j.Seed)
	default:
		loss.Tails, err = CutTails(j.Dir, j.Logs, j.Keep, j.Seed)
	}
	return loss, err
}

// Args is the command line that does the job and prints its Loss as JSON.
func (j Job) Args() []string {
	text, _ := json.Marshal(j) // it has only texts and numbers
	return []string{Command, "take", string(text)}
}

// WatchArgs is the command line that runs a server under Watch.
func WatchArgs(dir string, server []string) []string {
	return append([]string{Command, "watch", dir}, server...)
}

// ObeyArgs is the command line that runs a server under WatchCalls. It takes orders at OrderPort,
// and starts the server once it has the first, which may be for that start.
func ObeyArgs(dir string, server []string) []string {
	return append([]string{Command, "obey", dir}, server...)
}

// UndoArgs is ObeyArgs for WatchWithUndo, with its journal in UndoFolder.
func UndoArgs(dir string, server []string) []string {
	return append([]string{Command, "undo", dir}, server...)
}

// UndoFolder is where a container has the volume for its journal.
const UndoFolder = "/.soak-undo"

// OrderPort is on a container's own loopback address, above the ports that Linux hands out.
const OrderPort = 64646

// firstOrdersWithin is how long a server's start waits for orders.
const firstOrdersWithin = time.Minute

// Main runs what Args, WatchArgs, ObeyArgs or UndoArgs ask for, and returns the exit code.
func Main(args []string, stdin io.Reader, stdout, stderr io.Writer) int {
	var job Job
	var err error
	code := 0
	switch {
	case len(args) > 2 && slices.Contains([]string{"watch", "obey", "undo"}, args[0]):
		server := exec.Command(args[2], args[3:]...)
		server.Stdin, server.Stdout, server.Stderr = stdin, stdout, stderr
		code, err = runWatched(args[1], server, args[0])
	case len(args) == 2 && args[0] == "take" && json.Unmarshal([]byte(args[1]), &job) == nil:
		var loss Loss
		if loss, err = job.Do(); err == nil {
			err = json.NewEncoder(stdout).Encode(loss)
		}
	default:
		fmt.Fprintf(stderr, "error: disk: want watch DIR PROGRAM or take JOB, got %q\nhint: the docker driver starts it; it is of no use by hand\n", args)
		return 2
	}
	if err != nil {
		fmt.Fprintln(stderr, err)
		return 1
	}
	return code
}

// runWatched stands in for a server as the first process of its container: it passes SIGTERM on,
// and ends with the server's exit code.
func runWatched(dir string, server *exec.Cmd, mode string) (code int, err error) {
	runtime.LockOSThread()
	obeys, undo := mode != "watch", ""
	if mode == "undo" {
		undo = UndoFolder
	}
	// After an error the server runs all the same; CutTails and the orders refuse with the reason.
	if orders, _ := watchContainer(dir, obeys, undo); obeys {
		if err := awaitOrders(orders); err != nil {
			return 0, err
		}
	}
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, syscall.SIGTERM, os.Interrupt)
	if err := server.Start(); err != nil {
		return 0, err
	}
	go func() {
		for s := range signals {
			_ = server.Process.Signal(s) // an error means that it has ended
		}
	}()
	if err := server.Wait(); err != nil && !errors.As(err, new(*exec.ExitError)) {
		return 0, err
	}
	if status, ok := server.ProcessState.Sys().(syscall.WaitStatus); ok && status.Signaled() {
		return 128 + int(status.Signal()), nil // as engines report it
	}
	return server.ProcessState.ExitCode(), nil
}

// awaitOrders obeys one connection after the other.
func awaitOrders(orders *Orders) error {
	port, err := net.Listen("tcp4", net.JoinHostPort("127.0.0.1", strconv.Itoa(OrderPort)))
	if err != nil {
		return fmt.Errorf("listening for disk faults: %w", err)
	}
	go func() {
		for {
			conn, err := port.Accept()
			if err != nil {
				return
			}
			orders.Obey(conn)
		}
	}()
	select {
	case <-orders.given:
	case <-time.After(firstOrdersWithin):
	}
	return nil
}

// Watchable says why Watch fails in the folder for temporary files, nil if it works.
func Watchable() error { return inTrialFolder(Watch) }

// CallsWatchable says why WatchCalls would miss the calls of a child process that take a path, nil
// if it sees them. Where it cannot try, the watch finds that out at the server's first such call.
func CallsWatchable() error {
	mv, missing := exec.LookPath("mv")
	if missing != nil {
		return nil
	}
	return inTrialFolder(func(dir string) error {
		orders, err := WatchCalls(dir)
		if err != nil {
			return err
		}
		file := filepath.Join(dir, "trial")
		if err := os.WriteFile(file, nil, 0o600); err != nil {
			return err
		}
		_ = exec.Command(mv, file, file+".moved").Run() // only the watch is on trial
		if broken := orders.take(request{}, nil).Broken; broken != "" {
			return errors.New(broken)
		}
		return nil
	})
}

func inTrialFolder(try func(dir string) error) error {
	dir, err := os.MkdirTemp("", "soak-watch-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	return onOwnThread(func() error { return try(dir) })
}

// onOwnThread runs a function on a thread that then ends, and its watch with it.
func onOwnThread(f func() error) error {
	tried := make(chan error)
	go func() {
		runtime.LockOSThread()
		if onMainThread() { // Go never ends that one. While it is locked, the next try gets another.
			defer runtime.UnlockOSThread()
			tried <- onOwnThread(f)
			return
		}
		tried <- f()
	}()
	return <-tried
}
