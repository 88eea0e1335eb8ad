package search

import (
	"fmt"
	"math"
)

func groupName(a *aim) any { return named(a.group) }

func someGroups(a *aim) any {
	if a.rand.OneIn(3) {
		return list{named("g1"), named("g2")}
	}
	return list{named(a.group)}
}

func ofMember(function string) func(*aim) any {
	return func(a *aim) any {
		if a.member == "" {
			return skip{}
		}
		return symbol{name: function, of: a.member}
	}
}

func oddMembers(a *aim) []any {
	if a.member == "" {
		return nil
	}
	if len(a.world.member(a.member).oldIDs) > 0 {
		return []any{named("nobody"), symbol{name: "oldMember", of: a.member}}
	}
	return []any{named("nobody")}
}

func oddGenerations(a *aim) []any {
	if a.member == "" {
		return nil
	}
	generation := symbol{name: "generation", of: a.member}
	return []any{generation.add(-1), generation.add(100)}
}

// instanceID lets two members replace each other.
func instanceID(a *aim) any {
	if !a.isStatic() {
		return skip{}
	}
	return "instance"
}

func oddInstances(a *aim) []any {
	if a.member == "" {
		return nil
	}
	if a.member == "m1" && a.static {
		return []any{"instance", "other"}
	}
	return []any{"other"}
}

func (a *aim) isStatic() bool { return a.static && a.member != "" && a.member != "m1" }

// joiningID is empty for a new member, and for a static one that has restarted.
func joiningID(a *aim) any {
	m := a.world.member(a.member)
	if m.phase == outside || a.isStatic() && m.phase == assigned && a.rand.OneIn(3) {
		return skip{}
	}
	return ofMember("member")(a)
}

// someProtocols never has two members prefer different ones: Kafka breaks that tie by chance.
func someProtocols(a aim) []aim {
	if a.disrupts { // Kafka stores only the protocol that the group has chosen
		return a.byItem("range")
	}
	if a.member == "m1" || a.world.member(a.member).phase == invited {
		return a.byItem("range", "sticky")
	}
	return a.byItem(oneOf(a.rand, []string{"range", "sticky"}, []string{"range", "sticky"}, []string{"range"}, []string{"sticky"})...)
}

// subscription keeps its topic: servers notice another one at different steps of a rebalance.
func subscription(a *aim) any {
	own := a.member + " " + a.item + oneOf(a.rand, "", "", "", "", "", "", "", " anew")
	data := a.orBulk(own)
	if a.protocol != "consumer" {
		return data
	}
	return object{{"Topics", list{named(a.topics[0])}}, {"UserData", data}}
}

// orBulk makes most members' data as large as that of thousands of partitions.
func (a *aim) orBulk(usual string) any {
	const aboveUint16 = 70_000
	if a.bulky && a.member != "m3" {
		return longText(aboveUint16)
	}
	return a.orBytes(usual)
}

// assignments are the leader's to make. It may forget a member.
func assignments(a aim) (items []aim) {
	if !a.world.member(a.member).leads {
		return nil
	}
	for _, a.member = range a.world.membersOf(a.group) {
		if a.world.member(a.member).id != "" && !a.rand.OneIn(8) {
			items = append(items, a)
		}
	}
	return items
}

func leavingMembers(a aim) []aim {
	if a.world.member(a.member).instance != "" && a.rand.OneIn(2) {
		a.fixed = map[string]any{"MemberID": skip{}}
	}
	other := a
	other.member, other.fixed = oneOf(a.rand, memberNames...), nil
	m := a.world.member(other.member)
	same := other.member == a.member || a.isStatic() && other.isStatic()
	// The first leave may complete a rebalance. Kafka 3 then responds to a waiting JoinGroup before
	// it removes the second member, and other servers afterwards.
	if !same && m.group == a.group && m.generation > 0 && a.rand.OneIn(2) && m.phase != joining {
		a.tag("two")
		return []aim{a, other}
	}
	return []aim{a}
}

func committedOffset(a *aim) any {
	a.records++
	return oneOf[any](a.rand, a.records, a.records, a.records, a.records, 0, math.MaxInt64)
}

var groupRoles = map[string]role{
	"Group":                  {usual: groupName, odd: odd(named("g3"))},
	"JoinGroup.Group":        {usual: groupName},
	"Groups":                 {usual: someGroups, each: func(a aim) []aim { return []aim{a} }, odd: odd(list{named("g3")})},
	"OffsetFetch.Groups":     {each: fetchedGroups},
	"OffsetFetch.Topics":     {each: fetchedTopics},
	"OffsetFetch.MemberID":   {},
	"MemberID":               {usual: ofMember("member"), odd: oddMembers},
	"JoinGroup.MemberID":     {usual: joiningID, odd: oddMembers},
	"Generation":             {usual: ofMember("generation"), odd: oddGenerations},
	"InstanceID":             {usual: instanceID, odd: oddInstances},
	"JoinGroup.InstanceID":   {usual: instanceID},
	"SessionTimeoutMillis":   {usual: briefOr(among(skip{})), odd: odd(1, -1, math.MaxInt32)},
	"JoinGroup.ProtocolType": {usual: func(a *aim) any { return a.protocol }, odd: odd("")},
	"SyncGroup.ProtocolType": {usual: func(a *aim) any { return a.protocol }, odd: odd("other")},
	"SyncGroup.Protocol":     {usual: func(a *aim) any { return a.world.member(a.member).protocol }, odd: odd("other")},
	"Protocols":              {each: someProtocols, odd: odd(list{})},
	"JoinGroup.Name":         {usual: func(a *aim) any { return a.item }},
	"JoinGroup.Metadata":     {usual: subscription},
	"Reason":                 {usual: freeText(skip{}, "why")},
	"GroupAssignment":        {each: assignments},
	"MemberAssignment":       {usual: func(a *aim) any { return a.orBulk(fmt.Sprint(a.member, " gets ", a.rand.Intn(100))) }},
	"LeaveGroup.Members":     {each: leavingMembers},
	"StatesFilter":           {usual: among(skip{}, skip{}, list{stable}, list{"Empty", preparing}, list{"CompletingRebalance"}), odd: odd(list{"Nonsense"})},
	"TypesFilter":            {usual: among(skip{}, skip{}, list{"classic"}, list{"consumer"})},
	"Offset":                 {usual: committedOffset},
	"LeaderEpoch":            {usual: among(skip{}, 0, 5)},
	"Metadata":               {usual: freeText(skip{}, "", "note"), odd: odd(longText(4096), longText(4097))},
	"RequireStable":          flag,
	"CoordinatorKey":         {usual: groupName},
	"CoordinatorKeys":        {usual: someGroups},
	"CoordinatorType":        {usual: among(skip{}, 1), odd: odd(9)},
}

func fetchedGroups(a aim) []aim {
	other := a
	if other.group = "g2"; a.group == "g1" && a.rand.OneIn(3) {
		return []aim{a, other}
	}
	return []aim{a}
}

// fetchedTopics asks for all at times, in the versions that can.
func fetchedTopics(a aim) []aim {
	const withAll = 2
	if a.version < withAll {
		return byTopic(a)
	}
	return orAll(a)
}
