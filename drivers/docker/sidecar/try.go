package sidecar

import (
	"encoding/json"
	"fmt"
	"io"
	"net/netip"
	"time"

	"soak/internal/node/nodedisk"
)

// TryCommand is the command line of a sidecar that sets each kind of rules once, takes them away, says what came of it, and ends. It is to run in a
// network namespace that nobody else uses.
func TryCommand() []string { return []string{"sidecar", tryWord} }

const tryWord = "try"

// Tried is what it says of each kind of rules: "" if they work, or what the kernel has against them.
type Tried struct {
	Drop  string `json:"drop"`  // packets are dropped
	Reset string `json:"reset"` // connections are reset
	Loss  string `json:"loss"`  // a share of the packets is dropped
	Shape string `json:"shape"` // packets are kept for a while
	Watch string `json:"watch"` // no rules: a server's calls on its files are seen
}

func try(stdout, stderr io.Writer) int {
	cut := Cut{Table: "soak-try", Others: true, Peers: map[string]netip.Addr{"n1": netip.AddrFrom4([4]byte{127, 0, 0, 2})}}
	reset, loss, shape := cut, cut, cut
	reset.Reset = true
	loss.PPM = 1000
	shape.Shape.Delay = time.Millisecond
	said := Tried{Drop: tryOne(cut), Reset: tryOne(reset), Loss: tryOne(loss), Shape: tryOne(shape)}
	if err := nodedisk.CanListen(); err != nil {
		said.Watch = err.Error()
	}
	if err := json.NewEncoder(stdout).Encode(said); err != nil {
		fmt.Fprintf(stderr, "error: sidecar: %v\n", err)
		return 1
	}
	return 0
}

func tryOne(c Cut) string {
	r := newRules()
	if c.shapes() {
		r = newShaped(c, r, openQueue)
	}
	err := r.set(c, true)
	if err == nil {
		_, err = r.packets()
	}
	if gone := r.remove(); err == nil {
		err = gone
	}
	if err != nil {
		return err.Error()
	}
	return ""
}
