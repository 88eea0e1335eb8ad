package history

import (
	"cmp"
	"fmt"
	"strings"
)

// KindAdmin is the kind of operation of the workload admin.
const KindAdmin PayloadKind = "admin"

// AdminObject is a sort of thing that administrators change and describe.
type AdminObject string

// The sorts.
const (
	AdminCluster     AdminObject = "cluster" // its properties never change
	AdminTopic       AdminObject = "topic"
	AdminGroup       AdminObject = "group"
	AdminTransaction AdminObject = "transactional id"
)

// AdminOp is what one request does to one object, and what its response shows of it. Each property
// of an object is a register that begins empty. One client changes it, one request at a time.
type AdminOp struct {
	Request string      `json:"request"` // as Kafka names it: "DescribeGroups"
	Version int16       `json:"version"`
	Object  AdminObject `json:"object"`
	Name    string      `json:"name,omitempty"`
	Saw     []AdminFact `json:"saw,omitempty"`  // by a success. It held before the request's own change
	Sets    []AdminFact `json:"sets,omitempty"` // with an unknown outcome: it may, now or later
	// Final: the cluster has recovered, and the node has had time to learn of the last change.
	Final bool `json:"final,omitempty"`
}

// AdminFact is the value of a property. "" is that of what does not exist, or is not set.
type AdminFact struct {
	Property string `json:"property"`
	Value    string `json:"value,omitempty"`
	Not      bool   `json:"not,omitempty"` // in Saw: any value but this one
}

// AdminAny is the value that a request sets if the client cannot know which.
const AdminAny = "*"

// Properties with a rule of their own.
const (
	AdminProducer = "producer"            // of a transactional id: no value comes twice
	AdminLeader   = "leader of partition" // followed by its number: the cluster changes it too
)

// String is `members = m1`.
func (f AdminFact) String() string {
	is := " = "
	if f.Not {
		is = " ≠ "
	}
	return f.Property + is + cmp.Or(f.Value, "none")
}

// PayloadKind implements Payload.
func (*AdminOp) PayloadKind() PayloadKind { return KindAdmin }

// Validate implements Payload.
func (*AdminOp) Validate() error { return nil }

// Describe implements Payload.
func (p *AdminOp) Describe(*Operation) (asked, answered string) {
	list := func(facts []AdminFact) string {
		words := make([]string, len(facts))
		for i, f := range facts {
			words[i] = f.String()
		}
		return strings.Join(words, ", ")
	}
	asked = strings.TrimSpace(fmt.Sprintf("sends %s v%d about the %s %s", p.Request, p.Version, p.Object, p.Name))
	if len(p.Sets) > 0 {
		asked += ": " + list(p.Sets)
	}
	return asked, cmp.Or(list(p.Saw), "done")
}

// Class implements Payload. Some requests are meant to be refused.
func (*AdminOp) Class(*Operation) string { return "" }
