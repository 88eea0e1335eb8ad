// Package undo keeps what has to be done so that a cluster of somebody else runs as it did,
// whatever becomes of the run that breaks it. The list lies in the run's folder before the first
// fault. The run's guard goes by it when the runner is killed, and so does `soak heal`.
package undo

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"soak/chaos"
	"soak/drivers/owner"
	"soak/internal/concurrent"
	"soak/internal/input/consent"
	"soak/internal/input/runfiles"
)

// File is the list's name in a run folder.
const File = "undo.json"

// List is what a run may break, and has broken now.
type List struct {
	Run        string            `json:"run"`
	Engine     map[string]string `json:"engine,omitempty"`     // which one runs the containers: docker.Project.Choice
	Dir        string            `json:"dir,omitempty"`        // in which the brokers' commands run
	Clean      string            `json:"clean,omitempty"`      // the command that removes the run's topic
	Kubernetes *Namespace        `json:"kubernetes,omitempty"` // of the pods
	Brokers    []Broker          `json:"brokers"`
	Broken     []int32           `json:"broken"`            // ids of brokers that a fault has hit and that were not seen to be healed
	Ending     bool              `json:"ending,omitempty"`  // the fault has them end: they may do so after it was healed
	Stopping   time.Time         `json:"stopping,omitzero"` // when they were told to end in order, until they are seen to have
	Grace      time.Duration     `json:"grace,omitempty"`   // how long they may take for that, if they say so
}

// Broker is one that may be broken.
type Broker struct {
	ID        int32  `json:"id"`
	Target    Target `json:"target,omitempty"`    // says which of the fields below count; older files lack it
	Container string `json:"container,omitempty"` // its id
	Name      string `json:"name,omitempty"`      // the container's
	Pod       string `json:"pod,omitempty"`       // that holds the container
	Resume    string `json:"resume,omitempty"`    // without a container: the commands that have it run again
	Start     string `json:"start,omitempty"`
	Address   string `json:"address,omitempty"` // where it serves clients
	Masked    bool   `json:"masked,omitempty"`  // Resume or Start has secret.Mask for a secret, and must not run
}

// Book is the list of a run under way. Its methods are safe for concurrent use.
type Book struct {
	file string
	mu   sync.Mutex
	list List // without secrets
	// unmasked has the real commands and their folder; nil if this machine lacks them.
	unmasked *List
}

// Open writes the list into a run folder. Nothing is broken yet.
func Open(folder string, l List) (*Book, error) {
	l.Broken = []int32{}
	b := &Book{file: filepath.Join(folder, File), list: l.Hidden(), unmasked: &l}
	if err := consent.Remember(b.list.consentKey()); err != nil {
		return nil, err
	}
	return b, b.write()
}

// Break notes brokers before they are broken by a kind of fault.
func (b *Book) Break(ids []int32, kind string) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	if err := b.storeSecrets(); err != nil {
		return fmt.Errorf("noting how to undo faults: %w", err)
	}
	b.list.Ending, b.list.Stopping = chaos.Does(kind, chaos.Ending), time.Time{}
	if chaos.KindOf(kind).Asked {
		b.list.Stopping = time.Now()
	}
	for _, id := range ids {
		if !slices.Contains(b.list.Broken, id) {
			b.list.Broken = append(b.list.Broken, id)
		}
	}
	return b.write()
}

// SetGrace has the next Break note the grace period of its brokers.
func (b *Book) SetGrace(grace time.Duration) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.list.Grace = grace
}

// Struck notes that the fault has taken effect.
func (b *Book) Struck() error {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.list.Stopping = time.Time{}
	return b.write()
}

// Mended notes that brokers run again.
func (b *Book) Mended(ids []int32) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.list.Broken = slices.DeleteFunc(b.list.Broken, func(id int32) bool { return slices.Contains(ids, id) })
	if err := b.write(); err != nil {
		return err
	}
	return b.removeSecrets()
}

// write replaces the file as a whole: a runner may be killed at any time.
func (b *Book) write() error {
	text, err := json.MarshalIndent(b.list, "", "  ")
	if err == nil {
		err = os.WriteFile(b.file+".new", append(text, '\n'), 0o644)
	}
	if err == nil {
		err = os.Rename(b.file+".new", b.file)
	}
	if err != nil {
		return fmt.Errorf("noting how to undo faults: %w", err)
	}
	return nil
}

// ErrNothing says that a run folder has no list: the run has broken nothing that belongs to
// somebody else.
var ErrNothing = errors.New("the run broke no cluster of somebody else")

// Read reads the list of a run folder.
func Read(folder string) (*Book, error) {
	b := &Book{file: filepath.Join(folder, File)}
	text, err := runfiles.Read(b.file)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, ErrNothing
	}
	if err == nil {
		err = json.Unmarshal(text, &b.list)
	}
	if err != nil {
		return nil, fmt.Errorf("reading how to undo faults: %w", err)
	}
	b.loadSecrets()
	return b, nil
}

// List is what it holds now.
func (b *Book) List() List {
	b.mu.Lock()
	defer b.mu.Unlock()
	l := b.list
	l.Broken = slices.Clone(l.Broken)
	return l
}

// Commands are all that a person would type to undo everything.
func (l List) Commands() []string {
	var all []string
	for target, part := range l.byTarget() {
		all = append(all, undoerOf(target).commands(part)...)
	}
	return all
}

// Alive reports whether the run is under way, and heals its faults itself.
func (l List) Alive() bool { return owner.Alive(l.Run) }

const (
	healWithin     = 2 * time.Minute  // beside the time of late: a broker's own command may hang
	pausingWithin  = 5 * time.Second  // for the command to arrive
	endingWithin   = 40 * time.Second // for a broker that no longer answers to be gone
	stoppingWithin = 5 * time.Minute  // Kafka tries for so long to hand its partitions over
)

// late is how long the fault may still take effect. Until then, a broker that runs proves nothing.
func (l List) late() time.Duration {
	if !l.Ending {
		return pausingWithin
	}
	return endingWithin + max(0, time.Until(l.Stopping.Add(max(stoppingWithin, l.Grace))))
}

// Heal has the brokers run again that are broken, and says which. A list that no run of this user
// has written needs consent.
func (b *Book) Heal(ctx context.Context) ([]int32, error) {
	l, err := b.Runnable()
	if err != nil {
		return nil, err
	}
	if len(l.Broken) == 0 && !b.isOwn() {
		return nil, nil // not even the list's Docker daemon is contacted
	}
	if err := b.Ask(ctx); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, l.late()+healWithin)
	defer cancel()
	var heals []func() error
	for target, part := range l.byTarget() {
		heals = append(heals, func() error { return undoerOf(target).heal(ctx, part) })
	}
	// All heal at once, here and within each target: a broker may need another one to start.
	if err := concurrent.All(heals); err != nil {
		return nil, err
	}
	return l.Broken, b.Mended(l.Broken)
}

// Command is the command of cmd/soak that is a run's guard.
const Command = "undo"

// Main is the guard of the run whose folder args name: it heals what is broken when the runner is
// gone.
func Main(args []string, stdin io.Reader, stdout, stderr io.Writer) int {
	args = slices.DeleteFunc(slices.Clone(args), func(a string) bool { return a == owner.GuardFlag })
	if len(args) != 1 {
		fmt.Fprintln(stderr, "error: undo: want one run folder\nhint: a run starts it; use soak heal RUN")
		return 2
	}
	if err := owner.KeepGuard(stdin, stdout, func() error { return healAtLast(args[0]) }); err != nil {
		fmt.Fprintf(stderr, "error: undo: %v\n", err)
		return 1
	}
	return 0
}

// The guard tries for some time: the engine may be restarting, which may be why the runner was
// killed.
const (
	guardTries = 15 * time.Minute
	guardEvery = 2 * time.Second
)

// healAtLast heals until it works. What goes wrong is written beside the list, as nobody hears the
// guard. Without the list there is nothing to go by.
func healAtLast(folder string) error {
	for end := time.Now().Add(guardTries); ; time.Sleep(guardEvery) {
		b, err := Read(folder)
		if errors.Is(err, ErrNothing) {
			return err
		}
		note := ""
		if err == nil {
			if err := b.Ask(context.Background()); err != nil { // no later try would get consent
				return err
			}
			note = "\nby hand:\n" + strings.Join(b.List().Commands(), "\n") + "\n"
			_, err = b.Heal(context.Background())
		}
		if err == nil || time.Now().After(end) {
			return err
		}
		// Without room for the file there is still the next try.
		_ = os.WriteFile(filepath.Join(folder, "undo.txt"), []byte(err.Error()+"\n"+note), 0o644)
	}
}
