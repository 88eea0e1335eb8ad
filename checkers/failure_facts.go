package checkers

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/checkers/internal/judge"
	"soak/history"
	"soak/history/failure"
	"soak/history/traffic"
	"soak/internal/kafka/clientharm"
)

// Facts describe the failure as a list needs it.
func (f *Failure) Facts() failure.Facts {
	if f.Root.Violation == nil {
		return failure.Facts{}
	}
	if finding := f.Root.Facts.Sequence; finding != nil {
		facts := finding.Facts
		if facts == (failure.Facts{}) { // of an older run
			facts.Request = kmsgName(finding.Request)
			facts.Field = finding.Field[strings.LastIndexByte(finding.Field, '.')+1:]
		}
		facts.Title = cmp.Or(facts.Title, finding.Sentence)
		return facts
	}
	facts := factsOf(cmp.Or(f.spoiled, f.Root))
	facts.Place = f.Root.Facts.CodePlace
	facts.Title = f.title(facts)
	facts.Threads = f.blockedThreads()
	return facts
}

// blockedThreads prefers the dumps of a stop. A deadlock may also show without one, in the dump of
// a node that has not recovered or does not shut down.
func (f *Failure) blockedThreads() string {
	var blocked string
	if f.Worst.Violation != nil && f.Worst.Facts.Stop != nil {
		blocked = failure.BlockedThreads(f.Worst.Facts.Stop.Threads)
	}
	if blocked == "" && f.Root.Facts.Deadlock != nil {
		return f.Root.Sentence
	}
	return blocked
}

// KnownBug returns the ID of the known Kafka bug that the failure matches, or "". The root
// violation decides, and else the worst one. A logged error with a place in the code identifies its
// bug exactly, so then a match of a mere consequence does not count.
func (f *Failure) KnownBug() string {
	if f.Root.Kind == judge.KindLoggedBug && f.Root.Facts.CodePlace != "" {
		return f.Root.Facts.KnownFlaw
	}
	return cmp.Or(f.Root.Facts.KnownFlaw, f.Worst.Facts.KnownFlaw)
}

func (f *Failure) title(facts failure.Facts) string {
	if f.spoiled.Violation != nil {
		return fmt.Sprintf("%s fails with %s: %s", cmp.Or(facts.Request, "A request"), facts.Got, f.Root.Facts.Symptom)
	}
	name, _, _ := strings.Cut(f.ID, ":")
	title := cmp.Or(defectTitles[name], f.ID) // a Rule has only its name
	if name == judge.KindWrongResponse && facts.Field != "" {
		return fmt.Sprintf("%s returns a wrong %s", facts.Request, facts.Field)
	}
	if name == judge.KindWrongResponse {
		title = cmp.Or(exampleOf(f.Root.Violation, facts.Request).title, title)
	}
	if f.Root.Facts.Symptom == "" {
		title = strings.TrimSuffix(title, ": {symptom}")
	}
	return strings.NewReplacer(
		"{request}", cmp.Or(facts.Request, "A request"),
		"{error}", cmp.Or(facts.Got, "an error"),
		"{symptom}", f.Root.Facts.Symptom,
	).Replace(title)
}

// factsOf takes the request, the field and the error codes from a violation's kind, and from what
// its checker has recorded.
func factsOf(s Sighting) failure.Facts {
	wrong := wrongResponses[s.Kind]
	request, code, _ := strings.Cut(s.Facts.Symptom, " ")
	isStopByRefusal := s.Kind == judge.KindStopped && kmsgName(request) != ""
	if s.Checker == Responses || s.Checker == AdminState || isStopByRefusal {
		wrong = wrongResponse{Request: kmsgName(request), Field: s.Facts.Field, Got: code, Due: s.Facts.Due}
	}
	switch {
	case wrong.Got == "" && wrong.Due != "":
		wrong.Got = noError
	case wrong.Due == "" && (s.Kind == judge.KindFatalError || s.Kind == judge.KindGroundless):
		wrong.Due = noError
	}
	shown := exampleOf(s.Violation, wrong.Request)
	return failure.Facts{
		Request: cmp.Or(wrong.Request, shown.request), Field: wrong.Field, Got: wrong.Got, Due: wrong.Due,
		Object: cmp.Or(s.Facts.Group, s.Facts.Subject()),
		Sent:   shown.sent, Received: shown.received,
	}
}

// kmsgName spells a request as kmsg does, which writes ID for Kafka's Id. It is "" for other words.
func kmsgName(request string) string {
	for key := range int16(kmsg.MaxKey + 1) {
		if name := kmsg.NameForKey(key); name != "Unknown" && strings.EqualFold(name, request) {
			return name
		}
	}
	return ""
}

// example is one request with its response, in words.
type example struct {
	request, sent, received string
	ended                   int64
	title                   string // if the response is a wrong one; "" if that is unknown
}

// mismatchTitles name a wrong response in which no single field is to blame.
var mismatchTitles = map[traffic.MismatchKind]string{
	traffic.Unreadable:  "{request} returns a response that clients cannot decode",
	traffic.Unasked:     "{request} gets a response out of order, or one too many",
	traffic.WrongItems:  "{request} does not return exactly the items that were asked for",
	traffic.Uncommitted: "{request} returns records before they are committed",
	traffic.BeyondMarks: "{request} returns records beyond the offset up to which clients may read",
	traffic.WrongBounds: "{request} returns offsets or sizes that do not fit the request",
	traffic.WrongFields: "{request} returns fields that contradict each other",
	traffic.Withheld:    "{request} returns no records, although there are some",
	traffic.Early:       "{request} returns empty before its maximum wait is over",
	traffic.SameEpoch:   "{request} does not bump the producer epoch",
}

// exampleOf chooses the request of the evidence whose response has shown the violation, or else the
// last one. It considers only requests of the given type, unless that is "".
func exampleOf(v *Violation, request string) (chosen example) {
	if v.Kind == judge.KindStopped && request == "" { // its evidence is what went before, and has worked
		return example{}
	}
	for _, line := range slices.Backward(v.Evidence) {
		x := cmp.Or(exampleOfOperation(line), exampleOfExchange(line, v.Sentence))
		switch {
		case x.sent == "", request != "" && x.request != "" && x.request != request:
		case x.ended == v.Time:
			return x
		case chosen.sent == "":
			chosen = x
		}
	}
	return chosen
}

func exampleOfOperation(line string) example {
	op, err := history.ParseOperation([]byte(line))
	if err != nil || op.Payload() == nil || op.Drain != nil { // the final read is many requests
		return example{}
	}
	x := example{request: requestOf(op), ended: op.Complete}
	x.sent, x.received = op.Payload().Describe(op)
	if op.Outcome != history.OK {
		x.received = cmp.Or(op.Error, "no response")
	}
	if x.request != "" && op.Tagged == nil { // the others name their request
		x.sent = x.request + ": " + x.sent
	}
	return x
}

var metaRequests = map[string]kmsg.Key{
	history.MetaCreate:   kmsg.CreateTopics,
	history.MetaDelete:   kmsg.DeleteTopics,
	history.MetaDescribe: kmsg.Metadata,
	history.MetaWrite:    kmsg.IncrementalAlterConfigs,
	history.MetaRead:     kmsg.DescribeConfigs,
}

func requestOf(op *history.Operation) string {
	if attempt := op.Attempt(); attempt != nil {
		return kmsgName(string(attempt.Request))
	}
	switch p := op.Payload().(type) {
	case *history.ProduceOp:
		return kmsg.Produce.Name()
	case *history.ConsumeOp:
		return kmsg.Fetch.Name()
	case *history.MetaOp:
		return metaRequests[p.Kind].Name()
	case *history.AdminOp:
		return kmsgName(p.Request)
	}
	return ""
}

// exampleOfExchange reads the evidence of the checker responses, which has at most one item. A
// response may have several mismatches, and only that of the violation's sentence is shown.
func exampleOfExchange(line, sentence string) example {
	var record traffic.Record
	if json.Unmarshal([]byte(line), &record) != nil || record.Exchange == nil {
		return example{}
	}
	x := record.Exchange
	item := traffic.Item{Partition: -1}
	if len(x.Items) > 0 {
		item = x.Items[0]
	}
	shown := example{request: kmsg.Key(x.Request).Name(), sent: judge.RequestWords(x, &item), ended: x.Ended}
	code := cmp.Or(item.Code, x.Code)
	mismatch := slices.IndexFunc(x.Mismatches, func(m traffic.Mismatch) bool { return strings.Contains(sentence, m.What) })
	if mismatch >= 0 {
		shown.title = mismatchTitles[x.Mismatches[mismatch].Kind]
	} else if code == 0 && x.Ending == "" {
		shown.title = "{request} succeeds, although the broker's own state forbids that"
	}
	switch {
	case code != 0:
		shown.received = clientharm.CodeName(code)
	case mismatch >= 0:
		shown.received = "the response " + x.Mismatches[mismatch].What
	case x.Ending != "":
		shown.received = "no response"
	case x.Is(kmsg.ListOffsets):
		shown.received = fmt.Sprintf("offset %d", item.Got)
	default:
		shown.received = "no error"
	}
	return shown
}
