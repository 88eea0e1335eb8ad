package search

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestOnlyAChangeThatMustGetAResponseHoldsOthersForLong(t *testing.T) {
	cases := []struct {
		name      string
		first     kmsg.Request
		holdsLong bool
	}{
		{"a commit", kmsg.NewPtrOffsetCommitRequest(), true},
		{"a write", &kmsg.ProduceRequest{Acks: -1}, true},
		{"a write without a response", &kmsg.ProduceRequest{Acks: 0}, false},
		{"a member that waits for others", kmsg.NewPtrJoinGroupRequest(), false},
		{"a fetch that waits for records", &kmsg.FetchRequest{MaxWaitMillis: int32(longWait)}, false},
	}
	for _, c := range cases {
		synctest.Test(t, func(t *testing.T) {
			s := newSeparation()
			s.isOn.Store(true)
			s.isStrict.Store(true)
			began := time.Now()
			s.enter(c.first)
			s.enter(kmsg.NewPtrCreateTopicsRequest())()
			if held := time.Since(began); (held >= time.Second) != c.holdsLong {
				t.Errorf("%s holds the next change for %v", c.name, held)
			}
		})
	}
}
