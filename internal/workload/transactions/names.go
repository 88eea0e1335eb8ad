package transactions

import "soak/internal/workload"

// The ends of the names of its topics, and the roles that name its transactional ids.
const (
	txnName      = "txn"
	outputName   = "output"
	pipelineName = "pipeline" // also its group
)

// Names implements workload.Naming.
func (s *Settings) Names(prefix string) (n workload.Names) {
	if s.Producers > 0 {
		n.Topics, n.TransactionalIDs = []string{prefix + txnName}, []string{prefix + txnName + "-…"}
	}
	if s.Pipeline > 0 {
		n.Topics, n.Groups = append(n.Topics, prefix+outputName), []string{prefix + pipelineName}
		n.TransactionalIDs = append(n.TransactionalIDs, prefix+pipelineName+"-…")
	}
	return n
}
