package jobs

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"soak/drivers/kubectl"
	"soak/internal/concurrent"
)

// Cluster is what a session needs of a kubectl.Client.
type Cluster interface {
	Run(ctx context.Context, stdin io.Reader, args ...string) ([]byte, error)
	JSON(ctx context.Context, stdin io.Reader, into any, args ...string) error
	Download(ctx context.Context, to io.Writer, args ...string) error
	Missing(ctx context.Context, wanted kubectl.Permissions) (kubectl.Permissions, error)
	Line(args ...string) string
}

// Work is what the pods do. Equal work with the same image and Secrets has the same Jobs.
type Work struct {
	Kind  string // one word: it is part of the Jobs' names
	About string // for people
	Build Build
	Spec  json.RawMessage
	Files bool          // pods send files
	Time  time.Duration // from the first Job's start until the rest is given up; 0: no end

	Host func(unit int) Host // may be nil
}

// Origin is drawn once for a work. A command that picks up its Jobs has the same.
type Origin struct {
	Started time.Time `json:"started"`
	Salt    uint64    `json:"salt,string"`
}

// Collector takes the results. Its methods are called one at a time.
type Collector interface {
	// Take is given each record at least once. An error leaves the Jobs for another command.
	Take(unit int, data json.RawMessage) error
	// WantsFile reports whether TakeFile is to be called for a record that has a file.
	WantsFile(unit int, data json.RawMessage) bool
	// TakeFile is given a file whose checksum is right.
	TakeFile(unit int, data json.RawMessage, file io.Reader) error
	// Has reports whether all of a unit's results have come.
	Has(unit int) bool
	// Found reports whether those that have come show a finding.
	Found(unit int) bool
	// Repeatable reports whether the unit comes out the same each time.
	Repeatable(unit int) bool
	// Ended is called once for each unit, when no more of it will come.
	Ended(unit int, end End) error
}

// End is what became of a unit. The zero value says that all its results have come.
type End struct {
	Missing string // why they have not; the unit may have found something
	Cut     bool   // they have not, as the time was over or a signal came; no finding is lost
}

// Permissions are what a user needs for the work.
func (w Work) Permissions() kubectl.Permissions {
	var all kubectl.Permissions
	add := func(group, resource string, verbs ...string) {
		for _, verb := range verbs {
			all = append(all, kubectl.Permission{Verb: verb, Group: group, Resource: resource})
		}
	}
	add("batch", "jobs", "create", "get", "list", "delete")
	add("", "pods", "get", "list")
	add("", "pods/log", "get")
	add("", "events", "list")
	if w.Files {
		add("", "pods/exec", "create")
	}
	return all
}

// Session is the Jobs of one work.
type Session struct {
	Origin
	// Given goes to the pods of the Jobs that are created from now on. It is what earlier units of the
	// work have found out.
	Given json.RawMessage

	work      Work
	options   Options
	namespace string
	id        string
	cluster   Cluster
	jobs      []job         // in the order of their creation
	created   int           // the highest number in a Job's name
	greeted   map[Host]bool // a pod has shown that the images are right
	keep      bool          // the Jobs stay for another command
	noted     map[string]bool
}

// New prepares a session, and contacts nothing. namespace may be "" for Manifest.
func New(w Work, o Options, namespace string) *Session {
	sum := sha256.Sum256(fmt.Appendf(nil, "%q %q %q %q %q", w.Kind, w.Build, o.Image, o.Secrets, w.Spec))
	var salt [8]byte
	rand.Read(salt[:]) // never fails, as crypto/rand documents
	return &Session{
		Origin: Origin{Started: time.Now().UTC(), Salt: binary.LittleEndian.Uint64(salt[:])},
		work:   w, options: o, namespace: namespace, id: fmt.Sprintf("%x", sum[:6]), noted: map[string]bool{}, greeted: map[Host]bool{},
	}
}

// Manifest is the JSON of the Job that would do these units, or of a list with one for each host.
func (s *Session) Manifest(units []int) ([]byte, error) {
	var all []json.RawMessage
	for i, group := range s.work.byHost(units) {
		text, err := s.manifest(s.name(s.created+1+i), group)
		if err != nil {
			return nil, err
		}
		all = append(all, text)
	}
	if len(all) == 1 {
		return all[0], nil
	}
	return json.Marshal(map[string]any{"apiVersion": "v1", "kind": "List", "items": all})
}

func (s *Session) name(number int) string {
	return fmt.Sprintf("soak-%s-%s-%d", s.work.Kind, s.id, number)
}

func number(j job) int {
	n, _ := strconv.Atoi(j.Metadata.Name[strings.LastIndexByte(j.Metadata.Name, '-')+1:])
	return n
}

func (s *Session) selector() string { return "--selector=" + workLabel + "=" + s.id }

// Open checks the permissions, and finds the Jobs that an earlier command left. It changes nothing.
func (s *Session) Open(ctx context.Context, c Cluster) error {
	s.cluster = c
	lacking, err := c.Missing(ctx, s.work.Permissions())
	if len(lacking) > 0 {
		return Refuse(fmt.Sprintf("in the namespace %s you may not: %s", s.namespace, lacking), "docs/many-machines.md links to the least Role")
	}
	var found kubectl.List[job]
	if err == nil {
		err = c.JSON(ctx, nil, &found, "get", "jobs", s.selector())
	}
	if err != nil {
		return Refuse("reaching Kubernetes: "+err.Error(), "try: "+c.Line("get", "jobs"))
	}
	slices.SortFunc(found.Items, func(a, b job) int { return cmp.Compare(number(a), number(b)) })
	for _, j := range found.Items {
		s.created = max(s.created, number(j))
		if j.Metadata.DeletionTimestamp != "" {
			continue
		}
		if err := s.adopt(j); err != nil {
			return err
		}
		s.options.Note("picking up the Job %s, begun %s ago", j.Metadata.Name, time.Since(s.Started).Round(time.Second))
	}
	return nil
}

func (s *Session) adopt(j job) error {
	started, errStarted := time.Parse(time.RFC3339Nano, j.Metadata.Annotations[startedAnnotation])
	salt, errSalt := strconv.ParseUint(j.Metadata.Annotations[saltAnnotation], 10, 64)
	units, errUnits := parseNumbers(j.Metadata.Annotations[unitsAnnotation])
	if errors.Join(errStarted, errSalt, errUnits) != nil || len(units) == 0 {
		return Refuse("the Job "+j.Metadata.Name+" lacks Soak's annotations", s.cluster.Line("delete", "job", j.Metadata.Name))
	}
	s.Origin, s.jobs = Origin{started, salt}, append(s.jobs, j)
	return nil
}

// mostRounds bounds the Jobs that one call of Do creates for a host: the first, and those for lost
// results.
const mostRounds = 3

// Do has these units done, and calls c.Ended for each unless it returns an error. When ctx ends,
// it reads what the pods have so far. One host's units are done after the other's.
func (s *Session) Do(ctx context.Context, units []int, c Collector) error {
	for _, group := range s.work.byHost(units) {
		if err := s.doOnHost(ctx, group, c); err != nil {
			return err
		}
	}
	return nil
}

func (s *Session) doOnHost(ctx context.Context, units []int, c Collector) error {
	r := &round{Session: s, host: s.work.host(units[0]), c: c, pending: map[int]bool{}, doubts: map[int]string{}}
	for _, unit := range units {
		r.pending[unit] = true
	}
	var err error
	for i, last := 0, len(s.jobs)+mostRounds; i < last && len(r.pending) > 0 && err == nil; i++ {
		if i == len(s.jobs) {
			err = r.create(ctx)
		}
		if err == nil {
			err = r.follow(ctx, s.jobs[i])
		}
	}
	if _, refused := errors.AsType[*Refusal](err); refused {
		return err
	}
	return r.giveUp(err)
}

// round is one host's part of a call of Do.
type round struct {
	*Session
	host    Host
	c       Collector
	pending map[int]bool   // units that have not ended
	doubts  map[int]string // of those: why one may have found something
}

// errCut ends a round whose time is over, or that a signal ended.
var errCut = errors.New("cut short")

// abandoned says why the rest of a round cannot be had.
type abandoned string

func (a abandoned) Error() string { return string(a) }

// giveUp ends the units that are still pending.
func (r *round) giveUp(cause error) error {
	why, known := errors.AsType[abandoned](cause)
	if cause == nil {
		why = "its result was lost again and again"
	} else if !known && !errors.Is(cause, errCut) {
		r.keep = true
		return cause
	}
	for _, unit := range slices.Sorted(maps.Keys(r.pending)) {
		end := End{Missing: cmp.Or(string(why), r.doubts[unit])}
		if end.Cut = end.Missing == ""; r.c.Has(unit) {
			end = End{}
		}
		if err := r.end(unit, end); err != nil {
			return err
		}
	}
	return nil
}

func (r *round) end(unit int, end End) error {
	delete(r.pending, unit)
	err := r.c.Ended(unit, end)
	r.keep = r.keep || err != nil
	return err
}

// over reports whether the work's time is over. It goes by the calendar, as a laptop may have
// slept.
func (s *Session) over() bool { return s.work.Time > 0 && time.Since(s.Started) >= s.work.Time }

// create adds a Job for the pending units.
func (r *round) create(ctx context.Context) error {
	if ctx.Err() != nil || r.over() {
		return errCut
	}
	units := slices.Sorted(maps.Keys(r.pending))
	text, err := r.Manifest(units)
	if err != nil {
		return err
	}
	r.created++
	name := r.name(r.created)
	var j job
	// A signal must not cut the request off: Close could come before the Job.
	calm := context.WithoutCancel(ctx)
	err = r.patiently(ctx, func() error {
		err := r.cluster.JSON(calm, bytes.NewReader(text), &j, "create", "--filename=-", "--validate=false")
		if kubectl.Is(err, kubectl.AlreadyExists) { // an answer was lost, or the same command runs twice
			return r.cluster.JSON(calm, nil, &j, "get", "job", name)
		}
		if refusedByServer(err) {
			return Refuse("Kubernetes refused the Job: "+err.Error(), "--dry-run prints it")
		}
		return err
	})
	switch {
	case err != nil:
		return err
	case j.Spec.BackoffLimitPerIndex == nil:
		return Refuse("this Kubernetes cannot retry the indexes of a Job one by one", "--on kubernetes needs Kubernetes 1.29 or newer")
	}
	return r.adopt(j)
}

// refusedByServer reports whether asking again would get the same answer.
func refusedByServer(err error) bool {
	e, is := errors.AsType[*kubectl.Error](err)
	return is && (slices.Contains([]kubectl.Reason{kubectl.Forbidden, kubectl.NotFound, "Invalid", "BadRequest"}, e.Reason) ||
		strings.Contains(e.Message, " is invalid") || strings.Contains(e.Message, "denied the request"))
}

// Times of a session. They count only while this machine is awake.
const (
	lookEvery     = 2 * time.Second
	unreachedFor  = 30 * time.Minute // until the Jobs are left to another command
	removedWithin = 20 * time.Second
)

// patiently calls ask until Kubernetes answers. A laptop's network and login come and go.
func (s *Session) patiently(ctx context.Context, ask func() error) error {
	for began, first := time.Now(), true; ; first = false {
		err := ask()
		_, refused := errors.AsType[*Refusal](err)
		_, final := errors.AsType[abandoned](err)
		switch {
		case err == nil || refused || final:
			return err
		case ctx.Err() != nil:
			return errCut
		case time.Since(began) >= unreachedFor:
			s.keep = true
			return abandoned(fmt.Sprintf("Kubernetes did not answer for %s: %v", unreachedFor, err))
		case first:
			s.options.Note("waiting for Kubernetes to answer: %v", err)
		}
		_ = concurrent.Sleep(ctx, lookEvery)
	}
}

// noteOnce keeps a thousand pods from saying the same.
func (s *Session) noteOnce(key, format string, args ...any) {
	if !s.noted[key] {
		s.noted[key] = true
		s.options.Note(format, args...)
	}
}

// Withdraw removes the Jobs that do only these units. A pod that cannot start still counts against
// the namespace's quota.
func (s *Session) Withdraw(ctx context.Context, units []int) {
	s.jobs = slices.DeleteFunc(s.jobs, func(j job) bool {
		its, _ := parseNumbers(j.Metadata.Annotations[unitsAnnotation]) // adopt has read them
		if slices.ContainsFunc(its, func(unit int) bool { return !slices.Contains(units, unit) }) {
			return false
		}
		_, err := s.cluster.Run(ctx, nil, "delete", "job", j.Metadata.Name, "--wait=false")
		return err == nil // else Close tries again
	})
}

// Keep has Close leave the Jobs for another command.
func (s *Session) Keep() { s.keep = true }

// RemoveLine is the command that removes the Jobs.
func (s *Session) RemoveLine() string { return s.cluster.Line("delete", "jobs", s.selector()) }

// Close removes the Jobs and their pods, or says that they stay.
func (s *Session) Close() {
	if s.created == 0 {
		return
	}
	if s.keep {
		s.options.Note("the Job stays, and the same command picks it up; to remove it: %s", s.RemoveLine())
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), removedWithin)
	defer cancel()
	if _, err := s.cluster.Run(ctx, nil, "delete", "jobs", s.selector(), "--wait=false"); err != nil {
		s.options.Note("the Job could not be removed: %v; to remove it: %s", err, s.RemoveLine())
	}
}
