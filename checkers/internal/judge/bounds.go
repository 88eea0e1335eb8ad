package judge

import "time"

// Parts of recovery's bounds, beside the run's session timeout and election interval.
const (
	RaftElections = 2 * time.Second // two of raft's election timeouts
	failoverSlack = time.Second     // for the controller to elect another partition leader
	// ClientSlack is the time that a client may lose beside what the cluster needs: a request that
	// runs into its time-out of 3 s, a dial of 1 s, a refresh of metadata, and the same again for
	// scheduling on a busy machine.
	ClientSlack = 6 * time.Second
	isrSlack    = 5 * time.Second // for replicas to catch up, and for the proposals
	// requestLost is the cost of a lost request between nodes, which is given up after 3 s.
	// seldomLost is a loss rate in parts per million. Below it, two losses in a row are not
	// expected.
	requestLost = 3 * time.Second
	seldomLost  = 1000
	// attachedSlack is what Kafka may need beside a session until another broker leads. If the
	// controller is away as well, another one is elected first, and waits for a whole session.
	attachedSlack = 7 * time.Second
	// answerSlack is the time for a leader to apply a commit, and to answer the writes that it
	// frees. It is below what is left of a client's 3 s after a session of 1 s.
	answerSlack = 1500 * time.Millisecond
	// cutMargin is the part of a cut history's end that may lack operations: those under way, and
	// those not flushed yet.
	cutMargin = 10 * time.Second
)
