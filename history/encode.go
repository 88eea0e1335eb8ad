package history

import (
	"fmt"
	"reflect"
	"strconv"
	"time"

	"github.com/goccy/go-json"
)

// AppendEvent appends e to buf as one flat JSON object, without a newline. ParseEvent reads it.
//
// An event without a body, or with a body type of another package, is a broken invariant and panics.
func AppendEvent(buf []byte, e *Event) []byte {
	buf = append(buf, '{')
	buf = appendHead(buf, e)
	buf = append(buf, `,"time":`...)
	buf = strconv.AppendInt(buf, e.Time, 10)
	return appendBody(buf, e.Body)
}

// AppendLogLine appends e as the broker's one-line log: the fields of log/slog (time, level, msg) first, for people and
// log tools, then the event's own, with its time in nanoseconds as "t". No newline. ParseEvent reads it back.
func AppendLogLine(buf []byte, e *Event) []byte {
	buf = append(buf, `{"time":"`...)
	buf = time.Unix(0, e.Time).UTC().AppendFormat(buf, time.RFC3339Nano)
	level, msg := Message(e.Body)
	buf = append(buf, `","level":"`...)
	buf = append(buf, level...)
	buf = append(buf, `","msg":`...)
	buf = append(buf, readableJSON(msg)...)
	buf = append(buf, ',')
	buf = appendHead(buf, e)
	buf = append(buf, `,"t":`...)
	buf = strconv.AppendInt(buf, e.Time, 10)
	return appendBody(buf, e.Body)
}

// Message is an event in words, with the level of its log line: "INFO" or "WARN". The texts of a leader check
// and of a refused proposal are the ones that people search their logs for (docs/architecture.md);
// they must not change.
func Message(b Body) (level, msg string) {
	level = "INFO"
	switch b := b.(type) {
	case *Started:
		msg = "started version " + b.Version
	case *RoleChange:
		msg = fmt.Sprintf("raft role is %s in term %d, leader %s", b.Role, b.Term, nodeName(b.Leader))
	case *LeaderCheck:
		msg = "partition leader check"
	case *Propose:
		return proposeMessage(b)
	case *Apply:
		msg = b.Outcome + " " + b.Command + " " + b.Key + " at index " + strconv.FormatUint(b.Index, 10)
		if b.Repeats > 0 {
			msg += fmt.Sprintf(", repeats before it: %d", b.Repeats)
		}
	case *StateHash:
		msg = fmt.Sprintf("state hash at index %d", b.Index)
	case *Snapshot:
		msg = fmt.Sprintf("snapshot %s at index %d", b.What, b.Index)
	case *Partition:
		msg = "partition " + b.Topic + "-" + strconv.Itoa(int(b.Partition)) + ": " + b.Role + " in epoch " + strconv.Itoa(int(b.LeaderEpoch))
	case *Session:
		if b.State == "expired" {
			level = "WARN"
		}
		msg = fmt.Sprintf("session of broker %d is %s", b.Broker, b.State)
	case *Claim:
		msg = claimMessage(b)
	case *Read:
		msg = fmt.Sprintf("read at index %d", b.Index)
	case *Bug:
		return "WARN", fmt.Sprintf("injected bug %s has changed decisions: %d", b.Name, b.Decisions)
	case *Exit:
		if !b.Asked {
			level = "WARN"
		}
		msg = fmt.Sprintf("node %d exited with code %d", b.Of, b.Code)
		if b.Signal != "" {
			msg += ", signal " + b.Signal
		}
	case *LogLine:
		return "WARN", fmt.Sprintf("%s in the log of node %d", b.What, b.Of)
	case *Stall:
		if b.What != "" {
			return "WARN", fmt.Sprintf("the %s stalled for %s", b.What, time.Duration(b.Nanos))
		}
		return "WARN", fmt.Sprintf("stalled for %s", time.Duration(b.Nanos))
	case *BrokerSeen:
		if b.Retired {
			return "INFO", fmt.Sprintf("broker %d is retired", b.Of)
		}
		if !b.Answers {
			return "WARN", fmt.Sprintf("broker %d does not answer", b.Of)
		}
		msg = fmt.Sprintf("broker %d answers", b.Of)
	case *PartitionSeen:
		msg = fmt.Sprintf("partition %s-%d: leader %d in epoch %d", b.Topic, b.Partition, b.Leader, b.LeaderEpoch)
	case *TransitionSeen:
		msg = fmt.Sprintf("n%d: %s", b.Of, b.What)
	case *TopicsSeen:
		if b.Unknown {
			return "WARN", "no broker lists the topics"
		}
		if b.Endangered != "" {
			return "WARN", b.Endangered + " takes no writes"
		}
		msg = fmt.Sprintf("partitions with replicas that are not in sync: %d", b.Lagging)
	case Detail:
		msg = b.Words()
	default:
		panic(fmt.Sprintf("history: event body %T is of no known kind", b))
	}
	return level, msg
}

func proposeMessage(b *Propose) (level, msg string) {
	switch {
	case b.Outcome == ProposeAccepted:
		return "INFO", fmt.Sprintf("proposed %s %s", b.Command, b.Key)
	case b.Outcome == ProposeRefused && b.Error != "":
		return "WARN", b.Error
	case b.Error != "":
		return "WARN", fmt.Sprintf("proposal of %s %s %s: %s", b.Command, b.Key, b.Outcome, b.Error)
	}
	return "WARN", fmt.Sprintf("proposal of %s %s %s", b.Command, b.Key, b.Outcome)
}

func claimMessage(b *Claim) string {
	if b.What == "elected" {
		return fmt.Sprintf("elected broker %d as leader of %s in epoch %d", b.Leader, b.Key, b.LeaderEpoch)
	}
	return fmt.Sprintf("%s %s", b.What, b.Key)
}

func nodeName(id int32) string {
	if id == 0 {
		return "unknown"
	}
	return strconv.Itoa(int(id))
}

func appendHead(buf []byte, e *Event) []byte {
	buf = append(buf, `"event":"`...)
	buf = append(buf, e.Body.Kind()...)
	buf = append(buf, `","node":`...)
	buf = strconv.AppendInt(buf, int64(e.Node), 10)
	buf = append(buf, `,"boot":`...)
	buf = strconv.AppendUint(buf, e.Boot, 10)
	buf = append(buf, `,"seq":`...)
	return strconv.AppendUint(buf, e.Seq, 10)
}

// appendBody appends the fields of a body, and ends the object.
func appendBody(buf []byte, b Body) []byte {
	if kinds[b.Kind()] != reflect.TypeOf(b).Elem() {
		panic(fmt.Sprintf("history: event body %T is of no known kind", b))
	}
	object := readableJSON(b)
	if string(object) != "{}" {
		buf = append(buf, ',')
	}
	return append(buf, object[1:]...)
}

// readableJSON encodes a part of an event. People read these lines, so HTML is not escaped.
func readableJSON(v any) []byte {
	text, err := json.MarshalWithOption(v, json.DisableHTMLEscape())
	if err != nil { // events have only fields that JSON can encode
		panic(fmt.Sprintf("history: encoding %T: %v", v, err))
	}
	return text
}
