package servers

import (
	"bytes"
	"slices"
	"time"

	"soak/history"
)

// limitErrors are how the C library, Go and Java say that the machine refused a resource. Some
// lack their first letter, as its case differs. The first match counts. A heap that is full is not
// among them: its size is the server's own choice.
var limitErrors = []struct {
	text  []byte
	limit history.Limit
}{
	{[]byte("oo many open files in system"), history.LimitSystemFiles},
	{[]byte("oo many open files"), history.LimitFiles},
	{[]byte("o file descriptors available"), history.LimitFiles},
	{[]byte("o space left on device"), history.LimitDisk},
	{[]byte("isk quota exceeded"), history.LimitDisk},
	{[]byte(": Map failed"), history.LimitMappings},
	{[]byte("Native memory allocation (mmap) failed"), history.LimitMappings},
	{[]byte("unable to create native thread"), history.LimitThreads},
	{[]byte("failed to create new OS thread"), history.LimitThreads},
}

// limitEvery spaces the reports of one limit: a node that cannot accept logs that in a loop.
const limitEvery = 10 * time.Second

// findLimit reports a line that names a limit of the machine, unless a fault injected its error.
func (c *Collector) findLimit(line []byte) {
	if c.limits == nil {
		return
	}
	for _, e := range limitErrors {
		at := bytes.Index(line, e.text)
		if at < 0 {
			continue
		}
		madeUp := injected.Match(line) || e.limit == history.LimitDisk && c.watched && c.mayRefuse.Load()
		if now := time.Now(); now.Sub(c.limits[e.limit]) >= limitEvery && !madeUp {
			c.limits[e.limit] = now
			before := c.hidden(line[:at]) // the cut may go through a secret
			c.tell(string(e.limit), slices.Concat(before[max(0, len(before)+len(e.text)-maxQuote):], line[at:]))
		}
		return
	}
}
