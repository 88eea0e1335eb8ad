package search

import (
	"fmt"
	"math"
	"slices"
	"strconv"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/schema"
)

// aim is what a step is about. It is copied into each item of a list, and narrowed there.
type aim struct {
	*generator
	places   []place // the topics and partitions that it names
	group    string
	member   string
	producer string
	broker   int
	oldest   int16 // version
	flawed   bool  // its objects are a reason to refuse it, so it gets no second one
	// fixed are values that the move has chosen, by field.
	fixed map[string]any

	step    *step
	version int16
	several bool // the step names more than one partition
	sites   *[]site
	at      place  // of the item
	item    string // the config, protocol or member that the item is about
}

// site is a field that could have an odd value.
type site struct {
	field  *field
	values []any
}

// skip is the value of a field that keeps its default.
type skip struct{}

// role says what a field is for.
type role struct {
	usual func(a *aim) any   // nil: it keeps its default
	odd   func(a *aim) []any // stale, empty, large and limit values; may be nil
	// each narrows the aim for each item of a list of structs. Without it, the list stays empty.
	each func(a aim) []aim
}

func (a *aim) tag(choice string) { a.step.tags = append(a.step.tags, a.step.kind.name()+" "+choice) }

func (a *aim) drawn(choice string) int { return a.tried.drawn[a.step.kind.name()+" "+choice] }

// subject is the object on which pairs of steps are counted.
func (a *aim) subject() string {
	if len(a.places) > 0 {
		return a.places[0].topic
	}
	return a.group + a.producer
}

func (a *aim) actor(key kmsg.Key) string {
	switch {
	case key == kmsg.JoinGroup || key == kmsg.SyncGroup:
		return a.member
	case kindOf(key).changes:
		return a.producer
	}
	return ""
}

// fits reports whether a version suits the aim.
func (a *aim) fits(key kmsg.Key, version int16) bool {
	if first, has := newProtocol[key]; has && transactionalIDs[a.producer] != "" && a.newTxns != (version >= first) {
		return false
	}
	if key == kmsg.JoinGroup && a.isStatic() && version < joinOfStaticMembers {
		return false
	}
	if key == kmsg.JoinGroup && version == 0 && slices.Contains(a.mortal, a.member) { // its rebalances would be brief, too
		return false
	}
	if key == kmsg.Metadata && version == 0 && a.world.down { // it leaves out replicas that are down
		return false
	}
	// An id that is unknown is not the same as a name that is.
	missing := func(at place) bool { return !a.world.topic(at.topic).exists }
	if shared, has := a.second.nearest(kindOf(key), version); has && shared != version && slices.ContainsFunc(a.places, missing) {
		return false
	}
	return version >= a.oldest
}

// object draws the fields that a version has. One without a role keeps its default.
func (a aim) object(l *schema.StructLayout) (fields object) {
	for _, s := range l.Fields {
		name := s.Name
		r, has := roles[a.step.kind.name()+"."+name]
		if !has {
			r = roles[name]
		}
		if name == "TopicID" && !l.Has("Topic") {
			name, r = "Topic", role{usual: topicName, odd: odd(named("none"))}
		}
		f := &field{name, skip{}}
		switch value, fixed := a.fixed[name]; {
		case fixed:
			f.value = value
		case s.Struct() != nil && r.each != nil:
			f.value = a.items(s, r)
		case r.usual != nil:
			f.value = r.usual(&a)
		}
		if _, fixed := a.fixed[name]; r.odd != nil && !fixed {
			*a.sites = append(*a.sites, site{f, r.odd(&a)})
		}
		if items, is := f.value.(list); is && len(items) > 0 && a.mayVary(s) {
			*a.sites = append(*a.sites, site{f, []any{list{}, slices.Insert(slices.Clone(items), 0, items[0])}})
		}
		fields = append(fields, f)
	}
	return fields
}

func (a aim) items(s *schema.Field, r role) any {
	narrowed := r.each(a)
	if narrowed == nil {
		return skip{}
	}
	items := list{}
	for _, inner := range narrowed {
		items = append(items, inner.object(s.Struct()))
	}
	return items
}

// mayVary is true at times for a list that may be empty, or have an item twice. Servers differ
// much there, and clients rarely send that. A producer's requests never vary: Kafka writes only one
// of two batches for a partition, and begins a transaction without partitions.
func (a *aim) mayVary(of *schema.Field) bool {
	names := []string{"Topics", "Partitions", "Groups", "Resources", "TopicNames", "TransactionalIDs", "CoordinatorKeys"}
	writes := a.step.is(kmsg.Produce, kmsg.AddPartitionsToTxn, kmsg.TxnOffsetCommit)
	variable := slices.Contains(names, of.Name) && !writes && a.fixed["MaxWaitMillis"] == nil
	return variable && a.rand.OneIn(6)
}

// makeOdd gives one field an odd value, or sends the step to the wrong broker.
func (a *aim) makeOdd() {
	if a.step.fields.get("Acks") == 0 { // there is no response that could refuse it
		return
	}
	type choice struct {
		name  string
		field *field // nil: the wrong broker
		value any
	}
	var choices []choice
	route := a.step.kind.route
	if (route == toLeader || route == toGroup || route == toTransaction) && a.brokers > 1 && a.replicas == a.brokers &&
		a.frail != oneReplica && a.fixed["MaxWaitMillis"] == nil {
		choices = append(choices, choice{name: "elsewhere"})
	}
	for _, s := range *a.sites {
		for i, value := range s.values {
			choices = append(choices, choice{s.field.name + " odd " + strconv.Itoa(i), s.field, value})
		}
	}
	if len(choices) == 0 {
		return
	}
	// It takes one that the search has tried least in this version.
	version := fmt.Sprintf("v%d ", a.step.version)
	best, least := choices[0], math.MaxInt
	for _, i := range a.rand.Perm(len(choices)) {
		if n := a.drawn(version + choices[i].name); n < least && !a.tried.fruitless(a.step.kind.name()+" "+choices[i].name) {
			best, least = choices[i], n
		}
	}
	if a.step.elsewhere = best.field == nil; best.field != nil {
		best.field.value = best.value
	}
	a.tag(best.name)
	a.tag(version + best.name)
	a.step.oddity = a.step.tags[len(a.step.tags)-1]
}

// pruned leaves out the fields that keep their defaults, and widens the roles' numbers.
func pruned(value any) any {
	switch v := value.(type) {
	case object:
		out := object{}
		for _, f := range v {
			if _, skipped := f.value.(skip); !skipped {
				out = append(out, &field{f.name, pruned(f.value)})
			}
		}
		return out
	case list:
		out := list{}
		for _, item := range v {
			out = append(out, pruned(item))
		}
		return out
	case int:
		return int64(v)
	}
	return value
}
