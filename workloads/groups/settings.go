// Package groups is the workload of consumer groups. Each flavour of client has one group, which
// reads the record topics while its members leave, crash, stall and join.
//
//	workloads:
//	  groups: {flavours: [kafka-go, kip-848], members: 3, change_every: 5s, session: 3s}
//
// Only package catalogue imports it. The real clients are here, and the simulated ones in
// internal/script. Package wire records the members' requests. This package records what members
// process and what is done to them, and must not judge.
package groups

import (
	"fmt"
	"slices"
	"time"

	"soak/history"
	"soak/internal/input/yamlfile"
	"soak/internal/text/english"
	"soak/workloads/groups/internal/script"
	simactor "soak/workloads/internal/actor"
	"soak/workloads/workload"
)

// Kind is the workload's entry in the catalogue.
var Kind = workload.Kind{
	Name: "groups", New: func() workload.Settings { return new(settings) },
	Simulated: true, Attached: true,
	DrawSimulated: workload.Draw{OneIn: 4, Settings: drawSimulated},
	DrawReal:      workload.Draw{OneIn: 3, Settings: drawReal},
}

// flavour is a client library with a way to share partitions. It ends the name of its group.
type flavour string

// The flavours. All but the first are franz-go's.
const (
	flavourKafkaGo     flavour = "kafka-go"
	flavourEager       flavour = "eager"
	flavourCooperative flavour = "cooperative"
	flavourStatic      flavour = "static"
	flavourKIP848      flavour = "kip-848"
)

var flavours = []flavour{flavourKafkaGo, flavourEager, flavourCooperative, flavourStatic, flavourKIP848}

func (f flavour) protocol() history.GroupProtocol {
	switch f {
	case flavourCooperative:
		return history.ProtocolCooperative
	case flavourKIP848:
		return history.ProtocolConsumer
	}
	return history.ProtocolEager
}

func parseFlavour(word string) (flavour, error) {
	if !slices.Contains(flavours, flavour(word)) {
		return "", &yamlfile.Error{Msg: fmt.Sprintf("unknown flavour %q", word), Hint: "flavours: " + english.List(flavours)}
	}
	return flavour(word), nil
}

// settings are the workload's part of a scenario.
type settings struct {
	Flavours    []flavour     // none: all
	Topics      int           // that each group reads at most; 0: no limit
	Members     int           // of each group
	ChangeEvery time.Duration // the mean rest between two changes in a group; 0: no changes
	Session     time.Duration // that classic members ask for

	HasDefaultFlavours bool // Flavours has what is left of them
}

// Fields implements workload.Settings.
func (s *settings) Fields(o *workload.Fields) {
	workload.Values(o, "flavours", &s.Flavours, parseFlavour)
	workload.Number(o, "topics", &s.Topics, 0, 0, 1000)
	workload.Number(o, "members", &s.Members, 3, 2, 16)
	o.Duration("change_every", &s.ChangeEvery, 5*time.Second, 0, 24*time.Hour)
	o.Duration("session", &s.Session, 3*time.Second, time.Second, script.LongestSession)
	if !o.Reading() {
		return
	}
	if o.Has("flavours") && len(s.Flavours) == 0 {
		o.Fail("flavours", "leave it out for all of "+english.List(flavours), "flavours: the list is empty")
	}
	for i, f := range s.Flavours {
		if slices.Contains(s.Flavours[:i], f) {
			o.Fail("flavours", "each flavour has one group", "flavours: %s is listed twice", f)
		}
	}
}

func (s *settings) chosen() []flavour {
	if len(s.Flavours) == 0 {
		return flavours
	}
	return s.Flavours
}

// group is the script of a flavour's group, with the session that classic members ask for.
func (s *settings) group(f flavour, topics []history.TopicInfo) script.Group {
	return script.Group{
		Flavour: string(f), Protocol: f.protocol(), Static: f == flavourStatic, KafkaGo: f == flavourKafkaGo,
		Topics: script.Topics(topics, s.Topics), Members: s.Members, ChangeEvery: s.ChangeEvery, Session: s.Session,
	}
}

func (s *settings) namesFlavours() bool { return len(s.Flavours) > 0 && !s.HasDefaultFlavours }

// WithoutKafkaGo returns a copy for a server that this library cannot talk to.
func (s *settings) WithoutKafkaGo() workload.Settings {
	c := *s
	c.HasDefaultFlavours = !s.namesFlavours()
	c.Flavours = slices.DeleteFunc(slices.Clone(s.chosen()), func(f flavour) bool { return f == flavourKafkaGo })
	if len(c.Flavours) == 0 {
		c.Flavours = []flavour{flavourEager}
	}
	return &c
}

// On implements workload.Settings.
func (s *settings) On() bool { return s.Members > 0 }

// Explain implements workload.Settings.
func (s *settings) Explain() string {
	line := fmt.Sprintf("consumer groups of %d members (%s)", s.Members, english.List(s.chosen()))
	if s.ChangeEvery > 0 {
		line += fmt.Sprintf("; in each, a member stalls, crashes or leaves after about %s of rest", s.ChangeEvery)
	}
	return line
}

// Requires implements workload.Requiring.
func (*settings) Requires() []workload.Feature { return []workload.Feature{workload.Groups} }

// Payloads implements workload.Recording.
func (*settings) Payloads() []history.PayloadUse {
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
func (s *settings) Names(prefix string) (n workload.Names) {
	for _, f := range s.chosen() {
		n.Groups = append(n.Groups, prefix+string(f))
	}
	return n
}

// Simulate implements actor.Simulating.
func (s *settings) Simulate(env *simactor.Env) simactor.Actor {
	var groups []script.Group
	for _, f := range s.chosen() {
		if f == flavourKIP848 { // the reference broker lacks it
			s.leaveKIP848Out(env.Note, env.LeaveOut, "the server lacks this protocol, which came with Kafka 4.0")
			continue
		}
		groups = append(groups, s.group(f, env.Topics))
	}
	return script.Simulate(env, groups)
}

// leaveKIP848Out gives only a note unless the scenario names that flavour. The default is all
// flavours that the server has.
func (s *settings) leaveKIP848Out(note func(string, ...any), leaveOut func(string, string, ...any), why string) {
	const format = "the group %s is left out: %s"
	if s.namesFlavours() {
		leaveOut(string(flavourKIP848), format, flavourKIP848, why)
	} else {
		note(format, flavourKIP848, why)
	}
}
