package service

import (
	"github.com/twmb/franz-go/pkg/kerr"

	"soak/history"
	"soak/internal/kafka/operror"
)

// work is a function, or a part of one that can stop alone.
type work int

const (
	writes work = iota
	reads
	commits
	rebalances
	transactions
	topicChanges
	numWorks
)

var functionOf = [numWorks]history.Function{
	writes: history.FunctionWrites, reads: history.FunctionReads,
	commits: history.FunctionGroups, rebalances: history.FunctionGroups,
	transactions: history.FunctionTransactions, topicChanges: history.FunctionAdministration,
}

const allReplicas = -1

// attempt is what an operation asks for.
type attempt struct {
	work    work
	request history.Request // "" if the work has only one
	subject string          // "the writes of orders-1"; "": the whole cluster's
}

// result is what an operation shows of its work.
type result int

const (
	unrelated result = iota
	failed
	answered // its request has succeeded, and others must follow
	served   // the work is done, or a quota holds it back
)

func classify(op *history.Operation) (attempt, result) {
	switch {
	case op.Sticky(): // it asks a node that cannot serve it, on purpose
	case op.HasWeakAcks(): // it succeeds without the replicas
	case op.Produce != nil && op.Produce.Acks != 0:
		p := history.TopicPartition{Topic: op.Produce.Topic, Partition: op.Produce.Partition}
		return attempt{work: writes, subject: "the writes of " + p.String()}, resultOf(op, true)
	case op.Consume != nil && (op.Throttle > 0 || op.Consume.To > op.Consume.From):
		return attempt{work: reads}, served
	case op.Meta != nil && op.Meta.Owner == "metadata":
		return attempt{work: topicChanges}, ofTopicChange(op)
	case op.Tagged != nil:
		return ofCoordinator(op)
	}
	return attempt{}, unrelated
}

// resultOf takes whether a success completes the work.
func resultOf(op *history.Operation, completes bool) result {
	switch {
	case op.Throttle > 0, op.Outcome == history.OK && completes:
		return served
	case op.Outcome == history.OK:
		return answered
	}
	return failed
}

func ofTopicChange(op *history.Operation) result {
	m := op.Meta
	changes := m.Kind == history.MetaCreate || m.Kind == history.MetaDelete || m.Kind == history.MetaWrite
	switch {
	case !changes:
		return unrelated
	case m.Code == kerr.TopicAlreadyExists.Code, m.Code == kerr.UnknownTopicOrPartition.Code, m.Code == kerr.UnknownTopicID.Code:
		return unrelated // these need no commit
	case m.Code != 0 && op.Throttle == 0:
		return failed
	}
	return resultOf(op, true)
}

func ofCoordinator(op *history.Operation) (attempt, result) {
	switch p := op.Payload().(type) {
	case *history.OffsetCommitOp:
		if p.Request == history.RequestOffsetCommit {
			return attempt{commits, p.Request, "the commits of group " + p.Group}, resultOf(op, true)
		}
		return attempt{work: transactions, request: p.Request}, resultOf(op, false)
	case *history.AssignmentOp:
		return attempt{rebalances, p.Request, "a rebalance of group " + p.Group}, resultOf(op, true)
	case *history.GroupRequestOp:
		joins := p.Request == history.RequestJoinGroup || p.Request == history.RequestGroupHeartbeat && p.Generation == 0
		switch {
		case joins:
			return attempt{rebalances, p.Request, "a rebalance of group " + p.Group}, resultOf(op, false)
		case p.Request == history.RequestFindCoordinator && op.Outcome != history.OK: // its successes are not recorded
			return attempt{commits, p.Request, "the commits of group " + p.Group}, failed
		}
	case *history.TxnRequestOp:
		return attempt{transactions, p.Request, "the transactions of " + p.TransactionalID}, resultOf(op, p.Request == history.RequestEndTxn)
	}
	return attempt{}, unrelated
}

// codeOf is the error code with which a server has refused an operation, or 0.
func codeOf(op *history.Operation) int16 {
	if a := op.Attempt(); a != nil {
		return a.Code
	}
	return operror.Code(op.Error)
}
