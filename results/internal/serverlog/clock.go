package serverlog

import (
	"regexp"
	"time"
)

// Clock reads the times at the beginning of one log's lines, as in
//
//	[2026-03-14 15:09:26,057] INFO [Broker id=1] Leader orders-0 starts at leader epoch 2
type Clock struct {
	Began int64 // the run, in Unix ns

	zone  int64 // what the log's clock is ahead of UTC
	zoned bool
}

var (
	stamp  = regexp.MustCompile(`^(?:time=|ts=)?["\[]?(\d{4}-\d\d-\d\d)[ T](\d\d:\d\d:\d\d(?:[.,]\d+)?)\S*\s*`)
	colour = regexp.MustCompile(`\x1b\[[0-9;]*m`)
	// noise is a colour, or the name of a Java logger at the end.
	noise = regexp.MustCompile(colour.String() + `| \([\w$]+(\.[\w$]+)+\)\s*$`)
)

// Plain is a line without colours and without the name of its logger.
func Plain(line []byte) []byte { return noise.ReplaceAll(line, nil) }

// Read splits a line into its time and its text. Such lines may name no time zone. But zones are
// multiples of 15 minutes, and a node writes its first line soon after the run began.
func (c *Clock) Read(line []byte) (at int64, text []byte, ok bool) {
	if len(line) > 0 && line[0] == '\x1b' {
		line = Plain(line)
	}
	m := stamp.FindSubmatch(line)
	if m == nil {
		return 0, nil, false
	}
	t, err := time.Parse(time.DateTime, string(m[1])+" "+string(m[2]))
	if err != nil {
		return 0, nil, false
	}
	if !c.zoned && c.Began != 0 {
		c.zone = int64(time.Duration(t.UnixNano() - c.Began).Round(15 * time.Minute))
	}
	c.zoned = true
	return t.UnixNano() - c.zone, line[len(m[0]):], true
}
