package history

import (
	"fmt"
	"time"
)

// MajorityLostSeen is the runner's observation of a KRaft controller that responded to
// DescribeQuorum as the leader, while no majority of the voters fetched from it. It is recorded
// when that has ended.
type MajorityLostSeen struct {
	Of     int32   `json:"of"`
	Epoch  int32   `json:"epoch"`
	Silent []int32 `json:"silent"` // the voters that did not fetch
	From   int64   `json:"from"`   // Unix ns
	Nanos  int64   `json:"nanos"`  // for at least so long
}

func (*MajorityLostSeen) Kind() string { return "majority_lost_seen" }

// Words implements Detail.
func (m *MajorityLostSeen) Words() string {
	lasted := time.Duration(m.Nanos).Round(time.Second)
	return fmt.Sprintf("sees n%d lead raft epoch %d for %s without a majority", m.Of, m.Epoch, lasted)
}
