package connect

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kversion"
)

func TestAServerWithoutProducerIDsIsNoReleaseOfKafka(t *testing.T) {
	c := &Cluster{versions: map[int32]*kversion.Versions{1: kversion.V0_10_2(), 2: kversion.V3_9_0()}}
	if other, kafka := c.Release(1), c.Release(2); other != "" || kafka != "3.9" {
		t.Errorf("%q and %q", other, kafka)
	}
}
