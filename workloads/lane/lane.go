// Package lane lets a workload be written once, for real and for simulated clients. The workload is
// a list of lanes: functions of plain blocking code, which send single requests to nodes of their
// choice.
//
//	lane.Lane{Client: "asker", Run: func(c lane.Client) {
//		for !c.LoadOver() {
//			resp, err := c.Ask(node, req, time.Second)
//			c.Sleep(pause)
//		}
//	}}
//
// One lane of a workload runs at a time, until it blocks in Ask or Sleep. So lanes share state
// without locks. Package live runs them on real connections, and package stage in virtual time.
// Lanes must have no clock and no goroutine of their own.
package lane

import (
	"cmp"
	"errors"
	"hash/crc32"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/request"
	"soak/workloads/gen"
	"soak/workloads/protocol"
)

// Lane is one client. The final read waits until all have returned.
//
// A run that ends early unwinds a lane from the call in which it blocks. Its deferred functions run
// then. They may record, and must not block.
type Lane struct {
	Client string // its name in the history
	Run    func(Client)
}

// Scripted is implemented by the settings of a workload that consists of lanes. They need no method
// Actor: real runs and the simulator both run the lanes.
type Scripted interface{ Lanes(Site) []Lane }

// Site is what lanes know of their run.
type Site struct {
	Seed    uint64
	Prefix  string              // begins the names of topics
	Nodes   []int32             // the brokers, ascending
	Topics  []history.TopicInfo // the record topics
	Values  protocol.Values     // of their records
	Foreign bool                // the server is not the reference broker; it may answer with old metadata
	Real    bool                // the run is no simulation
}

// Rand returns a stream of numbers that depends only on the seed and on the name.
func (s Site) Rand(name string) *gen.Rand {
	return gen.NewRand(gen.NewRand(s.Seed).Uint64() ^ uint64(crc32.ChecksumIEEE([]byte(name))))
}

// Replicas is the replication factor of topics that lanes create. On another server it is that of
// the widest record topic, as the server may offer no more.
func (s Site) Replicas() int16 {
	const usual = 3
	widest := 0
	for _, t := range s.Topics {
		widest = max(widest, cmp.Or(len(t.ReplicasOf(0)), usual))
	}
	if !s.Foreign || widest == 0 {
		widest = usual
	}
	return int16(min(usual, widest, len(s.Nodes)))
}

// Stretch lengthens a time that suits the reference broker. Other servers take longer for each
// topic, and forward topic operations one by one: those that were given up still block the rest.
func (s Site) Stretch(d time.Duration) time.Duration {
	if s.Foreign {
		return 3 * d
	}
	return d
}

// WarmUp is how long lanes leave the controller alone. A cold JVM has enough to do with the topics
// and coordinators of the other workloads.
func (s Site) WarmUp() time.Duration {
	if s.Foreign {
		return 10 * time.Second
	}
	return 0
}

// Client is what a lane can do.
type Client interface {
	// Ask sends a request once, and waits so long for its answer. The client may choose an older
	// version than the request's.
	Ask(node int32, req kmsg.Request, wait time.Duration) (kmsg.Response, error)
	Sleep(time.Duration)
	// Now is the clock of Operation.Invoke and Operation.Complete.
	Now() int64
	// LoadOver is true once the cluster has recovered from the last fault.
	LoadOver() bool
	// AwaitLastWrite blocks until the load is over and the run's producers have finished. The final
	// read of all replicas comes after the lane has returned.
	AwaitLastWrite()
	// Record adds a completed operation to the history, and gives it an id if it has none.
	Record(*history.Operation)
	// Note adds to the run's notes what the workload had to work around.
	Note(format string, args ...any)
	// LeaveOut reports a part that is not tested, as workload.Env.LeaveOut does.
	LeaveOut(part, format string, args ...any)
}

// NotSent is an error of Ask after which the request surely has no effect.
type NotSent struct{ error }

// Unsent marks an error as NotSent.
func Unsent(err error) error { return NotSent{err} }

// Lost is the outcome of a request for which Ask gave an error.
func Lost(err error) history.Outcome {
	if _, unsent := errors.AsType[NotSent](err); unsent {
		return history.Failed
	}
	return history.Unknown
}

// Begin makes an operation that begins now. Its outcome is unknown until the caller sets it.
func Begin(c Client, client string, node int32) *history.Operation {
	return &history.Operation{Client: client, Node: node, Invoke: c.Now(), Outcome: history.Unknown, Error: "the run ended first"}
}

// End records an operation that is over now. Deferred, it also records one whose lane is unwound.
func End(c Client, op *history.Operation) {
	op.Complete = c.Now()
	c.Record(op)
}

// Around draws a time between half and one and a half of d, so that lanes do not keep in step.
func Around(r *gen.Rand, d time.Duration) time.Duration {
	return d/2 + d*time.Duration(r.Intn(1000))/1000
}

// Rest sleeps for d, or until the load is over. It reports whether the load goes on.
func Rest(c Client, d time.Duration) bool {
	const look = 250 * time.Millisecond
	for ; d > 0 && !c.LoadOver(); d -= look {
		c.Sleep(min(d, look))
	}
	return !c.LoadOver()
}

// Describe asks a node about topics. It returns those that the node knows, with their partitions.
func Describe(c Client, node int32, wait time.Duration, names ...string) (known []kmsg.MetadataResponseTopic) {
	req := request.Metadata(names...)
	if len(names) == 0 {
		req = request.MetadataOfAll()
	}
	req.Version = 12
	resp, err := c.Ask(node, req, wait)
	if err != nil {
		return nil
	}
	for _, t := range resp.(*kmsg.MetadataResponse).Topics {
		if t.Topic != nil && len(t.Partitions) > 0 {
			known = append(known, t)
		}
	}
	return known
}
