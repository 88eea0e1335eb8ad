// Package meter measures a profile's node from outside, once a second. The process driver calls
// Watch. The docker driver runs Main in a container beside the node, because the node's image may
// have no program to ask, and the runner may not see the node's process. It judges nothing.
package meter

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"strconv"
	"time"

	"soak/history"
	"soak/internal/concurrent"
	"soak/internal/node/machine"
	"soak/internal/node/usage"
)

// Command is the name under which cmd/soak and cmd/broker run Main.
const Command = "meter"

// every is how often the runner records what nodes use.
const every = time.Second

// together is how long one node's measurement waits for those of the others. All begin with the
// clock's second.
const together = 20 * time.Millisecond

// walkEvery spaces the walks of the data directory, which take a system call for each file.
const walkEvery = 5

// DataVariable gives Main the data directory, as process 1 sees it.
const DataVariable = "SOAK_METER_DATA"

// Watch measures a process and its data directory, which may be "", until ctx ends or a measurement
// fails. The measurements name no node.
func Watch(ctx context.Context, pid, clientPort int, data string, take func(history.NodeMetric)) error {
	var entries, bytes int64
	var wait usage.CPUWait
	pressure, measured := machine.NodePressure(), time.Now()
	for i := 0; ; i++ {
		h, err := usage.OfMany(pid, clientPort, together)
		if err != nil {
			return err
		}
		if data != "" && i%walkEvery == 0 {
			entries, bytes = stored(data)
		}
		take(history.NodeMetric{
			Up: true, Memory: h.Memory, Threads: h.Threads, Descriptors: h.Descriptors, Files: h.Files,
			Sockets: h.Sockets, ClientSockets: h.ClientSockets, ClosedSockets: h.ClosedSockets,
			Mappings: h.Mappings, FileLimit: h.FileLimit, Stored: entries, StoredBytes: bytes,
			CPUWait: wait.Percent(pid), CPUPressure: pressure.Percent(time.Since(measured)),
		})
		measured = time.Now()
		if concurrent.Sleep(ctx, time.Until(time.Now().Truncate(every).Add(every))) != nil {
			return nil
		}
	}
}

// Args is the command line that measures process 1, whose clients connect to a port.
func Args(clientPort int) []string { return []string{Command, strconv.Itoa(clientPort)} }

// Main becomes the user of process 1, and writes its measurements as lines of JSON until stdin
// ends. It returns the exit code.
func Main(args []string, stdin io.Reader, stdout, stderr io.Writer) int {
	port, err := uint64(0), error(nil)
	if len(args) == 1 {
		port, err = strconv.ParseUint(args[0], 10, 16)
	}
	if port == 0 || err != nil {
		fmt.Fprintf(stderr, "error: meter: want one port from 1 to 65535, got %q\nhint: the docker driver starts it; it is of no use by hand\n", args)
		return 2
	}
	ctx, stop := context.WithCancel(context.Background())
	defer stop()
	go func() {
		io.Copy(io.Discard, stdin) // ends with the runner's connection
		stop()
	}()
	lines, data := json.NewEncoder(stdout), os.Getenv(DataVariable)
	if data != "" {
		data = "/proc/1/root/" + data
	}
	if err = usage.Become(1); err == nil {
		err = Watch(ctx, 1, int(port), data, func(m history.NodeMetric) {
			if lines.Encode(m) != nil {
				stop()
			}
		})
	}
	if err != nil {
		fmt.Fprintln(stderr, err)
		return 1
	}
	return 0
}
