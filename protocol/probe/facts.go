package probe

import (
	"cmp"
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history/failure"
	"soak/internal/kafka/clientharm"
	"soak/internal/node/logbug"
	"soak/protocol/internal/show"
)

// about names the wrong field for lists of failures. Unlike inField, it leaves the harm unknown.
func (f *finding) about(field string) *finding {
	f.facts.Field = field
	return f
}

// blames is for a wrong response that shows the defect of another request. It keeps the finding
// apart from the defects of the request that only reads.
func (f *finding) blames(key kmsg.Key, field, title string) *finding {
	f.facts = failure.Facts{Request: key.Name(), Field: field, Title: title}
	return f
}

// factsOf describes a wrong result as the search describes the same defect. The exchange is the one
// that has decided the check.
func (f *finding) factsOf(check string, shown exchange) failure.Facts {
	facts := f.facts
	facts.Sent, facts.Received = shown.request, shown.response
	var deviation clientharm.Deviation
	switch {
	case facts.Field != "":
	case f.field != nil:
		facts.Request, facts.Field, deviation = f.field.request.Name(), f.field.name, f.field.deviation
	case f.got() != "":
		facts.Got, facts.Due = f.got(), show.CodeFact(f.due())
	}
	facts.Request = cmp.Or(facts.Request, shown.key.Name())
	facts.Title = cmp.Or(facts.Title, fmt.Sprintf("%s (%s)", show.Title(facts, deviation), check))
	return facts
}

// got is what has come instead of Kafka's error code; "" if the code was right.
func (f *finding) got() string {
	switch {
	case f.silent:
		return show.NoResponse
	case f.closed:
		return show.Closed
	case f.unreadable:
		return show.Unreadable
	case f.code != 0, len(f.refusals) > 0:
		return show.CodeFact(f.code)
	}
	return ""
}

// due is Kafka's usual error code.
func (f *finding) due() int16 {
	if len(f.refusals) == 0 {
		return 0
	}
	return f.refusals[0]
}

func (c *crash) facts() failure.Facts {
	facts := failure.Facts{Title: "A node ends during the probe", Place: logbug.PlaceIn(c.log)}
	if c.hangs {
		facts.Title = "A node stops responding during the probe"
	}
	if f := c.culprit; f != nil {
		facts.Request, facts.Sent = f.key.Name(), f.request
		facts.Title = facts.Request + " " + c.effect()
		if c.unsent {
			facts.Odd, facts.HarmsOthers = show.Versions(f.version), true
		}
	}
	if facts.Place != "" {
		facts.Title += ", in " + facts.Place
	}
	return facts
}
