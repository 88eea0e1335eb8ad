package search

import (
	"context"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/schema"
)

// A fixed sequence must serve any server. Like a client, it sends each request in the newest
// version that the server offers. Both servers get the fitted steps, so fitting can make a test
// weaker, but cannot make the responses differ.

// corpusReplicas is the replication factor in the steps of the corpus.
const corpusReplicas = 3

// syncWithProtocol is the version of SyncGroup from which a member must name its protocol.
const syncWithProtocol = 5

// fit returns a step as this server can get it; nil if it offers no version for it.
func (o *offer) fit(s *step) *step {
	if s.kind == nil {
		return s
	}
	if o.server.noTopicIDs && s.has("TopicID", isAny) {
		return nil
	}
	var best *step
	fewestLost := 0
	for _, version := range slices.Backward(o.versions(s.kind)) {
		if !o.keepsMeaning(s, version) {
			continue
		}
		req := s.kind.key.Request()
		req.SetVersion(version)
		if shared, has := o.second.nearest(s.kind, version); has {
			req.SetVersion(shared)
		}
		fitter := fieldFitter{replicas: int64(o.replicas)}
		fields := fitter.fit(s.fields, schema.Of(req))
		if !fitter.losesSubject && (best == nil || fitter.lost < fewestLost) {
			best, fewestLost = new(*s), fitter.lost
			best.version, best.fields = version, fields
		}
	}
	return best
}

// keepsMeaning is false for a version that the second server lacks, or that would put the step
// into another protocol.
func (o *offer) keepsMeaning(s *step, version int16) bool {
	if shared, has := o.second.nearest(s.kind, version); has && shared != version && !s.is(kmsg.JoinGroup) {
		return false
	}
	first, changesProtocol := newProtocol[s.kind.key]
	isPlainWrite := s.is(kmsg.Produce) && s.fields.get("TransactionID") == nil
	switch {
	case changesProtocol && !isPlainWrite:
		return (s.version >= first) == (version >= first)
	case s.is(kmsg.SyncGroup):
		return version < syncWithProtocol || s.version >= syncWithProtocol
	case s.is(kmsg.Fetch):
		return version >= fetchOfBatches
	}
	return true
}

// joinsAtOnce reports whether the server lets a new member in with its first JoinGroup, as Kafka
// does only in older versions. The second server then gets such a version, or each test of groups
// would end at its first step. The probe reports the difference itself.
func (s *searcher) joinsAtOnce(ctx context.Context) bool {
	versions := s.offer.versions(kindOf(kmsg.JoinGroup))
	if len(versions) == 0 || slices.Max(versions) < firstWithMemberIDRequired {
		return false
	}
	steps, err := parseSequence([]string{firstJoin})
	if err != nil {
		panic(err)
	}
	steps[0].version = slices.Max(versions)
	p := s.newPlay(s.server, steps, searching)
	// An error or a crash comes again with the tests.
	return s.server.perform(ctx, []*play{p}, s.doing) == nil && p.world.member("m1").phase == joined
}

const firstJoin = `JoinGroup v4 as m1 {Group: $g1, ProtocolType: "consumer", Protocols: [{Name: "range", Metadata: {Topics: [$c]}}]}`

// fieldFitter copies the fields of a step that a version has.
type fieldFitter struct {
	replicas int64
	lost     int
	// losesSubject says that the version names its topics, groups or members in another way.
	losesSubject bool
}

func (f *fieldFitter) fit(fields object, layout *schema.StructLayout) object {
	kept := object{}
	for _, given := range fields {
		items, isList := given.value.(list)
		declared := layout.Field(given.name)
		switch {
		case declared == nil && given.name == "Topic" && layout.Has("TopicID"): // build looks its id up
			kept = append(kept, given)
		case declared == nil:
			f.lost++
			f.losesSubject = f.losesSubject || slices.Contains(subjectFields, given.name)
		case given.name == "ReplicationFactor" && given.value == int64(corpusReplicas):
			kept = append(kept, &field{given.name, f.replicas})
		case isList && declared.Struct() != nil:
			kept = append(kept, &field{given.name, f.fitItems(items, declared.Struct())})
		default:
			kept = append(kept, given)
		}
	}
	return kept
}

func (f *fieldFitter) fitItems(items list, layout *schema.StructLayout) list {
	fitted := list{}
	for _, item := range items {
		fields, _ := item.(object) // the step was parsed, so an item of structs has fields
		fitted = append(fitted, f.fit(fields, layout))
	}
	return fitted
}

// subjectFields say what a request is about. Without one of them, it would be another request.
var subjectFields = []string{
	"Topics", "TopicNames", "TopicID", "Group", "Groups", "MemberID", "Members",
	"CoordinatorKey", "CoordinatorKeys", "CoordinatorType", "ValidateOnly",
}
