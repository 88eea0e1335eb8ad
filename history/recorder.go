package history

import (
	"bufio"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"

	"github.com/goccy/go-json"
	"github.com/klauspost/compress/zstd"
)

// Files of a run folder that hold its history.
const (
	EventsFile  = "events.jsonl"
	HistoryFile = "history.jsonl"
	FaultsFile  = "faults.jsonl"
	MetricsFile = "metrics.jsonl"
	RunFile     = "run.json"
	// TrafficFile is there only if the run had clients. Package traffic reads it.
	TrafficFile = "traffic.jsonl"
)

// Compressed is what the name of a compressed file ends with.
const Compressed = ".zst"

// Recorder writes a run's history into its folder, one JSON object a line. It is safe for concurrent use.
//
// Its recording methods return nothing, because those who record cannot act on a full disk: the first failed write is
// kept, nothing is written to that file after it (a line behind a torn one would look like damage), and Err tells.
type Recorder struct {
	events, operations, faults, metrics *lines

	traffic     atomic.Pointer[lines] // nil before its first line
	trafficOnce sync.Once
	dir         string
	form        form
}

// form says which files are compressed.
type form int

const (
	plainForm  form = iota // none
	leanForm               // events and traffic, with little effort
	packedForm             // all but the faults
)

// level is how hard a file is compressed; 0: not at all.
func (f form) level(name string) zstd.EncoderLevel {
	switch {
	case f == packedForm && name != FaultsFile:
		return zstd.SpeedBetterCompression
	case f == leanForm && (name == EventsFile || name == TrafficFile):
		return zstd.SpeedFastest
	}
	return 0
}

// NewRecorder creates the four files in dir, which it creates if need be. A file that is there already is
// an error that wraps fs.ErrExist: a run is never written over.
func NewRecorder(dir string) (*Recorder, error) { return newRecorder(dir, plainForm) }

// NewLeanRecorder is NewRecorder with compressed events and traffic (zstd). The folder's format
// is the same.
func NewLeanRecorder(dir string) (*Recorder, error) { return newRecorder(dir, leanForm) }

// NewPackedRecorder is NewRecorder for long runs: all but the faults is compressed (zstd), and ordinary operations share lines. The folder is then of
// FormatVersion, otherwise of PlainFormat.
func NewPackedRecorder(dir string) (*Recorder, error) { return newRecorder(dir, packedForm) }

func newRecorder(dir string, form form) (*Recorder, error) {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, fmt.Errorf("creating the run folder: %w", err)
	}
	r := &Recorder{dir: dir, form: form}
	for _, f := range []struct {
		name string
		to   **lines
	}{{EventsFile, &r.events}, {HistoryFile, &r.operations}, {FaultsFile, &r.faults}, {MetricsFile, &r.metrics}} {
		l, err := newLines(filepath.Join(dir, f.name), form.level(f.name))
		if err != nil {
			return nil, errors.Join(fmt.Errorf("creating the run's history: %w", err), r.Close())
		}
		*f.to = l
	}
	if form == packedForm {
		r.operations.pack = newPacker()
	}
	return r, nil
}

// Event records a broker's audit event, or an observation of the runner.
func (r *Recorder) Event(e Event) {
	l := r.events
	l.mu.Lock()
	defer l.mu.Unlock()
	l.buf = AppendEvent(l.buf[:0], &e)
	l.write(l.buf, nil)
}

// Operation records a client operation once it is over. The operation must not change during the call.
func (r *Recorder) Operation(op *Operation) { r.operations.operation(op) }

// Fault records a fault once it is healed or given up.
func (r *Recorder) Fault(f Fault) { r.faults.json(&f) }

// Metric records one second's measurements.
func (r *Recorder) Metric(m Metric) { r.metrics.json(&m) }

// Traffic records a line of package traffic.
func (r *Recorder) Traffic(line []byte) {
	r.trafficOnce.Do(r.openTraffic)
	l := r.traffic.Load()
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.err == nil {
		l.write(line, nil)
	}
}

func (r *Recorder) openTraffic() {
	l, err := newLines(filepath.Join(r.dir, TrafficFile), r.form.level(TrafficFile))
	if err != nil {
		l = &lines{err: &writeError{TrafficFile, err}, closed: true}
	}
	r.traffic.Store(l)
}

// Err is the first write that failed, with the file's name, or nil.
func (r *Recorder) Err() error {
	var errs []error
	for _, l := range r.all() {
		l.mu.Lock()
		errs = append(errs, l.err)
		l.mu.Unlock()
	}
	return errors.Join(errs...)
}

// Flush hands everything recorded so far to the operating system. The caller calls it each second, so that a
// killed runner loses little.
func (r *Recorder) Flush() error {
	for _, l := range r.all() {
		l.mu.Lock()
		l.flush()
		l.mu.Unlock()
	}
	return r.Err()
}

// Close flushes, syncs and closes the files. It returns the first error of the recorder's life. Recording after
// Close is dropped and makes Err fail.
func (r *Recorder) Close() error {
	err := r.Flush()
	for _, l := range r.all() {
		err = errors.Join(err, l.close())
	}
	return err
}

func (r *Recorder) all() []*lines {
	var out []*lines
	for _, l := range []*lines{r.events, r.operations, r.faults, r.metrics, r.traffic.Load()} {
		if l != nil {
			out = append(out, l)
		}
	}
	return out
}

// lines is one file of lines.
type lines struct {
	mu     sync.Mutex
	file   *os.File
	zip    *zstd.Encoder // between w and file, nil where the file is plain
	w      *bufio.Writer
	pack   *packer // operations that will share a line; nil where each has its own
	buf    []byte
	err    error
	closed bool
}

// window is how far back the compression looks for what it has seen. A second of a busy run is far smaller, and more costs memory for little.
const window = 1 << 20

func newLines(path string, level zstd.EncoderLevel) (*lines, error) {
	compressed := level != 0
	if compressed {
		path += Compressed
	}
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o644)
	if err != nil {
		return nil, err
	}
	l := &lines{file: file}
	if !compressed {
		l.w = bufio.NewWriterSize(file, 256<<10)
		return l, nil
	}
	l.zip, err = zstd.NewWriter(file, zstd.WithEncoderConcurrency(1), zstd.WithWindowSize(window), zstd.WithEncoderLevel(level))
	if err != nil {
		return nil, errors.Join(err, file.Close())
	}
	l.w = bufio.NewWriterSize(l.zip, 256<<10)
	return l, nil
}

func (l *lines) json(v any) {
	line, err := json.Marshal(v) // outside the lock
	l.mu.Lock()
	defer l.mu.Unlock()
	l.write(line, err)
}

// operation writes an operation, alone or with others.
func (l *lines) operation(op *Operation) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.pack != nil && l.pack.add(op) {
		if l.pack.full() {
			l.writePack()
		}
		return
	}
	l.writePack()
	l.write(json.Marshal(op))
}

// writePack writes the operations that have been collected, as one line.
func (l *lines) writePack() {
	if l.pack == nil || l.pack.empty() {
		return
	}
	l.write(l.pack.line())
	l.pack = newPacker()
}

// write writes one line, unless it could not be encoded. A line that does not fit the buffer's rest
// is preceded by a flush, so that what reaches the file between flushes is whole lines, wherever
// the runner is killed. (Of a compressed file the reader takes the part that is there.)
func (l *lines) write(line []byte, err error) {
	if l.closed {
		err = os.ErrClosed
	}
	l.fail(err)
	if l.w.Available() <= len(line) {
		l.drain()
	}
	if l.err == nil {
		_, err := l.w.Write(append(line, '\n'))
		l.fail(err)
	}
}

// flush hands all that was added to the operating system.
func (l *lines) flush() {
	if l.closed {
		return
	}
	l.writePack()
	l.drain()
	if l.err == nil && l.zip != nil {
		l.fail(l.zip.Flush())
	}
}

// drain empties the buffer.
func (l *lines) drain() {
	if l.err == nil && !l.closed {
		l.fail(l.w.Flush())
	}
}

// fail keeps the first error.
func (l *lines) fail(err error) {
	if err != nil && l.err == nil {
		l.err = &writeError{filepath.Base(l.file.Name()), err}
	}
}

func (l *lines) close() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.closed {
		return nil
	}
	l.closed = true
	var err error
	if l.zip != nil && l.err == nil {
		err = l.zip.Close()
	}
	err = errors.Join(err, l.file.Sync(), l.file.Close())
	if err != nil && l.err == nil {
		l.fail(err)
		return l.err
	}
	return nil
}
