package roster

import (
	"encoding/binary"
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"soak/internal/testkit/longtest"
)

// lister is a broker that answers each request with the brokers that it knows: it is asked for
// nothing else.
func lister(t *testing.T, id int32, knows ...int32) Node {
	t.Helper()
	l, err := net.Listen("tcp4", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	resp := kmsg.NewPtrMetadataResponse()
	for _, id := range knows {
		b := kmsg.NewMetadataResponseBroker()
		b.NodeID, b.Host, b.Port = id, "127.0.0.1", 1
		resp.Brokers = append(resp.Brokers, b)
	}
	go func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			go func() {
				defer c.Close()
				for {
					var size [4]byte
					if _, err := io.ReadFull(c, size[:]); err != nil {
						return
					}
					request := make([]byte, binary.BigEndian.Uint32(size[:]))
					if _, err := io.ReadFull(c, request); err != nil {
						return
					}
					answer := resp.AppendTo(append([]byte(nil), request[4:8]...)) // after its correlation id
					c.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(answer))), answer...))
				}
			}()
		}
	}()
	return Node{Number: id, Addrs: []string{l.Addr().String()}}
}

// Three nodes with wrong peers are three clusters, and each serves clients.
func TestNodesThatNeverMet(t *testing.T) {
	longtest.Medium(t)
	open := func(more ...kgo.Opt) (*kgo.Client, error) {
		return kgo.NewClient(append(more, kgo.MaxVersions(kversion.V0_9_0()))...) // whose clients do not ask for versions
	}
	for name, c := range map[string]struct {
		knows [3][]int32
		want  string
	}{
		"one cluster":           {knows: [3][]int32{{1, 2, 3}, {1, 2, 3}, {3, 2, 1}}},
		"three clusters":        {[3][]int32{{1}, {2}, {3}}, "n1 does not know n2 and n3, n2 does not know n1 and n3, n3 does not know n1 and n2; the likely cause is how the profile"},
		"one stays unavailable": {[3][]int32{{1, 2}, {1, 2}, {1, 2, 3}}, "after 2s: n1 does not know n3, n2 does not know n3; "},
	} {
		t.Run(name, func(t *testing.T) {
			var brokers []Node
			for i, knows := range c.knows {
				brokers = append(brokers, lister(t, int32(i+1), knows...))
			}
			_, err := Meet(t.Context(), Asking(open), brokers, 2*time.Second)
			if c.want == "" && err != nil || c.want != "" && (err == nil || !strings.Contains(err.Error(), c.want)) {
				t.Errorf("got %v, want %q", err, c.want)
			}
		})
	}
}
