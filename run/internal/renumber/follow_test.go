package renumber

import (
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/request"
)

func TestANodeKeepsItsNumberWhenItTakesANewID(t *testing.T) {
	table := Following([]int32{0, 1}, func(addr string) (int32, bool) {
		node := map[string]int32{"h:1": 1, "h:2": 2}[addr]
		return node, node > 0
	})
	resp := &kmsg.MetadataResponse{ControllerID: 132, Brokers: []kmsg.MetadataResponseBroker{
		{NodeID: 0, Host: "h", Port: 1}, {NodeID: 1, Host: "h", Port: 2}, {NodeID: 132, Host: "h", Port: 1}, {NodeID: 77, Host: "h", Port: 9},
	}}
	table.follow(resp)
	(&translation{to: table.current().toNode}).response(resp)
	listed := slices.Sorted(slices.Values(request.BrokerIDs(resp)))
	if !slices.Equal(listed, []int32{1, 2, 77}) || resp.ControllerID != 1 || table.current().toBroker[1] != 132 {
		t.Errorf("the brokers are %v, and the controller is %d", listed, resp.ControllerID)
	}
}
