package servers

import "bytes"

// MayRefuse says whether a fault has damaged the node's data. Meanwhile a fatal error is no crash:
// a server does well to stop when it cannot trust its disk.
func (c *Collector) MayRefuse(may bool) { c.mayRefuse.Store(may) }

// Refused reports whether a node that has ended with this exit code and log has refused its damaged
// data. A panic is still a crash, and so is an end by a signal, whose code is negative.
func (c *Collector) Refused(code int, log []byte) bool {
	return c.mayRefuse.Load() && code > 0 && !bytes.Contains(log, []byte("\ngoroutine "))
}

// Refusing reports whether the node's present process has logged that it stops because of a fault.
// On a busy machine its end may come much later.
func (c *Collector) Refusing() bool { return c.refusing.Load() }
