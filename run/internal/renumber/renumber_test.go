package renumber

import (
	"bytes"
	"encoding/binary"
	"io"
	"net"
	"slices"
	"testing"
	"testing/iotest"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// wire is a server that has its responses ready, and gives them byte by byte.
type wire struct {
	net.Conn
	sent      bytes.Buffer
	responses io.Reader
}

func (w *wire) Write(p []byte) (int, error) { return w.sent.Write(p) }
func (w *wire) Read(p []byte) (int, error)  { return iotest.OneByteReader(w.responses).Read(p) }

func framed(req kmsg.Request) []byte { return kmsg.NewRequestFormatter().AppendRequest(nil, req, 0) }

func exchange(req kmsg.Request, response []byte) (sent, got []byte) {
	w := &wire{responses: bytes.NewReader(response)}
	c := &conn{Conn: w, table: Of([]int32{0, 1, 7001})}
	for part := range slices.Chunk(framed(req), 3) {
		_, _ = c.Write(part) // the caller checks what was sent
	}
	got, _ = io.ReadAll(c)
	return w.sent.Bytes(), got
}

func metadata(version int16, leader int32, replicas ...int32) []byte {
	resp := kmsg.MetadataResponse{Version: version, ControllerID: leader, Brokers: []kmsg.MetadataResponseBroker{{NodeID: leader}}}
	resp.Topics = []kmsg.MetadataResponseTopic{{Partitions: []kmsg.MetadataResponseTopicPartition{{Leader: leader, Replicas: replicas}}}}
	frame := make([]byte, 8)
	if resp.IsFlexible() {
		frame = append(frame, 0)
	}
	frame = resp.AppendTo(frame)
	binary.BigEndian.PutUint32(frame, uint32(len(frame)-sizeBytes))
	return frame
}

// The server has no brokers 2, 3 and 9, so these must not become nodes.
func TestClientsSeeTheNumbersOfNodes(t *testing.T) {
	for _, version := range []int16{1, 12} {
		_, got := exchange(&kmsg.MetadataRequest{Version: version}, metadata(version, 7001, 0, 1, -1, 2, 3, 9))
		if want := metadata(version, 3, 1, 2, -1, 0, 7001, 9); !bytes.Equal(got, want) {
			t.Errorf("v%d: got %x, want %x", version, got, want)
		}
	}
}

func TestServersSeeTheirOwnIDs(t *testing.T) {
	describe := func(broker string) kmsg.Request {
		return &kmsg.DescribeConfigsRequest{Version: 4, Resources: []kmsg.DescribeConfigsRequestResource{
			{ResourceType: kmsg.ConfigResourceTypeBroker, ResourceName: broker}, {ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: "3"},
		}}
	}
	if sent, _ := exchange(describe("3"), nil); !bytes.Equal(sent, framed(describe("7001"))) {
		t.Errorf("sent %q", sent)
	}
}

func TestWhatCannotBeReadPassesUnchanged(t *testing.T) {
	for _, response := range []string{"\x00\x00\x00\x05\x00\x00\x00\x00\xff", "\x00\x00\x00\x00", "HTTP/1.1 400"} {
		if _, got := exchange(&kmsg.MetadataRequest{Version: 1}, []byte(response)); string(got) != response {
			t.Errorf("got %q for %q", got, response)
		}
	}
}

func FuzzResponses(f *testing.F) {
	f.Add(metadata(8, 7001, 0))
	f.Fuzz(func(_ *testing.T, response []byte) { exchange(&kmsg.MetadataRequest{Version: 8}, response) })
}
