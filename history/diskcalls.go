package history

import "fmt"

// DiskStep is how far a fault of a profile's disk has come on one node.
type DiskStep string

// The steps, in their order. A fault that no call meets has no DiskHit.
const (
	DiskArmed  DiskStep = "armed"  // from now on a call may meet it
	DiskHit    DiskStep = "hit"    // the first call has; it is told before the server can learn of that
	DiskHealed DiskStep = "healed" // no call meets it any more; the node may still be down
)

// DiskFaultSeen is a step of a fault that Soak brings about by watching a server's calls on its
// files. A refused sync takes no data away.
type DiskFaultSeen struct {
	Of    int32    `json:"of"`
	Fault int      `json:"fault"` // its id
	What  string   `json:"what"`  // its kind
	Step  DiskStep `json:"step"`

	Call  string `json:"call,omitempty"`  // of a hit: "rename"
	File  string `json:"file,omitempty"`  // of a hit: its path in the data folder
	Calls int64  `json:"calls,omitempty"` // when healed: how many were refused, delayed or held
}

// Kind implements Body.
func (*DiskFaultSeen) Kind() string { return "disk_fault_seen" }

// Words implements Detail.
func (d *DiskFaultSeen) Words() string {
	if d.Step == DiskHit {
		return fmt.Sprintf("%s hit n%d's %s of %s", d.What, d.Of, d.Call, d.File)
	}
	return fmt.Sprintf("%s of n%d is %s", d.What, d.Of, d.Step)
}

// DiskCallSeen is the first call of its sort that a watched node has made in one part of its life.
type DiskCallSeen struct {
	Of     int32  `json:"of"`
	Call   string `json:"call"`
	File   string `json:"file"`             // its class: "log/<topic>-<n>/<n>.log"
	During string `json:"during,omitempty"` // "start", "recovery" or "shutdown"; "": while it serves
}

// Kind implements Body.
func (*DiskCallSeen) Kind() string { return "disk_call_seen" }

// Words implements Detail.
func (d *DiskCallSeen) Words() string {
	words := fmt.Sprintf("n%d's first %s of %s", d.Of, d.Call, d.File)
	if d.During != "" {
		words += " during " + d.During
	}
	return words
}
