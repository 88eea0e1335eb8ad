package extremes

import (
	"cmp"
	"context"
	"fmt"
	"regexp"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/history/failure"
	"soak/internal/kafka/clientharm"
	"soak/internal/kafka/extreme"
	"soak/internal/node/logbug"
	"soak/protocol/internal/families"
	"soak/protocol/internal/show"
	"soak/protocol/search"
)

// titled gives a title to a symptom whose sentence has values that vary.
func (s *symptom) titled(title string) *symptom {
	s.facts.Title = title
	return s
}

// in names the field of the response that was wrong.
func (s *symptom) in(field string) *symptom {
	s.facts.Field = field
	return s
}

// crashing describes the end of a node by the server's own report of it.
func (s *symptom) crashing(title, report string) *symptom {
	s.facts = failure.Facts{Title: title, Place: logbug.PlaceIn(report), Received: report}
	if s.facts.Place != "" {
		s.facts.Title += " in " + s.facts.Place
	}
	return s
}

// shownBy records the request whose response has shown a symptom, unless one is known.
func (s *symptom) shownBy(req kmsg.Request) *symptom {
	if req != nil && s.facts.Request == "" {
		s.facts.Request, s.facts.Sent = kmsg.NameForKey(req.Key()), show.Request(req)
		s.facts.Object = families.ObjectOf(req)
	}
	return s
}

// failedBy returns the symptom of the request that a node has logged a bug for; nil if none is
// known. The log must name that request, and the request must have failed at that time.
func (a *attempt) failedBy(bug *history.LogLine, at time.Time) (failed *symptom) {
	const loggedWithin = 5 * time.Second
	for _, s := range a.symptoms {
		hasFailed := s.rule == unknownError || s.rule == noResponse
		isThen := !s.sentAt.After(at) && at.Sub(s.sentAt) < loggedWithin
		isLatest := failed == nil || s.sentAt.After(failed.sentAt)
		if hasFailed && s.facts.Request == bug.Request && isThen && isLatest {
			failed = s
		}
	}
	return failed
}

// symptomOfLog also says what the error does, after the name of a request.
func symptomOfLog(bug *history.LogLine) (s *symptom, effect string) {
	s = loggedBug.seen(bug.CodePlace, "n%d logs a programming error, %s: %s", bug.Of, bug.CodePlace, bug.Line)
	s.facts = failure.Facts{Title: bug.CodePlace, Place: logbug.PlaceOfName(bug.CodePlace), Received: bug.Line}
	effect = "causes " + bug.CodePlace
	if bug.ControllerFault {
		s.impact, s.facts.HarmsOthers = clientharm.Crash, true
		effect = "makes the active controller resign"
		s.facts.Title += " " + effect
	}
	return s, effect
}

// LoggedBugFinding is for an error that a node has logged during a search. It has the name that a
// trial would give it, so that lists show one bug.
func LoggedBugFinding(bug history.LogLine) search.Finding {
	s, _ := symptomOfLog(&bug)
	s.facts.Odd = "generated requests, which may be odd"
	return search.Finding{
		Harm: s.rule.harm, Impact: cmp.Or(s.impact, s.rule.impact), Signature: s.name(), Sentence: s.sentence,
		Seen: 1, ByRule: true, Facts: s.shortFacts(),
	}
}

// noteLoggedBugs drops those of a sweep that a failed request stands for, as that has their facts.
func (a *attempt) noteLoggedBugs(ctx context.Context) {
	for _, s := range a.linkLoggedBugs() {
		if areFamilies(a.values) || !s.isLogged {
			a.note(ctx, s)
		}
	}
}

// linkLoggedBugs adds each logged programming error to the symptom of the request that it has
// failed. It returns a symptom for each error too. Both have the same facts, so lists show them as
// one bug. Any other exception only gives a family's failed request its place.
func (a *attempt) linkLoggedBugs() (all []*symptom) {
	for _, event := range a.nodes.LoggedBugEvents() {
		bug, isLine := event.Body.(*history.LogLine)
		if !isLine {
			continue
		}
		failed := a.failedBy(bug, time.Unix(0, event.Time))
		if bug.What == history.LoggedException {
			if failed != nil && failed.facts.Place == "" && areFamilies(a.values) {
				failed.placeAt(bug)
			}
			continue
		}
		s, effect := symptomOfLog(bug)
		all = append(all, s)
		if failed == nil || failed.isLogged {
			continue
		}
		failed.isLogged = true
		failed.placeAt(bug)
		if bug.ControllerFault {
			failed.impact, failed.facts.HarmsOthers = clientharm.Crash, true
		}
		failed.facts.Title = failed.culprit + " " + effect
		s.facts, s.suspect, s.oddities, s.isLogged = failed.facts, failed.suspect, failed.oddities, true
	}
	return all
}

// placeAt adds to the symptom's facts the exception that the server logged for its request: the
// place in the server's code, and the log line.
func (s *symptom) placeAt(logged *history.LogLine) {
	s.facts.Place = logbug.PlaceOfName(logged.CodePlace)
	s.facts.Received += "; the log has " + logged.Line
}

// impactOf ranks UNKNOWN_SERVER_ERROR low if it may stand for a lawful refusal. Only a profile with
// exact promises Kafka's code for that.
func (t *trial) impactOf(s *symptom, mayBeRefused bool) clientharm.Harm {
	switch {
	case s.impact != "":
		return s.impact
	case s.rule != unknownError || t.Exact || s.isLogged || s.afterOdd || !mayBeRefused:
		return s.rule.impact
	case s.facts.Odd != "":
		return clientharm.None
	}
	return clientharm.Unknown
}

// factsUnder are those of a symptom that needs some of these extreme values.
func (s *symptom) factsUnder(values []extreme.Value, minimal bool) failure.Facts {
	f := s.shortFacts()
	if len(values) == 0 {
		return f
	}
	var keys, settings, quoted []string
	for _, v := range values {
		keys, settings = append(keys, v.Key), append(settings, v.Key+"="+v.Text)
		quoted = append(quoted, v.Assignment())
	}
	// Lists join findings by these, and two settings that spoil one response are two bugs.
	f.Field, f.Got, f.Due = "", "", ""
	isOfOneObject := len(withScope(values, extreme.Topic, extreme.Group)) == len(values)
	f.HarmsOthers = f.HarmsOthers || (isOfOneObject && s.suspect == nil)
	if !minimal {
		f.Title, f.Odd = "with extreme settings, "+f.Title, "extreme settings"
		return f
	}
	f.Object = strings.Join(keys, "+")
	f.Odd = shortened("the setting " + strings.Join(settings, " with "))
	f.Title = shortened("with " + strings.Join(quoted, " and ") + ", " + f.Title)
	return f
}

func (s *symptom) shortFacts() failure.Facts {
	f := s.facts
	f.Received = cmp.Or(f.Received, s.sentence)
	for _, text := range []*string{&f.Title, &f.Object, &f.Odd, &f.Sent, &f.Received} {
		*text = shortened(*text)
	}
	return f
}

// padding is what makes the long names of the load.
var padding = regexp.MustCompile(`x{12,}`)

func withoutPadding(text string) string { return padding.ReplaceAllString(text, "xxx…") }

// shortened fits a text into a row of a list.
func shortened(text string) string {
	const longest = 400
	text = withoutPadding(text)
	if utf8.RuneCountInString(text) > longest {
		return fmt.Sprintf("%.*s…", longest, text)
	}
	return text
}
