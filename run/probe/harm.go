package probe

import (
	"cmp"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/clientharm"
)

func consequence(harm clientharm.Harm, sentence string) clientharm.Consequence {
	return clientharm.Consequence{Harm: harm, Sentence: sentence}
}

// The consequences of wrong values. Those of wrong codes and missing responses are clientharm's.
var (
	losesRecords     = consequence(clientharm.Data, "a consumer never gets records whose send has succeeded")
	changesRecords   = consequence(clientharm.Data, "a consumer gets other records than were sent")
	repeatsRecords   = consequence(clientharm.Data, "a producer's retry stores its records twice")
	sharesOffsets    = consequence(clientharm.Data, "a producer is given offsets at which a consumer finds other records")
	sharesProducerID = consequence(clientharm.Data, "one producer's records can be dropped as the retries of another")
	showsUncommitted = consequence(clientharm.Data, "a consumer with read_committed processes records that were never committed")
	seeksWrongly     = consequence(clientharm.Data, "a consumer that seeks there skips records, or repeats them")
	resumesWrongly   = consequence(clientharm.Data, "a consumer resumes at the wrong offset, so it skips records, or repeats them")
	readsOtherParts  = consequence(clientharm.Data, "a consumer reads other partitions than it was assigned")
	crashesNode      = consequence(clientharm.Crash, "all clients of the node lose it")
	stallsConsumer   = consequence(clientharm.Hang, "a consumer fetches the same offset again and again")
	findsNoBroker    = consequence(clientharm.Hang, "a client finds no broker for its requests, and retries until its timeout")
	findsNoTopic     = consequence(clientharm.Hang, "a producer waits for the topic until its timeout")
	neverAssigned    = consequence(clientharm.Hang, "a consumer joins, and is assigned no partitions")
	keepsMember      = consequence(clientharm.Hang, "the partitions of a closed consumer stay unread until its session expires")
	failsPoll        = consequence(clientharm.Failure, "a Java consumer's poll throws")
	wrongLag         = consequence(clientharm.Failure, "a consumer computes a wrong lag, and a wrong end of the partition")
	wrongTimes       = consequence(clientharm.Failure, "a consumer gets records without their time")
	wrongOffset      = consequence(clientharm.Failure, "a producer's send returns a wrong offset")
	wrongMetadata    = consequence(clientharm.Failure, "a consumer's committed returns another string than it committed")
	wrongTopic       = consequence(clientharm.Failure, "Java's Admin.describeTopics gives a wrong result")
	createsTopics    = consequence(clientharm.Failure, "a consumer or an admin tool that only asks for a topic creates it")
	noProducer       = consequence(clientharm.Failure, "an idempotent producer cannot begin")
	breaksConnection = consequence(clientharm.Failure, "a client takes it for the response to its next request, and drops the connection")
	ignoresExtra     = consequence(clientharm.Unknown, "clients ignore extra bytes, but whether they read the fields before them rightly is unknown")
	notKnown         = consequence(clientharm.Unknown, "what clients do with it is unknown")
)

// consequenceOf is what clients do with the wrong response to a request.
func (f *finding) consequenceOf(request kmsg.Key) clientharm.Consequence {
	var want int16
	if len(f.refusals) > 0 {
		want = f.refusals[0]
	}
	switch {
	case f.effect.Harm != "":
		return f.effect
	case f.silent:
		return clientharm.OfSilence(request)
	case f.closed:
		return clientharm.OfClosedConnection(request, want)
	case f.unreadable:
		return clientharm.OfUnreadable(request)
	case f.code != 0 || f.accepted:
		return clientharm.OfError(request, f.code, want)
	}
	return notKnown
}

// rate says how much a wrong result matters.
func (p *prober) rate(r *Result, request kmsg.Key, c clientharm.Consequence) {
	r.Harm, r.Consequence = c.Harm, c.Sentence
	sent := func(v int16) bool { return clientharm.Sent(request, v, p.served[request].max) }
	r.Unsent = len(r.Versions) > 0 && !slices.ContainsFunc(r.Versions, sent)
}

const passingError = "an error that a retry ends"

// alsoFromKafka are errors that a slow Kafka gives once, although some calls fail with them.
var alsoFromKafka = []*kerr.Error{kerr.RequestTimedOut, kerr.UnknownTopicOrPartition, kerr.UnknownTopicID}

// reportPassed is for an error that the probe has got over by a retry. Clients may not retry it.
func (t *trial) reportPassed(f *finding, shown exchange) {
	c := clientharm.OfOneError(shown.key, f.code)
	if t.short || c.Harm.Rank() >= clientharm.Unknown.Rank() || has(f, alsoFromKafka...) {
		return
	}
	r := Result{
		Area: cmp.Or(t.check.area, Metadata), Check: passingError, Outcome: Wrong, API: shown.key.Name(), Versions: []int16{shown.version},
		Why: shown.key.Name() + " is answered with " + codeName(f.code), Request: shown.request, Response: shown.response,
		Kafka: "no error, or one that clients retry",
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
