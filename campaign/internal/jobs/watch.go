package jobs

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"soak/drivers/kubectl"
	"soak/internal/concurrent"
	"soak/internal/text/english"
)

const (
	// stalledFor is how long a Job may have no running pod. New nodes take minutes to come.
	stalledFor = 15 * time.Minute
	// pullFor is how long the first pods may fail to get their image. A registry can be busy.
	pullFor = 45 * time.Second
	// silentFor is how long a Job may have no pod at all before its events are read.
	silentFor = 5 * time.Second
	// lingerFor is how long an added container may take to end after Soak's, before it is named.
	lingerFor = 30 * time.Second
	// lastLookWithin bounds the look that follows a signal.
	lastLookWithin = 10 * time.Second
	// mostPods ends an index whose pods are evicted for ever, perhaps because they fill a disk.
	mostPods = 20
)

// watch follows one Job.
type watch struct {
	*round
	job   kubectl.Meta
	units []int // by index
	open  []int // the indexes that are wanted and have not ended, ascending
	tries map[int]*tries

	alive   time.Time // when a pod last ran
	blocked time.Time // since when no pod could get its image
	why     string    // what keeps pods from starting
	foreign string    // how a pod ended that may have had no soak
}

// tries is what is known of the pods of one index.
type tries struct {
	pods    map[string]*reading // by UID
	started int                 // pods, also those that came and went unseen
	late    bool                // the time was over
	found   bool
	crashes int
	trouble string // of the last crash
}

// follow returns when each of the Job's pending units has ended, or is to be repeated.
func (r *round) follow(ctx context.Context, j job) error {
	w := &watch{round: r, job: j.Metadata, tries: map[int]*tries{}, alive: time.Now()}
	w.units, _ = parseNumbers(j.Metadata.Annotations[unitsAnnotation]) // adopt has checked them
	for index, unit := range w.units {
		if r.pending[unit] {
			w.open = append(w.open, index)
		}
	}
	for len(w.open) > 0 && ctx.Err() == nil {
		var v view
		last := r.over()
		if err := r.patiently(ctx, func() (err error) { v, err = w.look(ctx); return err }); err != nil && ctx.Err() == nil {
			return err
		}
		if ctx.Err() != nil {
			break
		}
		before := len(w.open)
		if err := w.take(ctx, v, last); err != nil {
			return err
		}
		behind := slices.ContainsFunc(w.open, v.ended)
		if last && !behind {
			return errCut
		}
		if err := w.mind(ctx, v, before); err != nil {
			return err
		}
		if len(w.open) > 0 && (!behind || len(w.open) == before) {
			_ = concurrent.Sleep(ctx, lookEvery)
		}
	}
	if len(w.open) == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), lastLookWithin)
	defer cancel()
	if v, err := w.look(ctx); err == nil {
		return cmp.Or(w.take(ctx, v, true), errCut)
	}
	return errCut
}

// view is a Job and some of its pods at one moment.
type view struct {
	job               job
	completed, failed []int
	failure           string // why Kubernetes gave the whole Job up
	indexes           []int  // whose pods were listed
	pods              []pod
}

func has(ascending []int, n int) bool {
	_, found := slices.BinarySearch(ascending, n)
	return found
}

func (v view) ended(index int) bool {
	return v.failure != "" || has(v.completed, index) || has(v.failed, index)
}

// look lists only the pods of the lowest open indexes. Kubernetes starts these first, and a list of
// all would grow with the Job. The Job comes first, so that the pods are not older than its status.
func (w *watch) look(ctx context.Context) (v view, err error) {
	err = w.cluster.JSON(ctx, nil, &v.job, "get", "job", w.job.Name)
	if m := v.job.Metadata; kubectl.Is(err, kubectl.NotFound) || err == nil && (m.UID != w.job.UID || m.DeletionTimestamp != "") {
		return v, abandoned("the Job " + w.job.Name + " was removed")
	}
	if err != nil {
		return v, err
	}
	if v.completed, err = parseNumbers(v.job.Status.CompletedIndexes); err != nil {
		return v, err
	}
	if v.failed, err = parseNumbers(v.job.Status.FailedIndexes); err != nil {
		return v, err
	}
	if c, is := find(v.job.Status.Conditions, "Failed", "True"); is {
		v.failure = cmp.Or(c.Message, c.Reason, "the Job failed")
	}
	v.indexes = slices.Clone(w.open[:min(len(w.open), 100+min(mostParallel, max(w.options.Parallelism, v.job.Status.Active)))])
	var pods kubectl.List[pod]
	err = w.cluster.JSON(ctx, nil, &pods, "get", "pods", fmt.Sprintf("--selector=%s=%s,%s in (%s)", jobLabel, w.job.UID, indexLabel, english.Join(v.indexes, ",", strconv.Itoa)))
	v.pods = slices.DeleteFunc(pods.Items, func(p pod) bool { return !has(v.indexes, p.index()) || !kubectl.IsName(p.Metadata.Name) })
	return v, err
}

// take reads the pods, and ends the indexes of which nothing more will come. With all, it reads
// every running pod.
func (w *watch) take(ctx context.Context, v view, all bool) error {
	if err := w.read(ctx, v.pods, all); err != nil {
		return err
	}
	// One bad node must not condemn an image that works on the others.
	if w.foreign != "" && !w.greeted[w.host] && len(v.completed) == 0 && !slices.ContainsFunc(v.pods, func(p pod) bool { return p.running() }) {
		return w.noSoak(w.foreign)
	}
	unread := map[int]bool{}
	for i := range v.pods {
		if p := &v.pods[i]; p.ended() && !w.reading(p).finished {
			unread[p.index()] = true
		}
	}
	for _, index := range v.indexes {
		if t := w.triesOf(index); !unread[index] && (v.ended(index) || len(t.pods) > mostPods) {
			if err := w.settle(index, v, t); err != nil {
				return err
			}
		}
	}
	return nil
}

func (w *watch) triesOf(index int) *tries {
	if w.tries[index] == nil {
		w.tries[index] = &tries{pods: map[string]*reading{}}
	}
	return w.tries[index]
}

const lostFinding = "its pod may have found something, and its result is lost"

// settle ends a unit, or leaves it pending for the next Job.
func (w *watch) settle(index int, v view, t *tries) error {
	unit, clean := w.units[index], has(v.completed, index) && !t.found
	w.open = slices.DeleteFunc(w.open, func(i int) bool { return i == index })
	delete(w.tries, index)
	switch {
	case t.started > len(t.pods) && !w.c.Repeatable(unit) && !w.c.Found(unit): // it may have waited with a violation
		return w.end(unit, End{Missing: lostFinding})
	case w.c.Has(unit) && (clean || w.c.Found(unit) || w.c.Repeatable(unit)): // or a finding of another pod may be lost
		return w.end(unit, End{})
	case t.late:
		return w.end(unit, End{Missing: w.doubts[unit], Cut: w.doubts[unit] == ""})
	case t.crashes > retries:
		return w.end(unit, End{Missing: fmt.Sprintf("its pod failed %d times: %s", t.crashes, t.trouble)})
	case !v.ended(index):
		return w.end(unit, End{Missing: fmt.Sprintf("its pod was lost %d times", mostPods)})
	case !clean && !t.found && !has(v.failed, index):
		return w.end(unit, End{Missing: "Kubernetes gave the Job up: " + v.failure})
	case !clean:
		w.doubts[unit] = lostFinding
		if !w.c.Repeatable(unit) {
			return w.end(unit, End{Missing: w.doubts[unit]})
		}
	}
	w.noteOnce("lost "+w.job.Name, "results of the Job %s are lost, perhaps as Kubernetes removed finished pods; their work is repeated", w.job.Name)
	return nil
}

// mind shows the progress, and sees to a Job whose pods do not start. before were open at the look.
func (w *watch) mind(ctx context.Context, v view, before int) error {
	status := Status{Job: w.job.Name, Done: len(w.units) - len(w.open), Of: len(w.units)}
	var blocked *pod
	for i := range v.pods {
		p := &v.pods[i]
		if name := p.outliving(); name != "" && time.Since(w.alive) >= lingerFor {
			w.why = "the added container " + name + " outlives Soak's, so pods do not complete; turn its injection off, or make it a native sidecar"
			w.noteOnce("outliving", "%s", w.why)
		}
		if p.ended() || p.Metadata.DeletionTimestamp != "" {
			continue
		}
		if p.running() {
			status.Running++
			continue
		}
		status.Waiting++
		if why, image := p.obstacle(); why != "" {
			w.why = why
			w.noteOnce(fmt.Sprint("obstacle ", image), "%s", why)
			if image {
				blocked = p
			}
		}
	}
	if w.options.Progress != nil {
		status.List = w.cluster.Line("get", "pods", "-l", "job-name="+w.job.Name)
		w.options.Progress(status)
	}
	if status.Running > 0 || len(w.open) < before {
		w.alive, w.why = time.Now(), ""
	}
	if blocked == nil || w.greeted[w.host] || status.Running > 0 {
		w.blocked = time.Time{}
	} else if w.blocked = cmp.Or(w.blocked, time.Now()); blocked.hopeless() || time.Since(w.blocked) >= pullFor {
		why, _ := blocked.obstacle()
		return Refuse(why, w.host.pullHint(w.options))
	}
	if status.Waiting == 0 && w.why == "" && time.Since(w.alive) >= silentFor {
		if w.why = w.refusedPods(ctx); w.why != "" {
			w.noteOnce("refused", "%s", w.why)
		}
	}
	if time.Since(w.alive) >= stalledFor {
		return abandoned(strings.TrimSuffix(fmt.Sprintf("no pod ran for %s: %s", stalledFor, w.why), ": "))
	}
	return nil
}

// refusedPods says why the Job cannot create pods, as for a quota. Only its events tell.
func (w *watch) refusedPods(ctx context.Context) string {
	var events kubectl.List[struct{ Message string }]
	err := w.cluster.JSON(ctx, nil, &events, "get", "events", "--field-selector=reason=FailedCreate,involvedObject.uid="+w.job.UID)
	if err != nil || len(events.Items) == 0 {
		return ""
	}
	return "the Job cannot create a pod: " + events.Items[len(events.Items)-1].Message
}
