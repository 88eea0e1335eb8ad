package connect

import (
	"net"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/testkit/foreign"
	"soak/internal/text/hinted"
)

// Such a broker was once taken for one that wants TLS.
func TestABrokerThatFailsAtNewVersionsIsNamed(t *testing.T) {
	for name, c := range map[string]struct {
		quirk   foreign.Quirk
		release string
	}{
		"any ApiVersions 5":          {foreign.ClosesFrom(kmsg.ApiVersions, 5), "4.3"},
		"ApiVersions 5 with a name":  {foreign.ClosesWhenNamed, "4.3"},
		"ApiVersions 4":              {foreign.ClosesFrom(kmsg.ApiVersions, 4), "3.5"},
		"a Metadata that is garbled": {foreign.LayoutOf(kmsg.Metadata, 12, 0), "2.7"},
	} {
		t.Run(name, func(t *testing.T) {
			front, err := net.Listen("tcp", "127.0.0.1:0")
			if err != nil {
				t.Fatal(err)
			}
			defer front.Close()
			behind := newFakeCluster(t).add(1)
			behind.set(func(b *fakeBroker) { b.advertised = front.Addr().String() })
			go foreign.Serve(front, behind.addr(), c.quirk)
			o := Options{Bootstrap: []string{front.Addr().String()}, Partial: true}

			_, err = Open(t.Context(), o)
			if hint := hinted.Hint(err); !strings.HasPrefix(hint, "add --client-protocol "+c.release) || strings.Contains(err.Error(), "TLS") {
				t.Fatalf("the error is %v, with the hint %q", err, hint)
			}
			limited, lenient := o, o
			limited.ClientProtocol, lenient.Fallback = c.release, olderReleases
			for _, o := range []Options{limited, lenient} {
				cluster, err := Open(t.Context(), o)
				if err != nil {
					t.Fatalf("with %+v: %v", o, err)
				}
				client, err := cluster.Client()
				if err != nil {
					t.Fatal(err)
				}
				defer client.Close()
				if _, err := client.Broker(1).Request(t.Context(), kmsg.NewPtrMetadataRequest()); err != nil {
					t.Errorf("a client of %+v: %v", o, err)
				}
			}
		})
	}
}
