package search

import (
	"cmp"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history/failure"
	"soak/internal/kafka/clientharm"
	"soak/internal/node/logbug"
	showing "soak/protocol/internal/show"
)

var lostFacts = map[any]string{silent: showing.NoResponse, closed: showing.Closed, unreadable: showing.Unreadable}

// facts describe a confirmed difference as the probe describes the same defect. Lists join findings
// with equal facts, so a difference that has a cause of its own must not have those of a plain one.
func (seen *sighting) facts(f *Finding) failure.Facts {
	facts := seen.factsOfResponse()
	switch change := seen.steps.lastRemoval(); {
	case seen.breach != nil && seen.harm != WrongValue:
		facts = failure.Facts{Request: f.Request, Title: f.Sentence}
	case seen.breach != nil:
		ofShareGroup := seen.step.is(kmsg.ShareGroupHeartbeat, kmsg.ShareGroupDescribe)
		facts = failure.Facts{Request: f.Request, Title: seen.breach.Title(ofShareGroup)}
	case slices.ContainsFunc(seen.steps, (*step).stopsOrStarts):
		facts = failure.Facts{Request: f.Request, Title: facts.Title + " after a restart"}
	case change == nil || !f.Minimal:
	case seen.findsAbsentTopic() && change.is(kmsg.DeleteTopics):
		facts = failure.Facts{Request: change.kind.name(), Field: "Topics", Title: showing.TopicStays}
	case seen.findsAbsentTopic():
		facts = failure.Facts{Request: change.kind.name(), Field: "ValidateOnly", Title: change.kind.name() + " ignores ValidateOnly"}
	case change.is(kmsg.DeleteTopics) && seen.showsMoreRecords():
		facts = failure.Facts{Request: change.kind.name(), Field: "Records", Title: showing.RecordsReturn}
	}
	facts.Object = cmp.Or(seen.key("Configs"), seen.key("Groups"), seen.key("Topics"))
	facts.Received = seen.received()
	if seen.ofRules != nil {
		facts.Sent = showing.Request(seen.ofRules.request)
	} else if i := slices.Index(seen.steps, seen.step); i >= 0 {
		facts.Sent = seen.results[i].text
	}
	facts.Odd = strings.TrimPrefix(seen.sent.unusual, noClientSends)
	if f.outdated || seen.oldVersion {
		facts.Odd = showing.Versions(seen.step.version)
	}
	return facts
}

func (d *difference) factsOfResponse() failure.Facts {
	facts := failure.Facts{Request: d.step.kind.name()}
	got, want, isCode := d.codes()
	var deviation clientharm.Deviation
	switch {
	case d.breach != nil:
	case len(d.path) == 0:
		facts.Got, facts.Due = lostFacts[d.got], showing.CodeFact(int16(want))
	case isCode:
		facts.Got, facts.Due = showing.CodeFact(int16(got)), showing.CodeFact(int16(want))
	case d.field() == "BaseOffset" && d.step.retriesBatch(): // the retry was stored again
		facts.Field, deviation = "Records", clientharm.Extra
	case d.got == pastLimit:
		facts.Field, deviation = "Records", clientharm.Extra
	default:
		facts.Field, deviation = d.field(), d.deviation()
	}
	facts.Title = showing.Title(facts, deviation)
	if d.consequence == clientharm.OfDroppedAborts() {
		facts.Title = showing.StaysBeforeAbort
	}
	return facts
}

// showsMoreRecords is true if a log has more than it should.
func (d *difference) showsMoreRecords() bool {
	if d.state() != "log" {
		return false
	}
	_, _, isCode := d.codes()
	return !isCode && d.deviation()&(clientharm.Extra|clientharm.Higher) != 0
}

// crashFacts takes the sequence that has ended the node; nil if it is unknown.
func crashFacts(crash error, seen *sighting) failure.Facts {
	facts := failure.Facts{Title: "A node ends during the search", Place: logbug.PlaceIn(crash.Error())}
	if seen != nil {
		blamed := seen.steps.blamed()
		facts.Request = blamed.kind.name()
		facts.Title = facts.Request + " crashes a node"
		if i := slices.Index(seen.steps, blamed); i < len(seen.results) {
			facts.Sent, facts.Odd = seen.results[i].text, strings.TrimPrefix(seen.results[i].unusual, noClientSends)
		}
		facts.HarmsOthers = facts.Odd != ""
	}
	if facts.Place != "" {
		facts.Title += ", in " + facts.Place
	}
	return facts
}
