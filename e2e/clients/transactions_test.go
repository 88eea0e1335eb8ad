package clients_test

import (
	"strconv"
	"strings"
)

// Transaction timeouts in milliseconds: one that no story reaches, and one to wait for.
const (
	longTransaction  = "300000"
	shortTransaction = "5000"
)

// awaitState waits for a state of a transactional id, and notes and returns its description.
func (s *session) awaitState(step, id, state string) (described string) {
	s.t.Helper()
	s.await(step, func() string {
		if described = sorted(s.askOf(s.admin, "describe-transaction", id)); has(described, "state="+state) == "true" {
			return state
		}
		return described
	}, state)
	s.note(step+", described", described)
	return described
}

// open begins a transaction, and writes a value to each of the first partitions.
func (s *session) open(producer, topic string, values ...string) {
	s.t.Helper()
	s.do("begin", producer)
	for partition, value := range values {
		s.do("send", producer, topic, strconv.Itoa(partition), value)
	}
}

// transactions end in each of four ways: commit, abort, a successor, and their timeout. Offsets
// are noted too, so both clusters must write the same markers.
func transactions(s *session) {
	name := s.topic(s.t, "transactions-"+s.name) // the transactional id too
	committed, all := s.asking("read", name, "read_committed"), s.asking("read", name, "read_uncommitted")
	listed := func(state string) string { return has(s.askOf(s.admin, "list-transactions", state), name) }

	s.note("an unknown id", s.askOf(s.admin, "describe-transaction", name))
	s.do("init", "p", name, longTransaction)
	s.awaitState("new", name, "Empty")
	s.open("p", name, "a", "b")
	s.awaitState("open", name, "Ongoing")
	s.expect("listed as open", listed("Ongoing"), "true")
	s.await("read_uncommitted", all, "0@0=a 1@0=b")
	s.expect("read_committed", committed(), "")
	s.do("commit", "p")
	epoch, _, _ := strings.Cut(s.awaitState("committed", name, "CompleteCommit"), " ")
	s.expect("only the current protocol raises the epoch", epoch, map[bool]string{true: "epoch=0", false: "epoch=1"}[s.older])
	s.expect("listed as open, as committed", listed("Ongoing")+" "+listed("CompleteCommit"), "false true")
	s.await("read after the commit", committed, "0@0=a 1@0=b")

	s.open("p", name, "aborted", "aborted")
	s.do("abort", "p")
	s.awaitState("aborted", name, "CompleteAbort")
	s.open("p", name, "c")
	s.do("commit", "p")
	s.await("read after an abort and a commit", committed, "0@0=a 0@4=c 1@0=b")

	s.open("p", name, "fenced", "fenced")
	s.do("init", "q", name, longTransaction)
	s.awaitState("a successor", name, "Empty")
	s.refused("the fenced producer commits", "commit", "p")
	s.open("q", name, "d", "e")
	s.do("commit", "q")
	s.await("read after the successor's commit", committed, "0@0=a 0@4=c 0@8=d 1@0=b 1@6=e")

	s.do("init", "slow", name+"-slow", shortTransaction)
	s.open("slow", name, "late")
	s.open("q", name, "f")
	s.do("commit", "q")
	s.awaitState("timed out", name+"-slow", "CompleteAbort")
	s.refused("the slow producer commits", "commit", "slow")
	s.await("read after the timeout", committed, "0@0=a 0@11=f 0@4=c 0@8=d 1@0=b 1@6=e")
	s.note("all that was written", all())
	for _, producer := range []string{"p", "q", "slow"} {
		s.do("close", producer)
	}
}

// offsetsInTransactions count only if their transaction commits.
func offsetsInTransactions(s *session) {
	name, output := s.topic(s.t, "input-"+s.name), s.topic(s.t, "output-"+s.name) // name: group and id too
	committed := s.asking("committed", name)
	copied := func(producer string) {
		s.do("begin", producer)
		s.do("copy", producer, output, "4")
	}

	s.feed(s.t, name, 0, 4)
	s.do("init", "p", name, longTransaction, name, name)
	copied("p")
	s.do("abort", "p")
	s.await("offsets after an abort", committed, "")
	copied("p")
	s.do("commit", "p")
	s.await("offsets after a commit", committed, "0=1 1=1 2=1 3=1")

	s.feed(s.t, name, 4, 8)
	copied("p")
	s.do("init", "q", name, longTransaction, name, name)
	s.await("offsets after a successor came", committed, "0=1 1=1 2=1 3=1")
	s.do("close", "p")
	copied("q")
	s.do("commit", "q")
	s.await("offsets after its commit", committed, "0=2 1=2 2=2 3=2")
	s.await("the output", func() string { return exactly(values(s.ask("read", output, "read_committed")), 0, 8) }, eachOnce)
	s.do("close", "q")
}
