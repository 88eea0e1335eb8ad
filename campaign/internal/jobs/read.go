package jobs

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"soak/drivers/kubectl"
)

const (
	// readers is how many logs are read at a time, and how many running pods at one look.
	readers = 6
	// peekEvery is how often a running pod is read at most.
	peekEvery = 5 * time.Second
	// mostReads bounds the attempts at the log of a pod that has ended, and at a held file.
	mostReads = 8
	// mostLog is more than a pod writes.
	mostLog     = 16 << 20
	logWithin   = 2 * time.Minute
	fetchWithin = 30 * time.Minute
)

// reading is how far the log of one pod has been read.
type reading struct {
	asked    time.Time // when it was last asked for, by the calendar
	answered time.Time // the same, of the last time that it came
	attempts int       // since the pod has ended
	finished bool
	held     *record // its file waits in the pod
	fetches  int
}

func (w *watch) reading(p *pod) *reading {
	t := w.triesOf(p.index())
	if t.started = max(t.started, p.number()); t.pods[p.Metadata.UID] == nil {
		t.pods[p.Metadata.UID] = &reading{}
	}
	return t.pods[p.Metadata.UID]
}

// read takes the logs of the pods that have ended, and of a few running ones, or of all.
func (w *watch) read(ctx context.Context, pods []pod, all bool) error {
	var ended, running []*pod
	for i := range pods {
		p := &pods[i]
		switch r := w.reading(p); {
		case p.ended() && !r.finished:
			ended = append(ended, p)
		case p.running() && (all || time.Since(r.asked) >= peekEvery):
			running = append(running, p)
		}
	}
	slices.SortStableFunc(running, func(a, b *pod) int { return w.reading(a).asked.Compare(w.reading(b).asked) })
	if !all {
		running = running[:min(len(running), readers)]
	}
	var mu sync.Mutex // for the watch and the collector
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(readers)
	for _, p := range slices.Concat(ended, running) {
		g.Go(func() error { return w.readPod(ctx, p, &mu) })
	}
	return g.Wait()
}

func (w *watch) readPod(ctx context.Context, p *pod, mu *sync.Mutex) error {
	mu.Lock()
	r := w.reading(p)
	mu.Unlock()
	log, failed := w.log(ctx, p, r)
	if ctx.Err() != nil {
		return nil
	}
	mu.Lock()
	end, err := w.takeLog(p, r, log)
	if err == nil && p.ended() {
		err = w.takeEnd(p, r, end, lastWords(log), failed)
	}
	mu.Unlock()
	if err != nil || r.held == nil || !p.running() {
		return err
	}
	return w.fetch(ctx, p, r, mu)
}

// log is all of an ended pod's log. Of a running pod's it is the new part: a gap does no harm then.
// A file takes many lines, so that a log with one is always read from its start.
func (w *watch) log(ctx context.Context, p *pod, r *reading) ([]byte, error) {
	args := []string{"logs", p.Metadata.Name, "--container=" + containerName, fmt.Sprint("--limit-bytes=", mostLog)}
	if !p.ended() && !w.work.Files && !r.answered.IsZero() {
		args = append(args, fmt.Sprint("--since=", max(0, time.Since(r.answered)).Round(time.Second)+2*time.Second))
	}
	ctx, cancel := context.WithTimeout(ctx, logWithin)
	defer cancel()
	r.asked = time.Now().Round(0)
	log, err := w.cluster.Run(ctx, nil, args...)
	if err == nil {
		r.answered = r.asked
	}
	return log, err
}

// takeLog passes the records on. It returns the pod's ending, if the log has one.
func (w *watch) takeLog(p *pod, r *reading, log []byte) (end *ending, err error) {
	unit := w.units[p.index()]
	var file []byte
	for f := range frames(log) {
		switch f.kind {
		case helloFrame:
			err = w.greet(f.data)
		case fileFrame:
			file = f.data
		case recordFrame:
			err = w.takeRecord(unit, r, f.data, file)
		case endFrame:
			if e := new(ending); json.Unmarshal(f.data, e) == nil {
				end = e
			}
		}
		if err != nil {
			return nil, err
		}
	}
	return end, nil
}

const imageHint = "build the image from the same commit as this program (make image), and give it a new tag"

func (w *watch) greet(hello []byte) error {
	var image Build
	_ = json.Unmarshal(hello, &image) // what cannot be read differs
	if how := w.work.Build.differs(image); how != "" {
		return Refuse("the image "+w.options.Image+" "+how, imageHint)
	}
	if image.Commit != w.work.Build.Commit {
		w.noteOnce("commit", "this program is of commit %s and the image of %s; they have the same version, and agree on a simulated run", w.work.Build.Commit, image.Commit)
	}
	w.greeted[w.host] = true
	return nil
}

func (w *watch) takeRecord(unit int, r *reading, text, file []byte) error {
	var rec record
	if err := json.Unmarshal(text, &rec); err != nil {
		return fmt.Errorf("reading a pod's result: %w", err)
	}
	if err := w.c.Take(unit, rec.Data); err != nil || rec.File == nil {
		return err
	}
	if rec.File.Held {
		r.held = &rec
	} else if sum := sha256.Sum256(file); hex.EncodeToString(sum[:]) == rec.File.SHA256 && w.c.WantsFile(unit, rec.Data) {
		return w.c.TakeFile(unit, rec.Data, bytes.NewReader(file))
	}
	return nil
}

// takeEnd notes how a pod ended, unless its log is worth another attempt. said is the log's last
// line of text, and failed why the log could not be had.
func (w *watch) takeEnd(p *pod, r *reading, end *ending, said string, failed error) error {
	t, exit := w.triesOf(p.index()), p.exit()
	t.found = t.found || exit == exitFound
	if end == nil && exit == exitFound { // at once: the time may be over before the next attempt
		w.doubts[w.units[p.index()]] = lostFinding
	}
	// A kubelet that has lost a log may answer with a sentence and no error.
	owed := end == nil && (exit == exitClean || exit == exitFound || exit == exitRefused || failed != nil && exit >= 0)
	if r.attempts++; owed && r.attempts < mostReads && !kubectl.Is(failed, kubectl.NotFound) {
		return nil
	}
	r.finished = true
	if end != nil {
		t.late = t.late || end.Outcome == Late || end.Outcome == Found && w.over()
		t.found, said = t.found || end.Outcome == Found, cmp.Or(end.Error, said)
	}
	switch {
	case exit == exitClean || exit == exitFound:
	case exit == exitRefused:
		return w.noSoak(p.end(said))
	case p.taken():
		w.options.Note("the pod %s was lost; Kubernetes repeats its work", p.Metadata.Name)
	default:
		t.crashes, t.trouble = t.crashes+1, p.end(said)
		if p.neverSoak() {
			w.foreign = t.trouble
		}
		w.noteOnce(fmt.Sprint("crash ", exit), "the pod %s failed: %s", p.Metadata.Name, t.trouble)
	}
	return nil
}

func (w *watch) noSoak(why string) error {
	return Refuse(fmt.Sprintf("the image %s has no soak %s that can do the work: %s", w.options.Image, w.work.Build.Version, why), imageHint)
}

// fetch takes the file that waits in a pod, and lets the pod end. A failure is tried again at the
// next reading.
func (w *watch) fetch(ctx context.Context, p *pod, r *reading, mu *sync.Mutex) error {
	unit, rec := w.units[p.index()], r.held
	in := func(word string) []string {
		return []string{"exec", p.Metadata.Name, "--container=" + containerName, "--", w.host.program(), Command, word}
	}
	mu.Lock()
	wanted := w.c.WantsFile(unit, rec.Data)
	mu.Unlock()
	if r.fetches++; wanted && r.fetches <= mostReads {
		file, err := os.CreateTemp("", "soak-fetched-")
		if err != nil {
			return err
		}
		defer os.Remove(file.Name())
		defer file.Close()
		failed := w.download(ctx, file, *rec.File, in(sendWord))
		mu.Lock()
		if failed == nil {
			err = w.c.TakeFile(unit, rec.Data, io.NewSectionReader(file, 0, rec.File.Size))
		} else if ctx.Err() == nil {
			w.noteOnce("fetch "+p.Metadata.UID, "fetching the results of the pod %s: %v", p.Metadata.Name, failed)
		}
		mu.Unlock()
		if failed != nil || err != nil {
			return err
		}
	}
	_, _ = w.cluster.Run(ctx, nil, in(releaseWord)...) // the pod may end before it answers
	return nil
}

func (w *watch) download(ctx context.Context, to io.Writer, want fileInfo, args []string) error {
	ctx, cancel := context.WithTimeout(ctx, fetchWithin)
	defer cancel()
	sum := sha256.New()
	if err := w.cluster.Download(ctx, io.MultiWriter(to, sum), args...); err != nil {
		return err
	}
	if hex.EncodeToString(sum.Sum(nil)) != want.SHA256 {
		return fmt.Errorf("its %d bytes came incomplete or damaged", want.Size)
	}
	return nil
}
