package core

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// A controller that was deposed while it waited for its ReadIndex went on to propose.
func TestADeposedControllerBeginsNothingAfterItsRead(t *testing.T) {
	c, _ := newTopicCluster(t, nil)
	n := c.nodes[1].core
	if n.AmILeader() {
		n = c.nodes[2].core
	}
	req := &kmsg.CreatePartitionsRequest{Topics: []kmsg.CreatePartitionsRequestTopic{{Topic: "orders", Count: 2}}}
	attempts, status := n.attempt, ctlUnknown
	n.carryOut(req, ctlInfo{}, n.cfg.ID, func(r ctlResult) { status = r.status })
	c.run(time.Second)
	if status != ctlRefused || n.attempt != attempts {
		t.Errorf("the request ends with the status %d, after %d proposals", status, n.attempt-attempts)
	}
}
