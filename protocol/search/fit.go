package search

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/request"
	"soak/internal/kafka/schema"
)

// A fixed sequence must serve any server. Like a client, it sends each request in the newest
// version that the server offers. Both servers get the fitted steps, so fitting can make a test
// weaker, but cannot make the responses differ.

// corpusReplicas is the replication factor in the steps of the corpus.
const corpusReplicas = 3

// syncWithProtocol is the version of SyncGroup from which a member must name its protocol.
const syncWithProtocol = 5

// fit returns a step as this server can get it; nil if it offers no version for it. lacking names
// what the server is spared.
func (o *offer) fit(s *step) (best *step, lacking []string) {
	if s.kind == nil {
		return s, nil
	}
	lacking = []string{s.kind.name()}
	if o.server.noTopicIDs && s.has("TopicID", isAny) {
		return nil, lacking
	}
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
		fitter := fieldFitter{server: o.server, replicas: int64(o.replicas)}
		fields := fitter.fit(s.fields, schema.Of(req))
		if !fitter.losesSubject && (best == nil || fitter.lost < fewestLost) {
			best, fewestLost, lacking = new(*s), fitter.lost, fitter.lacking
			best.version, best.fields = version, fields
		}
	}
	return best, lacking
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
	server   *traits
	replicas int64
	lost     int
	lacking  []string
	// losesSubject says that the version names its topics, groups or members in another way.
	losesSubject bool
}

func (f *fieldFitter) fit(fields object, layout *schema.StructLayout) object {
	kept := object{}
	for _, given := range f.withoutAssignment(fields) {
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
		if name, _ := fields.get("Name").(string); slices.Contains(f.server.refusedConfigs, name) {
			f.lacking = append(f.lacking, "the topic config "+name)
			continue
		}
		fitted = append(fitted, f.fit(fields, layout))
	}
	return fitted
}

// withoutAssignment has a server that places replicas itself create as many partitions.
func (f *fieldFitter) withoutAssignment(topic object) object {
	assignment, _ := topic.get("ReplicaAssignment").(list)
	if len(assignment) == 0 || f.server.takesAssignments {
		return topic
	}
	f.lacking = append(f.lacking, "an assignment of replicas")
	placed := slices.DeleteFunc(slices.Clone(topic), func(given *field) bool {
		return slices.Contains([]string{"ReplicaAssignment", "NumPartitions", "ReplicationFactor"}, given.name)
	})
	return append(placed, &field{"NumPartitions", int64(len(assignment))}, &field{"ReplicationFactor", int64(corpusReplicas)})
}

// learnRefusedConfigs finds the configs that the server neither describes nor takes for a new
// topic. Each test with one would otherwise end at its first step.
func (s *searcher) learnRefusedConfigs(ctx context.Context) {
	st := s.server
	for i, name := range slices.Sorted(maps.Keys(s.second.traits.defaults)) {
		if _, isDescribed := st.traits.defaults[name]; isDescribed {
			continue
		}
		topic := kmsg.CreateTopicsRequestTopic{
			Topic: fmt.Sprint("soak-config-", i), NumPartitions: 1, ReplicationFactor: int16(st.replicas),
			Configs: []kmsg.CreateTopicsRequestTopicConfig{{Name: name, Value: new(s.second.traits.defaults[name])}},
		}
		req := &kmsg.CreateTopicsRequest{Topics: []kmsg.CreateTopicsRequestTopic{topic}, ValidateOnly: true, TimeoutMillis: int32(meeting.Milliseconds())}
		resp := st.ask(ctx, st.controller(ctx, st.cluster.Brokers()), req, searching.response)
		if resp == nil { // the tests will show that
			return
		}
		if request.Code(resp) == kerr.InvalidConfig.Code {
			st.traits.refusedConfigs = append(st.traits.refusedConfigs, name)
		}
	}
}

// subjectFields say what a request is about. Without one of them, it would be another request.
var subjectFields = []string{
	"Topics", "TopicNames", "TopicID", "Group", "Groups", "MemberID", "Members",
	"CoordinatorKey", "CoordinatorKeys", "CoordinatorType", "ValidateOnly",
}
