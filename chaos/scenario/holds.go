package scenario

import (
	"fmt"
	"strconv"
	"strings"

	"soak/chaos"
	"soak/history"
	"soak/internal/input/yamlfile"
	"soak/internal/text/nearest"
)

// This file has the fields of the faults that hold messages between nodes. A fault of requests with
// the field "from" is a chaos.MessageDelay whose fate is given.

func holds(kind string) bool { return chaos.Does(kind, chaos.Holding) }

func (f Fault) holds() bool { return holds(f.Kind) }

// fromNodes is the value of "from" that means any node.
const fromNodes = "nodes"

// holdingKinds are the kinds of fault of requests that can hit nodes too.
var holdingKinds = []string{chaos.RequestDelay, chaos.AnswerDelay, chaos.RequestLate}

// kindField names the field "kind".
func (f *Fault) kindField(o *yamlfile.Object) {
	written := f.writtenKind()
	o.Word("kind", &written, chaos.KindNames()...)
	if !o.Reading() {
		return
	}
	f.Kind = written
	if !o.Has("from") || !f.OfRequests() {
		return
	}
	f.Kind, f.Fate = chaos.MessageDelay, chaos.KindOf(written).Fate
	if f.writtenKind() != written {
		o.Fail("from", "kinds: "+strings.Join(holdingKinds, ", "), "%s hits only clients", written)
	}
}

func (f Fault) writtenKind() string {
	for _, kind := range holdingKinds {
		if f.Fate == chaos.KindOf(kind).Fate {
			return kind
		}
	}
	return f.Kind
}

func (s *Scenario) holdFields(o *yamlfile.Object, f *Fault) {
	from := ""
	if f.From != 0 {
		from = NodesTarget([]int32{f.From})
	} else if f.Fate != "" {
		from = fromNodes
	}
	o.Word("from", &from)
	yamlfile.Number(o, "count", &f.Count, 0, 1, 1_000_000_000)
	if !o.Has("from") || from == fromNodes {
		return
	}
	digits, named := strings.CutPrefix(from, "n")
	id, err := strconv.ParseUint(digits, 10, 8)
	if !named || err != nil || id < 1 || int(id) > s.Nodes+s.Controllers {
		o.Fail("from", "from: nodes, or from: n2", "from: %q is no node of this cluster", from)
	}
	f.From = int32(id)
}

func parseMessage(text string) (string, error) {
	name, known := chaos.ParseMessageName(text)
	if known {
		return name, nil
	}
	hint := "as in AlterPartition, Fetch, WriteTxnMarkers or BrokerHeartbeat; without request, Soak draws one"
	if near := nearest.Word(text, chaos.MessageNames()); near != "" {
		hint = fmt.Sprintf("did you mean %q?", near)
	}
	return "", &Error{Msg: fmt.Sprintf("unknown request %q", text), Hint: hint}
}

// parsePair reads a history.LatePair. Its text must be safe in a list without quotes.
func parsePair(text string) (string, error) {
	message, name, _ := strings.Cut(text, "/")
	_, known := chaos.ParseMessageName(strings.TrimSuffix(message, " response"))
	if !known && message != new(history.LateMessage).Name() {
		return "", &Error{Msg: fmt.Sprintf("%q names no message", text), Hint: "tried_pairs: [AlterPartition/started, Fetch response/isr_shrunk]"}
	}
	if name == "" {
		return text, nil
	}
	_, err := parseTransition(name)
	return text, err
}
