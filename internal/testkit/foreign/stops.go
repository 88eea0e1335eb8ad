package foreign

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// stopping are the requests that hang for ever in each stand-in that stops serving. nil stands for
// all but ApiVersions.
var stopping = map[string][]kmsg.Key{
	"stops":                nil,
	"stops-writes":         {kmsg.Produce},
	"stops-reads":          {kmsg.Fetch},
	"stops-groups":         {kmsg.JoinGroup, kmsg.SyncGroup, kmsg.Heartbeat, kmsg.OffsetCommit, kmsg.OffsetFetch, kmsg.LeaveGroup},
	"stops-transactions":   {kmsg.AddPartitionsToTxn, kmsg.AddOffsetsToTxn, kmsg.TxnOffsetCommit, kmsg.EndTxn},
	"stops-administration": {kmsg.CreateTopics, kmsg.DeleteTopics, kmsg.CreatePartitions, kmsg.AlterConfigs, kmsg.IncrementalAlterConfigs},
}

const (
	// stopsUntilRestart hangs at a write, as "stops" does, and forgets that in a restart.
	stopsUntilRestart = "stops-until-restart"
	// soundFor is how long after its start a node of these stand-ins cannot stop.
	soundFor = 20 * time.Second
)

// nodeInPath is the part by which the nodes' data folders differ.
var nodeInPath = regexp.MustCompile(`\bn\d+\b`)

// stopQuirk returns nil for a name that is no such stand-in. The first DeleteTopics stops all nodes
// for good: it leaves a file in the data folder, for which the others look.
func stopQuirk(name, data string) Quirk {
	hanging, known := stopping[name]
	if !known && name != stopsUntilRestart {
		return nil
	}
	mark := filepath.Join(data, "stopped")
	var stopped atomic.Bool
	look := func() {
		marks, _ := filepath.Glob(nodeInPath.ReplaceAllString(mark, "n*")) // the pattern is valid
		stopped.CompareAndSwap(false, len(marks) > 0)
	}
	look()
	go func() {
		for range time.Tick(100 * time.Millisecond) {
			look()
		}
	}()
	began := time.Now()
	var deadlock sync.Mutex
	deadlock.Lock()
	return func(req kmsg.Request, next Handler) (kmsg.Response, error) {
		key := kmsg.Key(req.Key())
		switch {
		case time.Since(began) < soundFor || stopped.Load():
		case name == stopsUntilRestart && key == kmsg.Produce:
			stopped.Store(true)
		case known && key == kmsg.DeleteTopics:
			stopped.Store(os.WriteFile(mark, nil, 0o600) == nil)
		}
		if stopped.Load() && key != kmsg.ApiVersions && (hanging == nil || slices.Contains(hanging, key)) {
			deadlock.Lock()
		}
		return next(req)
	}
}
