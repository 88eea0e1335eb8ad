package jobs

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"time"

	"soak/internal/concurrent"
	"soak/internal/input/localfile"
)

// Command is the hidden command of soak that a pod runs. It calls Serve, or with an argument Hand.
const Command = "job-pod"

// Exit codes of a pod. The Job's failure policy acts on them.
const (
	exitClean   = 0
	exitBroken  = 4 // tried again, a few times
	exitFound   = 10
	exitRefused = 11
	exitStopped = 143 // tried again, and not counted
)

// Outcome is how a pod's work ended.
type Outcome string

// The outcomes.
const (
	Clean   Outcome = "clean"   // it is done, and found nothing
	Found   Outcome = "found"   // it found something that no other attempt may replace
	Late    Outcome = "late"    // the time was over before all of it began
	Stopped Outcome = "stopped" // a signal ended it
)

// ending is a pod's last frame.
type ending struct {
	Outcome Outcome `json:"outcome,omitempty"`
	Error   string  `json:"error,omitempty"`
}

// record is one result.
type record struct {
	Data json.RawMessage `json:"data"`
	File *fileInfo       `json:"file,omitempty"`
}

type fileInfo struct {
	Size   int64  `json:"size"`
	SHA256 string `json:"sha256"`
	Held   bool   `json:"held,omitempty"` // it waits in the pod, and is not in the log
}

// The kubelet begins a new log at 10 MiB by default, and serves only the newest.
const (
	mostInLog = 4 << 20 // of a file, before base64
	mostText  = 1 << 20
)

// holdFor is how long a pod waits for its file to be fetched: a laptop's night.
const holdFor = 16 * time.Hour

// lastHold is how long a pod that must end still waits with a finding.
const lastHold = 20 * time.Second

// Files in the pod's temporary folder.
const (
	heldFile     = "soak-held"
	releasedFile = "soak-released"
)

// Pod is the inside of a pod. Its methods may be called from any goroutine.
type Pod struct {
	Kind    string
	Spec    json.RawMessage // as Work has it
	Given   json.RawMessage // as the Session had it; nil in a Job that somebody else has created
	Unit    int
	Workers int   // how many cores it was given
	Memory  int64 // its limit, in bytes; 0: unknown
	Origin

	dir   string
	kills int // for lack of memory, before its work

	mu   sync.Mutex
	log  io.Writer
	text int    // bytes of it so far
	line []byte // of text, incomplete
}

// Serve does a pod's unit of work, and returns its exit code. ctx ends when the pod is to stop.
func Serve(ctx context.Context, getenv func(string) string, log io.Writer, own Build, do func(*Pod) (Outcome, error)) int {
	p := &Pod{log: log, dir: tempDir(getenv), kills: memoryKills()}
	p.Memory, _ = strconv.ParseInt(getenv(memoryVariable), 10, 64)
	if p.send(helloFrame, own) != nil {
		return exitBroken
	}
	o, unit, err := readOrder(getenv)
	if err == nil && o.Build.differs(own) != "" {
		err = errors.New("this image " + o.Build.differs(own))
	}
	if err != nil {
		fmt.Fprintln(p, err)
		_ = p.send(endFrame, ending{Error: err.Error()}) // the exit code says it too
		return exitRefused
	}
	p.Kind, p.Spec, p.Given, p.Unit, p.Workers, p.Origin = o.Kind, o.Spec, o.Given, unit, o.Workers, o.Origin
	outcome, err := do(p)
	released := p.awaitRelease(ctx)
	if !released && outcome == Found { // no other pod may repeat it
		last, cancel := context.WithTimeout(context.WithoutCancel(ctx), lastHold)
		p.awaitRelease(last)
		cancel()
	}
	if !released && outcome != Found {
		outcome = Stopped
	}
	end := ending{Outcome: outcome}
	if err != nil {
		end.Error = err.Error()
		fmt.Fprintln(p, err)
	}
	switch err = errors.Join(err, p.send(endFrame, end)); {
	case outcome == Found:
		return exitFound
	case outcome == Stopped:
		return exitStopped
	case err != nil:
		return exitBroken
	}
	return exitClean
}

func tempDir(getenv func(string) string) string {
	if dir := getenv("TMPDIR"); dir != "" {
		return dir
	}
	return scratch
}

func readOrder(getenv func(string) string) (o order, unit int, err error) {
	text, err := base64.StdEncoding.DecodeString(getenv(orderVariable))
	if err == nil {
		text, err = unpack(text)
	}
	if err == nil {
		err = json.Unmarshal(text, &o)
	}
	if err != nil {
		return o, 0, fmt.Errorf("reading the work from %s, which --on kubernetes sets: %w", orderVariable, err)
	}
	units, err := parseNumbers(o.Units)
	index, notNumber := strconv.Atoi(getenv(indexVariable))
	if err != nil || notNumber != nil || index < 0 || index >= len(units) {
		return o, 0, fmt.Errorf("the work has no part for %s=%q", indexVariable, getenv(indexVariable))
	}
	return o, units[index], nil
}

func (p *Pod) send(k kind, message any) error {
	data, err := json.Marshal(message)
	if err != nil {
		return err
	}
	return p.put(frame{k, data})
}

func (p *Pod) put(f frame) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	return f.write(p.log)
}

// Send reports a result.
func (p *Pod) Send(data json.RawMessage) error { return p.send(recordFrame, record{Data: data}) }

// SendFile reports a result with the file that write makes. A pod sends at most one file.
func (p *Pod) SendFile(data json.RawMessage, write func(io.Writer) error) error {
	path := filepath.Join(p.dir, heldFile)
	info, err := writeFile(path, write)
	if err == nil && !info.Held {
		var content []byte
		if content, err = os.ReadFile(path); err == nil {
			err = errors.Join(p.put(frame{fileFrame, content}), os.Remove(path))
		}
	}
	if err != nil {
		_ = os.Remove(path) // or the pod would wait for it to be fetched
		return errors.Join(err, p.Send(data))
	}
	return p.send(recordFrame, record{Data: data, File: &info})
}

func writeFile(path string, write func(io.Writer) error) (info fileInfo, err error) {
	f, err := os.Create(path)
	if err != nil {
		return info, err
	}
	sum := sha256.New()
	if err = write(io.MultiWriter(f, sum)); err == nil {
		info.Size, err = f.Seek(0, io.SeekCurrent)
	}
	info.SHA256, info.Held = hex.EncodeToString(sum.Sum(nil)), info.Size > mostInLog
	return info, errors.Join(err, f.Close())
}

// awaitRelease keeps the pod alive while it holds a file. It reports false if a signal came first.
func (p *Pod) awaitRelease(ctx context.Context) bool {
	exists := func(name string) bool {
		_, err := os.Stat(filepath.Join(p.dir, name))
		return err == nil
	}
	for until := time.Now().Add(holdFor); exists(heldFile) && !exists(releasedFile) && time.Now().Before(until); {
		if concurrent.Sleep(ctx, time.Second/4) != nil {
			return exists(releasedFile)
		}
	}
	return true
}

// Write puts text for people into the log. No text can be taken for a frame, or crowd one out.
func (p *Pod) Write(text []byte) (int, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.text += len(text); p.text > mostText {
		return len(text), nil
	}
	p.line = append(p.line, text...)
	for {
		line, rest, complete := bytes.Cut(p.line, []byte("\n"))
		if !complete {
			return len(text), nil
		}
		p.line, p.text = rest, p.text+len("# ")
		if _, err := fmt.Fprintf(p.log, "# %s\n", line); err != nil {
			return 0, err
		}
	}
}

// What kubectl exec asks of a pod that holds a file.
const (
	sendWord    = "send"
	releaseWord = "release"
)

// Hand writes the pod's file to out, lets the pod end, or installs Soak in it.
func Hand(word string, getenv func(string) string, out io.Writer) error {
	switch word {
	case installWord:
		return install()
	case releaseWord:
		return os.WriteFile(filepath.Join(tempDir(getenv), releasedFile), nil, 0o600)
	case sendWord:
		return localfile.Stream(out, filepath.Join(tempDir(getenv), heldFile))
	}
	return fmt.Errorf("%q is neither %s nor %s", word, sendWord, releaseWord)
}
