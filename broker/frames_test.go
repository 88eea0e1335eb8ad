package broker

import (
	"bytes"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/broker/core"
	"soak/broker/wire"
)

func TestAFrameThatIsUsedAgainFitsAndShowsNothingOld(t *testing.T) {
	for _, size := range []int{4 * largeFrame, largeFrame, 10, 8 * largeFrame, largeFrame + 1} {
		part := kmsg.NewFetchResponseTopicPartition()
		part.RecordBatches = bytes.Repeat([]byte{7}, size)
		resp := kmsg.NewPtrFetchResponse()
		resp.Topics = []kmsg.FetchResponseTopic{{Partitions: []kmsg.FetchResponseTopicPartition{part}}}
		m := &core.PeerMessage{From: 1, To: 2, FetchResp: &core.PeerFetchResp{Resp: resp}}

		want, _ := wire.AppendPeer(nil, m)
		room := frameFor(m)
		got, err := wire.AppendPeer(room, m)
		if err != nil || !bytes.Equal(got, want) || cap(got) != cap(room) {
			t.Errorf("%d bytes of records: %d bytes in room for %d, want %d equal ones; error: %v", size, len(got), cap(room), len(want), err)
		}
		for i := range got {
			got[i] = 0xff
		}
		recycle(got)
	}
}
