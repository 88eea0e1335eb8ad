package run

import (
	"fmt"
	"slices"
	"sync"

	"soak/history"
	"soak/history/kafkabugs"
	"soak/protocol/extremes"
	"soak/protocol/search"
	"soak/servers"
)

// loggedBugs collects the programming errors that nodes without a run folder log while they are to
// run. The driver reports few of each place.
type loggedBugs struct {
	mu     sync.Mutex
	events []history.Event
}

type bugSink struct {
	servers.Sink
	bugs *loggedBugs
}

func (b *loggedBugs) watch(sink servers.Sink) servers.Sink { return bugSink{sink, b} }

func (s bugSink) Event(e history.Event) {
	line, isLine := e.Body.(*history.LogLine)
	if isLine && (line.What == history.LoggedBug || line.What == history.LoggedException) {
		s.bugs.mu.Lock()
		s.bugs.events = append(s.bugs.events, e)
		s.bugs.mu.Unlock()
	}
	s.Sink.Event(e)
}

// LoggedBugEvents have their times, by which a trial finds the request that failed. They include
// the exceptions that are no programming errors.
func (b *loggedBugs) LoggedBugEvents() []history.Event {
	b.mu.Lock()
	defer b.mu.Unlock()
	return slices.Clone(b.events)
}

// addTo gives a search one finding for each place. A crash has its own, with the request. A known
// bug of the server is a note: the search's model lets Kafka answer as it does, and the families
// report such a bug with its request.
func (b *loggedBugs) addTo(report *search.Report, server *history.Server) {
	known := kafkabugs.Of(server)
	for _, event := range b.LoggedBugEvents() {
		line := event.Body.(*history.LogLine)
		if line.What != history.LoggedBug {
			continue
		}
		found := extremes.LoggedBugFinding(*line)
		isShown := func(bug kafkabugs.Bug) bool {
			return bug.ShownBy(kafkabugs.Finding{Name: found.Signature, Facts: found.Facts})
		}
		if i := slices.IndexFunc(known, isShown); i >= 0 {
			note := fmt.Sprintf("a node has logged the known bug %s: %s", known[i].ID, known[i].What)
			if !slices.Contains(report.Notes, note) {
				report.Notes = append(report.Notes, note)
			}
			continue
		}
		isListed := func(f search.Finding) bool {
			return f.Signature == found.Signature || (f.Facts.Place != "" && f.Facts.Place == found.Facts.Place)
		}
		if !slices.ContainsFunc(report.Findings, isListed) {
			report.Findings = append(report.Findings, found)
		}
	}
}
