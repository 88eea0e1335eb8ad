package clients_test

import (
	"context"
	"os/exec"
	"slices"
	"strconv"
	"strings"
)

// Session timeouts in milliseconds: the default of clients, and the least that Kafka allows.
const (
	longSession  = "45000"
	shortSession = "6000"
)

// group is the life of a group, from its first member to its deletion.
func group(s *session, assignor string) {
	name := s.topic(s.t, assignor+"-"+s.name) // of the group too
	described, committed := s.asking("describe-group", name), s.asking("committed", name)
	stable := " assignor=" + map[string]string{"range": "range", "cooperative": "cooperative-sticky"}[assignor]

	s.feed(s.t, name, 0, 8)
	s.do("join", "a", name, name, assignor, longSession)
	s.await("one member", described, sorted("a=4 state=Stable"+stable))
	s.await("its commits", committed, "0=2 1=2 2=2 3=2")

	s.do("join", "b", name, name, assignor, longSession)
	s.await("two members", described, sorted("a=2 b=2 state=Stable"+stable))
	if !s.basic {
		gaveUp := slices.Compact(strings.Fields(sorted(s.ask("revoked", "a"))))
		s.expect("partitions that the first gave up", strconv.Itoa(len(gaveUp)), map[string]string{"range": "4", "cooperative": "2"}[assignor])
	}
	s.feed(s.t, name, 8, 16)
	s.await("their commits", committed, "0=4 1=4 2=4 3=4")
	s.expect("they saw", exactly(s.ask("seen", "a")+" "+s.ask("seen", "b"), 0, 16), eachOnce)
	s.expect("the second one's share", strconv.Itoa(len(strings.Fields(s.ask("seen", "b")))), "4")
	s.expect("listed", has(s.ask("list-groups"), name), "true")
	s.refused("delete it with members", "delete-group", name)

	s.do("leave", "b")
	s.await("one has left", described, sorted("a=4 state=Stable"+stable))
	s.do("leave", "a")
	s.await("both have left", described, "assignor= state=Empty")

	s.feed(s.t, name, 16, 20)
	s.do("join", "c", name, name, assignor, longSession)
	s.await("a later member's commits", committed, "0=5 1=5 2=5 3=5")
	s.expect("it saw of the new records", exactly(s.ask("seen", "c"), 16, 20), eachOnce)
	s.do("leave", "c")
	s.await("it has left", described, "assignor= state=Empty")

	s.do("delete-group", name)
	s.expect("listed after deletion", has(s.ask("list-groups"), name), "false")
	s.expect("offsets after deletion", committed(), "")
	s.note("described after deletion", described())
	s.refused("delete it again", "delete-group", name)
}

// staticMembers come back without a rebalance, fence their doubles, and leave by silence only.
func staticMembers(s *session) {
	name := s.topic(s.t, "static-"+s.name)
	described, committed := s.asking("describe-group", name), s.asking("committed", name)
	members := func(list string) string { return sorted(list + " assignor=range state=Stable") }

	s.feed(s.t, name, 0, 4)
	s.do("join", "a", name, name, "range", longSession, "one")
	s.await("one member", described, members("one=4"))
	s.await("its commits", committed, "0=1 1=1 2=1 3=1")
	s.do("join", "b", name, name, "range", longSession, "two")
	s.await("two members", described, members("one=2 two=2"))
	s.feed(s.t, name, 4, 8)
	s.await("their commits", committed, "0=2 1=2 2=2 3=2")
	revoked := s.ask("revoked", "a")

	s.do("leave", "b")
	s.expect("one has closed", described(), members("one=2 two=2"))
	s.feed(s.t, name, 8, 12)
	s.do("join", "c", name, name, "range", longSession, "two")
	s.await("commits after its return", committed, "0=3 1=3 2=3 3=3")
	s.expect("it saw", sorted(s.ask("seen", "c")), "v10 v11")
	s.expect("described after its return", described(), members("one=2 two=2"))

	s.do("join", "d", name, name, "range", longSession, "two")
	s.await("a double stops it", func() string { return strconv.FormatBool(failed(s.ask("failure", "c"))) }, "true")
	s.note("with", s.ask("failure", "c"))
	s.do("leave", "c")
	s.do("leave", "d")
	s.expect("the other member kept its partitions", strconv.FormatBool(s.ask("revoked", "a") == revoked), "true")

	s.feed(s.t, name, 12, 16)
	s.do("join", "e", name, name, "range", shortSession, "two")
	s.await("commits with a short session", committed, "0=4 1=4 2=4 3=4")
	s.do("leave", "e")
	s.await("its session has expired", described, members("one=4"))
	s.do("leave", "a")
}

// kcat consumes in a group, and goes on from its commits the next time.
func kcat(s *session) {
	need(s.t, "kcat")
	name := s.topic(s.t, "kcat")
	for from := 0; from < 16; from += 8 {
		s.feed(s.t, name, from, from+8)
		ctx, cancel := context.WithTimeout(s.t.Context(), patience)
		cmd := exec.CommandContext(ctx, "kcat", "-b", s.bootstrap, "-X", "auto.offset.reset=earliest", "-e", "-G", name, name)
		var log strings.Builder
		cmd.Stderr = &log
		out, err := cmd.Output()
		if cancel(); err != nil {
			s.t.Fatalf("%v\n%s", err, &log)
		}
		s.expect("from record "+strconv.Itoa(from), exactly(string(out), from, from+8), eachOnce)
	}
}
