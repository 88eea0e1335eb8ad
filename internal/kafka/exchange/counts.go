package exchange

import (
	"slices"
	"time"

	"soak/history/traffic"
)

// countEvery is rare beside tallyEvery, because each type and version takes a record.
const countEvery = int64(10 * time.Second)

// counts has the requests without an Exchange, by type and then by version.
type counts struct {
	byRequest [][]count
	flushed   int64
}

type count struct {
	traffic.Count
	worked bool // some request of this version has succeeded
}

// of returns a pointer that is valid until the next call.
func (c *counts) of(x *traffic.Exchange) *count {
	if x.Request < 0 {
		return new(count)
	}
	for len(c.byRequest) <= int(x.Request) {
		c.byRequest = append(c.byRequest, nil)
	}
	versions := &c.byRequest[x.Request]
	i, found := slices.BinarySearchFunc(*versions, x.Version, func(n count, v int16) int { return int(n.Version) - int(v) })
	if !found {
		*versions = slices.Insert(*versions, i, count{Count: traffic.Count{Request: x.Request, Version: x.Version}})
	}
	return &(*versions)[i]
}

// countRepeat counts a response that has nothing but the errors or mismatches of one before it.
func (n *count) countRepeat(k *call) {
	served := func(p part) bool { return p.Code == 0 }
	switch {
	case k.Ending != "":
		n.Unanswered++
	case k.Code == 0 && (len(k.parts) == 0 || slices.ContainsFunc(k.parts, served)):
		n.Succeeded++
	default:
		n.Refused++
	}
}

func (c *counts) flush(now int64, record func(*traffic.Record)) {
	for _, versions := range c.byRequest {
		for i := range versions {
			n := &versions[i]
			if n.Sent = n.Succeeded + n.Refused + n.Unanswered; n.Sent > 0 {
				record(&traffic.Record{Count: new(n.Count)})
				n.Count = traffic.Count{Request: n.Request, Version: n.Version}
			}
		}
	}
	c.flushed = now
}
