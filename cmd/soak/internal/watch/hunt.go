package watch

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"soak/campaign/hunt"
	"soak/cmd/soak/internal/show"
	"soak/history/failure"
	"soak/results/huntreport"
	"soak/results/listing"
)

// Hunt is the live view of a hunt. It prints findings as they come. On a terminal, it also keeps a
// line for each run under way. Its methods may be called from any goroutine.
type Hunt struct {
	screen *Watch // only its lock, its clock and its drawing are used
	length time.Duration
	closed chan struct{}

	runs     []*huntRun // under way
	ended    int
	failures string
	found    int // failures that make the hunt VIOLATED
	// announced has the label under which each finding of this hunt was printed.
	announced map[announcement]string
}

type huntRun struct {
	task  *hunt.Task
	began time.Duration
	doing string
}

// NewHunt begins the view of a hunt of some length. Of c, it takes where and how to print.
func NewHunt(c Config, length time.Duration) *Hunt {
	h := &Hunt{screen: New(c), length: length, closed: make(chan struct{}), failures: "no failure so far", announced: map[announcement]string{}}
	if c.Style.Terminal && !c.Quiet {
		go h.redrawEverySecond()
	}
	return h
}

func (h *Hunt) redrawEverySecond() {
	ticker := time.NewTicker(time.Second)
	defer ticker.Stop()
	for {
		select {
		case <-h.closed:
			return
		case <-ticker.C:
			h.update(func() {})
		}
	}
}

// update changes the view, and draws it again.
func (h *Hunt) update(change func()) {
	w := h.screen
	w.mu.Lock()
	defer w.mu.Unlock()
	change()
	select {
	case <-h.closed:
		w.wipe()
	default:
		if w.c.Style.Terminal {
			h.draw()
		}
	}
}

func (h *Hunt) draw() {
	w := h.screen
	columns, rows := show.Size(w.c.Stderr)
	done := min(1, float64(w.elapsed())/float64(h.length))
	lines := []string{"", fmt.Sprintf("%s %s of %s, %s; %s", bar(done, 12), minutes(w.elapsed()), minutes(h.length), show.Plural(int64(h.ended), "run"), h.failures)}
	for _, r := range h.runs[:min(len(h.runs), max(0, rows/2-len(lines)))] {
		line := fmt.Sprintf("  %-18s %5s  %s: %s", r.task.Part, minutes(w.elapsed()-r.began), r.task.Words(), r.doing)
		lines = append(lines, strings.TrimSuffix(line, ": "))
	}
	for i, line := range lines {
		lines[i] = show.Cut(w.c.Style.Text(line), columns-1)
	}
	lines[1] = w.c.Style.Bold(lines[1])
	w.wipe()
	w.columns, w.drawn = columns, lines
	w.write(strings.Join(lines, "\n"))
}

// minutes is as in "4:07" or "1:04:07".
func minutes(d time.Duration) string {
	seconds := int(d.Seconds())
	if seconds >= 3600 {
		return fmt.Sprintf("%d:%02d:%02d", seconds/3600, seconds/60%60, seconds%60)
	}
	return fmt.Sprintf("%d:%02d", seconds/60, seconds%60)
}

// say prints a line above the board. A terminal gets only what fits: the end has it all.
func (h *Hunt) say(label, text string, isBad bool) {
	const longest = 400
	w := h.screen
	line := w.c.Style.Text(fmt.Sprintf("%7s  %-8s %s", minutes(w.elapsed()), label, text))
	line = show.Cut(line, longest)
	if w.c.Style.Terminal {
		columns, _ := show.Size(w.c.Stderr)
		line = show.Cut(line, 2*columns-1)
	}
	if isBad {
		line = strings.Replace(line, label, w.c.Style.Bad(label), 1)
	}
	w.printLine(line)
}

// Began implements hunt.Observer.
func (h *Hunt) Began(t *hunt.Task) {
	h.update(func() { h.runs = append(h.runs, &huntRun{task: t, began: h.screen.elapsed()}) })
}

// Doing implements hunt.Observer.
func (h *Hunt) Doing(t *hunt.Task, what string) {
	h.update(func() {
		for _, r := range h.runs {
			if r.task == t {
				r.doing = what
			}
		}
	})
}

// Suspected implements hunt.Observer.
func (h *Hunt) Suspected(t *hunt.Task, sentence string) {
	h.update(func() { h.say("seen", fmt.Sprintf("%s: %s", t.Part, sentence), false) })
}

// Ended implements hunt.Observer.
func (h *Hunt) Ended(t *hunt.Task, o *hunt.Outcome, first []failure.Finding, soFar *huntreport.Result) {
	h.update(func() {
		h.runs = slices.DeleteFunc(h.runs, func(r *huntRun) bool { return r.task == t })
		h.ended++
		h.say("ended", fmt.Sprintf("%s, %s: %s", t.Part, t.Words(), outcomeWords(t, o)), false)
		for i := range soFar.Failures {
			h.announce(&soFar.Failures[i], first)
		}
		h.found = 0
		if soFar.Verdict == listing.Violated {
			h.failures, h.found = soFar.Sentence, len(soFar.Failures)
		} else if soFar.Baseline != "" {
			h.failures = strings.Replace(soFar.Sentence, soFar.Unfinished+"; ", "", 1)
		}
	})
}

// announcement tells findings apart. One name has a row for each harm that it has done, and for
// each request that it is about.
type announcement struct {
	name    failure.Name
	rank    failure.Rank
	request string
}

// hasAnnounced reports whether any row with a finding's name and harm was printed.
func (h *Hunt) hasAnnounced(f *failure.Finding) bool {
	for key := range h.announced {
		if key.name == f.Name && key.rank == f.Rank {
			return true
		}
	}
	return false
}

// announce prints a row when this hunt first meets it, and again when its comparison is decided.
func (h *Hunt) announce(row *huntreport.Failure, first []failure.Finding) {
	label := huntLabels[row.Section()]
	isMet, isSaid := false, false
	for _, f := range append([]huntreport.Finding{row.Finding}, row.Also...) {
		isFirst := slices.ContainsFunc(first, func(other failure.Finding) bool { return other.Name == f.Name })
		if isFirst || h.hasAnnounced(&f.Finding) {
			key := announcement{f.Name, f.Rank, f.Facts.Request}
			isMet, isSaid = true, isSaid || h.announced[key] == label
			h.announced[key] = label
		}
	}
	if isMet && !isSaid {
		h.say(label, row.Headline()+" ("+row.HarmWords()+")", label == labelOfNew)
	}
}

const labelOfNew = "NEW"

var huntLabels = map[huntreport.Section]string{
	huntreport.SectionNew: labelOfNew, huntreport.SectionOpen: "open", huntreport.SectionKnown: "known", huntreport.SectionAccepted: "accepted",
	huntreport.SectionWorse: labelOfNew, huntreport.SectionNewFeature: "feature", huntreport.SectionUncompared: "found",
	huntreport.SectionOld: "old", huntreport.SectionSetAside: "aside",
}

func outcomeWords(t *hunt.Task, o *hunt.Outcome) string {
	switch {
	case o.Clean:
		return "it did not show"
	case t.Step != nil && t.Step.Survey && o.Learned != nil && len(o.Findings) == 0:
		return "done"
	case o.Verdict == hunt.Refused:
		return "cannot run: " + o.Why
	case o.Why != "":
		return string(o.Verdict) + ": " + o.Why
	}
	return string(o.Verdict)
}

// Found is 0 unless the hunt is VIOLATED so far.
func (h *Hunt) Found() int {
	h.screen.mu.Lock()
	defer h.screen.mu.Unlock()
	return h.found
}

// Close wipes the board.
func (h *Hunt) Close() { h.update(func() { close(h.closed) }) }
