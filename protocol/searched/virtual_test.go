package searched

import (
	"crypto/rand"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/broker/core"
	"soak/protocol/search"
)

func embedded(t testing.TB, s Shape) *Virtual {
	t.Helper()
	v, err := Embedded(s)
	must(t, err)
	return v
}

func TestVirtualClustersKeepTheContractSideBySide(t *testing.T) {
	for _, brokers := range []int{1, 2, 3, 9} {
		t.Run(fmt.Sprint(brokers), func(t *testing.T) {
			t.Parallel()
			keepsTheContract(t, embedded(t, Shape{Brokers: brokers}))
		})
	}
}

func TestAnEmbeddedClusterHasOneToNineBrokers(t *testing.T) {
	for _, brokers := range []int{0, 10} {
		if _, err := Embedded(Shape{Brokers: brokers}); err == nil {
			t.Errorf("%d brokers were accepted", brokers)
		}
	}
}

func TestAnExactSeedRepeatsBesideAnotherCluster(t *testing.T) {
	reader := rand.Reader
	story := func(seed, beside uint64) (told string) {
		v, other := embedded(t, Shape{Brokers: 3, Seed: seed, Exact: true}), embedded(t, Shape{Brokers: 3, Seed: beside, Exact: true})
		create(t, v, "t")
		for range 4 {
			for _, c := range []*Virtual{other, v} {
				must(t, c.Stop(t.Context(), true))
				must(t, c.Start(t.Context()))
			}
			other.Sleep(t.Context(), 3*time.Second)
			m := ask[*kmsg.MetadataResponse](t, leader(t, v, "t", 0), &kmsg.MetadataRequest{Version: 12})
			told += fmt.Sprintf("%d %x\n", v.Now().UnixNano(), m.AppendTo(nil))
		}
		return told
	}
	if a, b := story(1, 5), story(1, 6); a != b || a == story(2, 5) {
		t.Errorf("the seed alone must decide, but seed 1 gave\n%s\nand\n%s", a, b)
	}
	if rand.Reader != reader {
		t.Error("crypto/rand.Reader was not given back")
	}
}

func TestANodeThatEndsByItselfHasCrashedUntilItIsRenewed(t *testing.T) {
	for want, input := range map[string]core.Input{
		"fatal: completion of disk operation": &core.DiskDone{},
		"soak/broker/core.(*Node).onPeer":     core.PeerInput{},
	} {
		v := embedded(t, Shape{Brokers: 3, UnderTest: true})
		conn := dial(t, v, 2)
		v.nodes[1].receive(arrival{input: input})
		wantError(t, conn, time.Second, search.ErrClosed)
		must(t, v.Start(t.Context()))
		if _, err := v.Dial(t.Context(), 2); !errors.Is(err, search.ErrClosed) {
			t.Errorf("dialing the crashed node gave %v", err)
		}
		if got := fmt.Sprint(v.Crashed()); !strings.HasPrefix(got, "n2 of the server under test") || !strings.Contains(got, want) {
			t.Errorf("the crash is %q, want %q in it", got, want)
		}
		must(t, v.Renew(t.Context()))
		must(t, v.Crashed())
	}
}

func BenchmarkVirtual(b *testing.B) {
	for _, brokers := range []int{1, 3} {
		run := func(name string, step func(*Virtual, search.Conn)) {
			b.Run(fmt.Sprint(name, "/", brokers), func(b *testing.B) {
				v := embedded(b, Shape{Brokers: brokers})
				for i := range 10 {
					create(b, v, fmt.Sprint("t", i))
				}
				conn := leader(b, v, "t0", 0)
				for b.Loop() {
					step(v, conn)
				}
			})
		}
		write := produce("t0", -1)
		run("produce", func(_ *Virtual, c search.Conn) { ask[*kmsg.ProduceResponse](b, c, write) })
		run("fetch", func(_ *Virtual, c search.Conn) { ask[*kmsg.FetchResponse](b, c, fetch("t0", 0, 0)) })
		run("sleep50ms", func(v *Virtual, _ search.Conn) { v.Sleep(b.Context(), 50*time.Millisecond) })
		run("renew", func(v *Virtual, _ search.Conn) { must(b, v.Renew(b.Context())) })
	}
}

func TestTestedNodesTakeSnapshotsWithinOneSequence(t *testing.T) {
	v := embedded(t, Shape{Brokers: 3, UnderTest: true})
	for i := range 8 {
		create(t, v, fmt.Sprint("t", i))
	}
	for _, n := range v.nodes {
		if has, want := len(n.fs.Peek("/data/raft", ".snap")) > 0, n.id != 3; has != want {
			t.Errorf("n%d has a snapshot: %v, want %v", n.id, has, want)
		}
	}
}
