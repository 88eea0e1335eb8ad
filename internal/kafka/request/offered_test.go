package request

import (
	"maps"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestOfferedLeavesOutEmptyRangesAndDeniedFeatures(t *testing.T) {
	resp := kmsg.NewPtrApiVersionsResponse()
	for key, versions := range map[kmsg.Key][2]int16{
		kmsg.Produce: {-1, 9}, kmsg.Fetch: {5, 4}, kmsg.InitProducerID: {-1, -1}, kmsg.EndTxn: {0, 3}, kmsg.JoinGroup: {0, 0},
	} {
		resp.ApiKeys = append(resp.ApiKeys, kmsg.ApiVersionsResponseApiKey{ApiKey: key.Int16(), MinVersion: versions[0], MaxVersion: versions[1]})
	}
	for without, want := range map[string]map[kmsg.Key][2]int16{
		"":            {kmsg.Produce: {0, 9}, kmsg.EndTxn: {0, 3}, kmsg.JoinGroup: {0, 0}},
		"idempotence": {kmsg.Produce: {0, 9}, kmsg.JoinGroup: {0, 0}},
		"groups":      {kmsg.Produce: {0, 9}, kmsg.EndTxn: {0, 3}},
	} {
		if got := Offered(resp, without); !maps.Equal(got, want) {
			t.Errorf("without %q: got %v, want %v", without, got, want)
		}
	}
}
