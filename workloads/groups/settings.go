// Package groups is the workload of consumer groups. Each flavour of client has one group, which
// reads the record topics while its members leave, crash, stall and join.
//
//	workloads:
//	  groups: {flavours: [kafka-go, kip-848], members: 3, change_every: 5s, session: 3s}
//
// The runner starts it through the table of workloads. Package wire records the members' requests.
// This package records what members process and what is done to them, and must not judge.
package groups

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"soak/history"
	"soak/internal/yamlfile"
	"soak/workloads/groups/script"
	"soak/workloads/workload"
)

// Flavour is a client library with a way to share partitions. It ends the name of its group.
type Flavour string

// The flavours. All but the first are franz-go's.
const (
	KafkaGo     Flavour = "kafka-go"
	Eager       Flavour = "eager"
	Cooperative Flavour = "cooperative"
	Static      Flavour = "static"
	KIP848      Flavour = "kip-848"
)

var flavours = []Flavour{KafkaGo, Eager, Cooperative, Static, KIP848}

func (f Flavour) protocol() history.GroupProtocol {
	switch f {
	case Cooperative:
		return history.ProtocolCooperative
	case KIP848:
		return history.ProtocolConsumer
	}
	return history.ProtocolEager
}

func parseFlavour(word string) (Flavour, error) {
	if !slices.Contains(flavours, Flavour(word)) {
		return "", &yamlfile.Error{Msg: fmt.Sprintf("unknown flavour %q", word), Hint: "flavours: " + joined(flavours)}
	}
	return Flavour(word), nil
}

func joined(list []Flavour) string {
	var words []string
	for _, f := range list {
		words = append(words, string(f))
	}
	return strings.Join(words, ", ")
}

// Settings are the workload's part of a scenario.
type Settings struct {
	Flavours    []Flavour     // none: all
	Topics      int           // that each group reads at most; 0: no limit
	Members     int           // of each group
	ChangeEvery time.Duration // the mean rest between two changes in a group; 0: no changes
	Session     time.Duration // that classic members ask for
}

// Fields implements workload.Settings.
func (s *Settings) Fields(o *yamlfile.Object) {
	yamlfile.Values(o, "flavours", &s.Flavours, parseFlavour)
	yamlfile.Number(o, "topics", &s.Topics, 0, 0, 1000)
	yamlfile.Number(o, "members", &s.Members, 3, 2, 16)
	o.Duration("change_every", &s.ChangeEvery, 5*time.Second, 0, 24*time.Hour)
	o.Duration("session", &s.Session, 3*time.Second, time.Second, script.LongestSession)
	if !o.Reading() {
		return
	}
	if o.Has("flavours") && len(s.Flavours) == 0 {
		o.Fail("flavours", "leave it out for all of "+joined(flavours), "flavours: the list is empty")
	}
	for i, f := range s.Flavours {
		if slices.Contains(s.Flavours[:i], f) {
			o.Fail("flavours", "each flavour has one group", "flavours: %s is listed twice", f)
		}
	}
}

func (s *Settings) chosen() []Flavour {
	if len(s.Flavours) == 0 {
		return flavours
	}
	return s.Flavours
}

// group is the script of a flavour's group, with the session that classic members ask for.
func (s *Settings) group(f Flavour, topics []history.TopicInfo) script.Group {
	return script.Group{
		Flavour: string(f), Protocol: f.protocol(), Static: f == Static, KafkaGo: f == KafkaGo,
		Topics: script.Topics(topics, s.Topics), Members: s.Members, ChangeEvery: s.ChangeEvery, Session: s.Session,
	}
}

// Groups lists the groups of a run with these record topics, for the simulator.
func (s *Settings) Groups(topics []history.TopicInfo) (groups []script.Group) {
	for _, f := range s.chosen() {
		groups = append(groups, s.group(f, topics))
	}
	return groups
}

// On implements workload.Settings.
func (s *Settings) On() bool { return s.Members > 0 }

// Explain implements workload.Settings.
func (s *Settings) Explain() string {
	line := fmt.Sprintf("consumer groups of %d members (%s)", s.Members, joined(s.chosen()))
	if s.ChangeEvery > 0 {
		line += fmt.Sprintf("; in each, a member stalls, crashes or leaves after about %s of rest", s.ChangeEvery)
	}
	return line
}

// Requires implements workload.Requiring.
func (*Settings) Requires() []workload.Feature { return []workload.Feature{workload.Groups} }

// Payloads implements workload.Recording.
func (*Settings) Payloads() []history.PayloadUse {
	return []history.PayloadUse{
		{Kind: history.KindMember},
		{Kind: history.KindGroupRequest},
		{Kind: history.KindAssignment, Minimum: 1},
		{Kind: history.KindDelivery, Minimum: 1},
		{Kind: history.KindOffsetCommit, Minimum: 1},
		{Kind: history.KindOffsetFetch, Minimum: 1},
		{Kind: history.KindGroupEnd},
	}
}

// Names implements workload.Naming.
func (s *Settings) Names(prefix string) (n workload.Names) {
	for _, f := range s.chosen() {
		n.Groups = append(n.Groups, prefix+string(f))
	}
	return n
}
