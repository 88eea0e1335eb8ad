package responses

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/checkers/internal/judge"
	"soak/history"
	"soak/history/traffic"
	"soak/internal/kafka/clientharm"
)

// Whatever is advertised must work. Each failure alone may have a reason or an excuse, so this
// rule looks at all requests of a type, and at all of one version.

const (
	// So many failures without a fault, and no success in the whole run, accuse a server. A rare
	// version needs more, as a run has a hundred of them. So do failures that may have a reason.
	failuresOfType, failuresOfVersion, failuresWithReason = 3, 5, 20
	// failingFor is the least time from the first of them to the last: one hiccup is shorter.
	failingFor = 10 * second
	// manyFailures, at any time and without a success, keep a run from holding.
	manyFailures = 20
	// Clients wait for one second if they are hasty, and otherwise for at least three.
	hasty, patient = 900 * millisecond, 2500 * millisecond
)

// failure says how much a request that did not succeed tells against the server.
type failure int

const (
	harmless   failure = iota // it was meant to be refused, or the client did not wait
	declined                  // the server says that it lacks or forbids it
	explicable                // the state of its object may explain it, or the client was hasty
	outright
)

// provoked are the refusals that the load asks for.
var provoked = map[kmsg.Key]codes{
	kmsg.CreateTopics:         {kerr.TopicAlreadyExists},
	kmsg.CreatePartitions:     {kerr.InvalidPartitions},
	kmsg.ElectLeaders:         {kerr.ElectionNotNeeded, kerr.PreferredLeaderNotAvailable},
	kmsg.Metadata:             {kerr.UnknownTopicOrPartition, kerr.UnknownTopicID},
	kmsg.DeleteGroups:         {kerr.NonEmptyGroup, kerr.GroupIDNotFound},
	kmsg.OffsetDelete:         {kerr.GroupSubscribedToTopic, kerr.GroupIDNotFound},
	kmsg.DescribeGroups:       {kerr.GroupIDNotFound},
	kmsg.DescribeTransactions: {kerr.TransactionalIDNotFound},
	kmsg.DeleteTopics:         {kerr.UnknownTopicOrPartition, kerr.UnknownTopicID},
}

// declining are the codes by which a server says that it lacks or forbids something.
var declining = codes{
	kerr.UnsupportedVersion, kerr.UnsupportedForMessageFormat, kerr.UnsupportedCompressionType, kerr.UnsupportedAssignor,
	kerr.TopicAuthorizationFailed, kerr.GroupAuthorizationFailed, kerr.ClusterAuthorizationFailed, kerr.TransactionalIDAuthorizationFailed,
	kerr.TopicDeletionDisabled, kerr.PolicyViolation, kerr.InvalidConfig, kerr.ThrottlingQuotaExceeded,
	kerr.InvalidSessionTimeout, kerr.InvalidTransactionTimeout, kerr.GroupMaxSizeReached,
}

// failureBy weighs the error that is being judged.
func (q *inquiry) failureBy(f finding) failure {
	switch code := kerr.TypedErrorForCode(q.code); {
	case slices.Contains(provoked[kmsg.Key(q.x.Request)], code), q.x.Replica: // followers need not serve
		return harmless
	case slices.Contains(declining, code), f.doubt.excuse == judge.ExcuseSetting && q.traits.KnownSettings:
		return declined
	case f.suspect() && f.doubt != unseenState, code == kerr.RequestTimedOut:
		return outright
	}
	return explicable
}

// failureByEnding weighs a request without a response.
func (q *inquiry) failureByEnding() failure {
	switch x, waited := q.x, q.x.Waited-q.ownWait(); {
	case x.Ending == traffic.Closed, x.Ending == traffic.Broken && x.Waited > 0 && waited < hasty, waited >= patient:
		return outright
	case waited >= hasty:
		return explicable
	}
	return harmless
}

// form is a type of request. A deletion by id and one by name are two, as servers treat them apart.
type form struct {
	request traffic.Request
	byID    bool
}

func formOf(x *traffic.Exchange) form {
	return form{x.Request, x.Is(kmsg.DeleteTopics) && len(x.Items) > 0 && x.Items[0].ByID}
}

func (f form) String() string {
	switch {
	case f.byID:
		return f.request.String() + " by id"
	case kmsg.Key(f.request) == kmsg.DeleteTopics:
		return f.request.String() + " by name"
	}
	return f.request.String()
}

type versionKey struct {
	form
	version int16
}

// sent is what came of the requests of one version, or of all versions of a type.
type sent struct {
	traffic.Count
	failed, declined int64 // at any time
	empty            int64 // of the successes: they named no topic, and prove nothing
	// Of the failures without a fault:
	outright, explicable int64
	during               judge.Window
	example              *traffic.Exchange
}

func (s *sent) works() bool { return s.Succeeded > s.empty }

func (s *sent) add(o *sent) {
	s.Sent, s.Succeeded, s.Refused, s.Unanswered = s.Sent+o.Sent, s.Succeeded+o.Succeeded, s.Refused+o.Refused, s.Unanswered+o.Unanswered
	s.failed, s.declined, s.empty = s.failed+o.failed, s.declined+o.declined, s.empty+o.empty
	switch {
	case o.example == nil:
	case s.example == nil:
		s.example, s.during = o.example, o.during
	default:
		if s.during = s.during.Span(o.during); s.outright == 0 && o.outright > 0 {
			s.example = o.example
		}
	}
	s.outright, s.explicable = s.outright+o.outright, s.explicable+o.explicable
}

func (c *checker) sentIn(f form, version int16) *sent {
	key := versionKey{f, version}
	if c.sent[key] == nil {
		c.sent[key] = &sent{Count: traffic.Count{Request: f.request, Version: version}}
	}
	return c.sent[key]
}

func (c *checker) addCount(n traffic.Count) {
	c.sentIn(form{request: n.Request}, n.Version).add(&sent{Count: n})
}

// count adds an exchange that has been judged.
func (q *inquiry) count() {
	x, one := q.x, sent{Count: traffic.Count{Sent: 1}}
	switch {
	case x.Ending != "" && x.Sent == x.Ended && len(x.Mismatches) > 0: // a response to no request
		return
	case x.Ending != "":
		one.Unanswered, q.failure = 1, q.failureByEnding()
	case succeeded(x):
		one.Succeeded, q.failure = 1, harmless
		if x.Is(kmsg.CreateTopics, kmsg.DeleteTopics) && len(x.Items) == 0 {
			one.empty = 1
		}
	default:
		one.Refused = 1
	}
	all := q.sentIn(formOf(x), x.Version)
	switch {
	case q.failure == harmless || all.works():
	case q.failure == declined:
		one.declined = 1
	case !judge.Inside(q.undisturbed, q.during()) || q.starved(q.during()):
		one.failed = 1
	case q.failure == outright:
		one.failed, one.outright, one.example, one.during = 1, 1, x, q.during()
	default:
		one.failed, one.explicable, one.example, one.during = 1, 1, x, q.during()
	}
	all.add(&one)
}

// succeeded reports whether any part of a request has. In Metadata, a partition's error is a part
// of its description. In OffsetFetch, a group's item only heads its partitions.
func succeeded(x *traffic.Exchange) bool {
	served := func(it traffic.Item) bool {
		if x.Is(kmsg.Metadata) && it.Partition >= 0 {
			return true
		}
		return it.Code == 0 && !x.Is(kmsg.OffsetFetch)
	}
	return x.OK() || x.Code == 0 && slices.ContainsFunc(x.Items, served)
}

// undisturbedTimes are those in which a request must work. A log that was lost may leave a correct
// cluster without a leader or a coordinator for good.
func (c *checker) undisturbedTimes() []judge.Window {
	end := c.LoadEnd()
	for p, x := range c.Exempt() {
		if !strings.HasSuffix(p.Topic, history.SingleReplicaTopic) { // no request needs it
			end = min(end, x.From)
		}
	}
	return c.Calm(judge.ForRequests).Until(end)
}

// allCounted reports whether the record has every request of a type.
func (c *checker) allCounted(r traffic.Request) bool {
	sampled := requests{kmsg.Produce, kmsg.Fetch, kmsg.Metadata, kmsg.ApiVersions, kmsg.FindCoordinator}
	return c.uncounted == 0 || !slices.Contains(sampled, kmsg.Key(r))
}

// counted lists what the record has in full, by type and version.
func (c *checker) counted() []versionKey {
	keys := slices.SortedFunc(maps.Keys(c.sent), func(a, b versionKey) int {
		return cmp.Or(cmp.Compare(a.request, b.request), cmp.Compare(a.version, b.version), judge.Btoi(a.byID)-judge.Btoi(b.byID))
	})
	return slices.DeleteFunc(keys, func(key versionKey) bool { return !c.allCounted(key.request) })
}

// counts have one entry for both forms of a version.
func (c *checker) counts() (all []traffic.Count) {
	for _, key := range c.counted() {
		s := *c.sent[key]
		if last := len(all) - 1; last >= 0 && all[last].Request == key.request && all[last].Version == key.version {
			s.add(&sent{Count: all[last]})
			all = all[:last]
		}
		all = append(all, s.Count)
	}
	return all
}

// promised is false for ApiVersions, which a client sends before it knows what is advertised, and
// for what the run says that the server cannot coordinate.
func (c *checker) promised(r traffic.Request) bool {
	of := map[string]requests{
		"groups":       slices.Concat(ofGroups, requests{kmsg.FindCoordinator, kmsg.ListGroups}),
		"transactions": slices.Concat(ofTransactions, requests{kmsg.FindCoordinator, kmsg.DescribeTransactions, kmsg.ListTransactions}),
	}
	lacking := slices.ContainsFunc(c.Run.NotOffered, func(name string) bool { return slices.Contains(of[name], kmsg.Key(r)) })
	return !lacking && kmsg.Key(r) != kmsg.ApiVersions
}

// judgeNeverWorking also words the types that never succeeded, and of which the server is not
// accused: as the end of a reason that holds, or as what keeps the checker from holding.
func (c *checker) judgeNeverWorking() (caveat string, missing []string) {
	if c.blindFrom != judge.Never || c.Run.App != nil { // an application may ask for anything
		return "", nil
	}
	var unproven []string
	var forms []form
	versions := map[form][]*sent{}
	for _, key := range c.counted() {
		if versions[key.form] == nil && c.promised(key.request) {
			forms = append(forms, key.form)
		}
		versions[key.form] = append(versions[key.form], c.sent[key])
	}
	for _, request := range forms {
		var all sent
		for _, s := range versions[request] {
			all.add(s)
		}
		if c.accuseNever(request.String(), &all, failuresOfType) {
			continue
		}
		for _, s := range versions[request] {
			c.accuseNever(fmt.Sprintf("%s v%d", request, s.Version), s, failuresOfVersion)
		}
		switch {
		case all.works():
		case all.declined > 0:
			unproven = append(unproven, request.String()+" (unsupported or forbidden)")
		case all.failed >= manyFailures && len(c.Run.Noise) == 0:
			missing = append(missing, fmt.Sprintf("%s failed %d times and never succeeded, but too seldom without a fault to judge it", request, all.failed))
		case all.failed >= failuresOfType:
			unproven = append(unproven, request.String()+" (too few tries)")
		}
	}
	if unproven != nil {
		caveat = "; never succeeded: " + strings.Join(unproven, ", ")
	}
	return caveat, missing
}

// accuseNever reports whether the requests have failed often enough, and never succeeded.
func (c *checker) accuseNever(name string, s *sent, least int64) bool {
	if s.works() || s.outright < least && s.outright+s.explicable < failuresWithReason || s.during.Length() < failingFor {
		return false
	}
	x, got := s.example, "got no response"
	if x.Ending == "" {
		code := x.Code
		for _, it := range x.Items {
			code = cmp.Or(code, it.Code)
		}
		got = "got " + clientharm.CodeName(code)
	} else if x.Ending != traffic.Abandoned && x.Waited < hasty {
		got = "ended its connection"
	}
	c.Suspect(judge.Anomaly{During: s.during, Violation: judge.Violation{
		Kind: judge.KindNeverWorks, Time: s.during.To, Facts: judge.Facts{Symptom: x.Request.String()},
		Sentence: fmt.Sprintf("%s never succeeded: it was sent %d times, and failed %d times without a fault; one of these %s", name, s.Sent, s.outright+s.explicable, got),
		Evidence: []string{string((&traffic.Record{Exchange: x}).Line())},
	}})
	return true
}
