package families

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history/failure"
	"soak/protocol/internal/show"
)

// sentRequest is a drawn request, with what a finding needs to say of it.
type sentRequest struct {
	req  kmsg.Request
	at   time.Time
	code int16 // the first one of its response
	// oddValues are its odd fields, by name.
	oddValues map[string]string
	// twice is the kind of object that it names twice, such as "a partition"; "" if there is none.
	twice string
}

// sent describes the request that was drawn.
func (d *drawing) sent(req kmsg.Request) *sentRequest {
	const longestValue = 40
	r := &sentRequest{req: req, at: time.Now(), oddValues: map[string]string{}, twice: namedTwice(req)}
	for _, field := range d.oddFields {
		r.oddValues[field] = ""
	}
	for field, value := range d.oddValues {
		if shown := show.Value(value); len(shown) <= longestValue {
			r.oddValues[field] = "(" + shown + ")"
		}
	}
	return r
}

// oddly continues the request's name in a title. It is "" for an ordinary request.
func (r *sentRequest) oddly() string {
	const mostNamed = 2
	switch {
	case r == nil:
		return ""
	case len(r.oddValues) > mostNamed: // most of them do not matter
		return " with odd fields"
	case len(r.oddValues) > 0:
		return " with odd " + strings.Join(slices.Sorted(maps.Keys(r.oddValues)), " and ")
	case r.twice != "":
		return " that names " + r.twice + " twice"
	}
	return ""
}

// oddities lists what no ordinary client would have sent.
func (r *sentRequest) oddities() (all []string) {
	for _, field := range slices.Sorted(maps.Keys(r.oddValues)) {
		all = append(all, strings.TrimSpace("odd "+field+" "+r.oddValues[field]))
	}
	if r.twice != "" {
		all = append(all, r.twice+" that is named twice")
	}
	return all
}

// facts are empty if no request is known.
func (r *sentRequest) facts() failure.Facts {
	if r == nil {
		return failure.Facts{}
	}
	return failure.Facts{
		Request: kmsg.NameForKey(r.req.Key()),
		Object:  ObjectOf(r.req),
		Odd:     strings.Join(r.oddities(), ", "),
		Sent:    show.Request(r.req),
	}
}

// objectFields name what a request works on. The first one that it has counts.
var objectFields = []string{"TransactionalID", "Group", "GroupID", "Groups", "ResourceName", "Topic", "TopicNames", "Name"}

// ObjectOf names the topic, group or other object that a request works on; "" if it has none.
func ObjectOf(req kmsg.Request) string {
	for _, field := range objectFields {
		if name := firstText(reflect.ValueOf(req), field, false); name != "" {
			return name
		}
	}
	return ""
}

// firstText finds the first text that a field of this name holds, at any depth.
func firstText(v reflect.Value, field string, isInField bool) (text string) {
	switch v = reflect.Indirect(v); {
	case v.Kind() == reflect.String && isInField:
		return v.String()
	case v.Kind() == reflect.Slice:
		for i := 0; text == "" && i < v.Len(); i++ {
			text = firstText(v.Index(i), field, isInField)
		}
	case v.Kind() == reflect.Struct:
		for i := 0; text == "" && i < v.NumField(); i++ {
			text = firstText(v.Field(i), field, v.Type().Field(i).Name == field)
		}
	}
	return text
}

// identifyingFields tell the items of an array apart.
var identifyingFields = []string{
	"Topic", "TopicID", "Partition", "Group", "GroupID", "MemberID", "ResourceType", "ResourceName", "Name",
	"Mechanism", "Entity", "Key", "SubtopologyID", "Dir",
}

// itemNouns name the items of each array in which ordinary clients repeat nothing.
var itemNouns = map[string]string{
	"Topics": "a topic", "TopicNames": "a topic", "Partitions": "a partition", "Groups": "a group",
	"Resources": "a resource", "Configs": "a setting", "Entries": "an entity", "Ops": "a quota",
	"Upsertions": "a user", "Deletions": "a user", "Protocols": "a protocol", "Members": "a member",
	"Subtopologies": "a subtopology", "Dirs": "a directory",
}

// namedTwice is the innermost kind of object that a request names twice; "" if there is none.
func namedTwice(req kmsg.Request) string {
	r := repeats{seen: map[string]bool{}}
	r.visit(reflect.ValueOf(req), "", 1)
	return r.noun
}

// repeats finds the items of a request that have the same path.
type repeats struct {
	seen  map[string]bool
	noun  string
	depth int // of that noun
}

func (r *repeats) visit(part reflect.Value, path string, depth int) {
	part = reflect.Indirect(part)
	if part.Kind() != reflect.Struct {
		return
	}
	for field, value := range part.Fields() {
		noun := itemNouns[field.Name]
		if noun == "" || value.Kind() != reflect.Slice {
			r.visit(value, path, depth)
			continue
		}
		for i := range value.Len() {
			item := fmt.Sprint(path, "/", field.Name, identityOf(value.Index(i)))
			if r.seen[item] && depth > r.depth {
				r.noun, r.depth = noun, depth
			}
			r.seen[item] = true
			r.visit(value.Index(i), item, depth+1)
		}
	}
}

func identityOf(item reflect.Value) (identity []string) {
	if item.Kind() != reflect.Struct {
		return []string{show.Value(item)}
	}
	for field, value := range item.Fields() {
		if slices.Contains(identifyingFields, field.Name) {
			identity = append(identity, show.Value(value))
		}
	}
	return identity
}
