package report

import (
	"strings"

	"soak/history"
	"soak/internal/kafka/state"
)

// requestRank ranks a request to a coordinator that the verdict does not rest on.
func (s *story) requestRank(op *history.Operation) rank {
	if s.lineage.Requests.IsLastCommit(op) {
		return essential
	}
	if s.lineage.Requests.InTransaction(op) {
		return important
	}
	switch op.Payload().(type) {
	case *history.DeliveryOp, *history.OffsetFetchOp, *history.GroupRequestOp:
		return frequent
	}
	return ordinary
}

// coordinated reports whether the story is about a group or about transactions.
func (s *story) coordinated() bool { return s.lineage.Requests != nil }

// ofTransaction reports whether the story is that of one transaction. Its evidence then holds all
// that it tells of clients, and each read is cut down to the records concerned.
func (s *story) ofTransaction() bool { return s.V.Facts.Transaction != nil }

// ofCoordinators reports whether a partition is one of a coordinator's log.
func ofCoordinators(partition string) bool {
	return strings.HasPrefix(partition, state.OffsetsTopic+"-") || strings.HasPrefix(partition, state.TransactionsTopic+"-")
}

// starting reports whether the cluster was not ready yet at an instant.
func (c *collected) starting(at int64) bool { return at <= c.Run.Phase("start").End }

// coordinatedLog keeps the lines about the story's partitions, those of nodes that become
// coordinators, those that name the group, and warnings.
func (s *story) coordinatedLog(l logLine) bool {
	if s.c.starting(l.At) && !s.c.starting(s.at()) {
		return false
	}
	if l.about != "" {
		return s.keys[l.about] || ofCoordinators(l.about) && l.leads
	}
	return l.Bad || l.event == "bug" || l.event == "started" || s.namesGroup(l.Text)
}

func (s *story) namesGroup(text string) bool {
	k := s.lineage.Requests
	return k != nil && k.Group != "" && hasWord(text, k.Group)
}
