package search

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestAChangeOfAFixedTestWaitsOnlyForOtherChanges(t *testing.T) {
	cases := []struct {
		first kmsg.Request
		holds bool
	}{
		{kmsg.NewPtrDeleteTopicsRequest(), true},
		{kmsg.NewPtrJoinGroupRequest(), false},
		{kmsg.NewPtrFetchRequest(), false},
	}
	for _, c := range cases {
		synctest.Test(t, func(t *testing.T) {
			s := newSeparation()
			s.isOn.Store(true)
			s.isAmongChanges = true
			began := time.Now()
			s.enter(c.first)
			s.enter(kmsg.NewPtrCreateTopicsRequest())()
			if held := time.Since(began); (held > 0) != c.holds {
				t.Errorf("%T holds the next change for %v", c.first, held)
			}
		})
	}
}
