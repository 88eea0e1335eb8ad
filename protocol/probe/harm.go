package probe

import (
	"cmp"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/clientharm"
	"soak/internal/kafka/request"
	"soak/protocol/internal/show"
)

// wrongField is a wrong value, in the terms of clientharm's table.
type wrongField struct {
	request   kmsg.Key
	name      string
	deviation clientharm.Deviation
}

// consequence needs the trial's last request, as the harm may depend on what was asked.
func (w wrongField) consequence(last *sentRequest) clientharm.Consequence {
	field := clientharm.Field{Request: w.request.Request(), Path: []string{w.name}, Deviation: w.deviation}
	if w.request == kmsg.Fetch && w.name == "LeaderEpoch" { // the probe asks only for a record's
		field.Path = []string{"Records", w.name}
	}
	if last != nil && last.key() == w.request {
		field.Request = last.Request
	}
	return clientharm.OfField(field)
}

// listsMissingTopic is for a Metadata response with a topic that should not exist.
func listsMissingTopic() clientharm.Consequence {
	return clientharm.OfError(kmsg.Metadata, 0, kerr.UnknownTopicOrPartition.Code)
}

// consequenceOf is what clients do with the wrong response to a request.
func (f *finding) consequenceOf(request kmsg.Key, last *sentRequest) clientharm.Consequence {
	want := f.due()
	switch {
	case f.effect.Harm != "":
		return f.effect
	case f.field != nil:
		return f.field.consequence(last)
	case f.silent:
		return clientharm.OfSilence(request)
	case f.closed:
		return clientharm.OfClosedConnection(request, want)
	case f.unreadable:
		return clientharm.OfUnreadable(request)
	case f.code != 0 || f.accepted:
		return clientharm.OfError(request, f.code, want)
	}
	return clientharm.OfOther()
}

// rate says how much a wrong result matters.
func (p *prober) rate(r *Result, request kmsg.Key, c clientharm.Consequence) {
	r.Harm, r.Consequence = c.Harm, c.Sentence
	sent := func(v int16) bool { return clientharm.Sent(request, v, p.served[request].max) }
	r.Unsent = len(r.Versions) > 0 && !slices.ContainsFunc(r.Versions, sent)
	if r.Unsent {
		r.Facts.Odd = show.Versions(r.Versions...)
	}
}

const passingError = "an error that a retry ends"

// alsoFromKafka are errors that a slow Kafka gives once, although some calls fail with them.
var alsoFromKafka = []*kerr.Error{kerr.RequestTimedOut, kerr.UnknownTopicOrPartition, kerr.UnknownTopicID}

// refusesPartition reports whether a response to OffsetFetch has an error, but not for its group.
// Before version 2, a group's error is in each partition.
func refusesPartition(resp kmsg.Response) bool {
	fetched, is := resp.(*kmsg.OffsetFetchResponse)
	return is && fetched.Version >= 2 && request.ReadOffsetFetch(fetched).ErrorCode == 0
}

// reportPassed is for an error that the probe has got over by a retry. Clients may not retry it.
func (t *trial) reportPassed(f *finding, shown exchange) {
	c := clientharm.OfOneError(shown.key, f.code)
	if shown.ofPartition {
		c = clientharm.OfOnePartitionError(shown.key, f.code)
	}
	if t.short || t.check.name == replaying || c.Harm.Rank() >= clientharm.Unknown.Rank() || has(f, alsoFromKafka...) {
		return
	}
	r := Result{
		Area: cmp.Or(t.check.area, Metadata), Check: passingError, Outcome: Wrong, API: shown.key.Name(), Versions: []int16{shown.version},
		Why: shown.key.Name() + " is answered with " + show.Code(f.code), Request: shown.request, Response: shown.response,
		Kafka: "no error, or one that clients retry", Facts: f.factsOf(passingError, shown),
	}
	t.rate(&r, shown.key, c)
	t.record(r)
}

// excuseHarmless comes last, as the Abilities rest on what has failed, whatever its harm.
func (r *Report) excuseHarmless() {
	for i, x := range r.Results {
		if x.Outcome == Wrong && x.Harm == clientharm.None {
			r.Results[i].Outcome = Differs
		}
	}
}

// WorstFirst lists the wrong results by their harm. Versions that no client sends come last.
func (r *Report) WorstFirst() []Result {
	rank := func(x Result) int {
		if x.Unsent {
			return clientharm.None.Rank() + 1 + x.Harm.Rank()
		}
		return x.Harm.Rank()
	}
	all := slices.DeleteFunc(slices.Clone(r.Results), func(x Result) bool { return x.Outcome != Wrong })
	slices.SortStableFunc(all, func(a, b Result) int { return rank(a) - rank(b) })
	return all
}
