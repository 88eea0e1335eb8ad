package words

import (
	"cmp"
	"fmt"
	"strings"

	"soak/chaos"
	"soak/history"
)

// Event says what happened, for a reader who sees other nodes' events beside it.
func Event(e *history.Event) string {
	who := fmt.Sprintf("n%d", e.Node)
	switch b := e.Body.(type) {
	case *history.Started:
		return fmt.Sprintf("%s starts, boot %d", who, e.Boot)
	case *history.RoleChange:
		switch {
		case b.Role == history.RoleFollower && b.Leader > 0:
			return fmt.Sprintf("%s follows n%d as active controller in term %d", who, b.Leader, b.Term)
		case b.Role == history.RoleLeader:
			return fmt.Sprintf("%s becomes active controller in term %d", who, b.Term)
		case b.Leader == 0:
			return fmt.Sprintf("%s becomes raft %s in term %d and knows no active controller", who, b.Role, b.Term)
		}
		return fmt.Sprintf("%s becomes raft %s in term %d", who, b.Role, b.Term)
	case *history.LeaderCheck:
		if b.Role == history.RoleLeader {
			return fmt.Sprintf("%s, active controller in term %d, checks the partition leaders", who, b.Term)
		}
		const text = "%s, raft %s in term %d, checks the partition leaders. Only the active controller may do that"
		return fmt.Sprintf(text, who, cmp.Or(b.Role, "role unknown"), b.Term)
	case *history.Propose:
		return proposeWords(e.Node, b)
	case *history.Apply:
		text := fmt.Sprintf("%s applies raft entry %d: %s", who, b.Index, commandWords(b.Command, b.Key))
		if b.Outcome == history.Refused {
			text = fmt.Sprintf("%s refuses raft entry %d: %s (%s)", who, b.Index, commandWords(b.Command, b.Key), b.Error)
		}
		text += fmt.Sprintf("; proposed by n%d", b.Proposer)
		if b.Repeats > 0 {
			text += fmt.Sprintf("; before it came %s, which were only counted", Plural(int64(b.Repeats), "repeat"))
		}
		return text
	case *history.Partition:
		if b.Cause == "truncation" {
			return fmt.Sprintf("%s truncates its log of %s-%d to offset %d (high watermark %d; %s in leader epoch %d)",
				who, b.Topic, b.Partition, b.LogEnd, b.HighWatermark, b.Role, b.LeaderEpoch)
		}
		return fmt.Sprintf("%s is %s of %s-%d in leader epoch %d: high watermark %d, log end %d",
			who, cmp.Or(b.Role, "no replica"), b.Topic, b.Partition, b.LeaderEpoch, b.HighWatermark, b.LogEnd)
	case *history.Session:
		return fmt.Sprintf("%s sees that the session of n%d is %s", who, b.Broker, b.State)
	case *history.Read:
		return fmt.Sprintf("%s answers %s. Its last applied raft entry was %d", who, cmp.Or(b.Op, "a read"), b.Index)
	case *history.Exit:
		return fmt.Sprintf("n%d exits: %s", b.Of, Exit(b))
	case *history.LogLine:
		switch b.What {
		case "tail":
			return fmt.Sprintf("the log of n%d ends: %s", b.Of, strings.ReplaceAll(b.Line, "\n", " | "))
		case history.LoggedBug, history.LoggedBugInStop, history.LoggedState:
			return fmt.Sprintf("n%d logs a programming error, %s", b.Of, b.CodePlace)
		case "no_stop":
			return fmt.Sprintf("n%d has not stopped on SIGTERM %s", b.Of, b.Line)
		case "no_start":
			return fmt.Sprintf("n%d has not started again %s", b.Of, b.Line)
		}
		return fmt.Sprintf("log of n%d, %s: %s", b.Of, b.What, b.Line)
	case *history.Stall:
		if b.What == history.StallDisk {
			who = "the machine's disk"
		} else if b.What == history.StallForward {
			who = "a port forward"
		} else if e.Node == 0 {
			who = "the runner"
		}
		return fmt.Sprintf("%s stalled for %s", who, Length(b.Nanos))
	case *history.Bug:
		return fmt.Sprintf("on %s the injected bug %s has changed %s", who, b.Name, Plural(int64(b.Decisions), "decision"))
	case history.Detail:
		if e.Node == 0 { // the simulator saw it, and the words name the node
			return b.Words()
		}
		return who + " " + b.Words()
	}
	_, words := history.Message(e.Body)
	return who + " reports: " + words
}

// Exit says how a node ended.
func Exit(x *history.Exit) string {
	words := cmp.Or(x.Signal, fmt.Sprintf("exit code %d", x.Code))
	if !x.Asked {
		words += ", unexpected"
	}
	return words
}

func proposeWords(node int32, b *history.Propose) string {
	does := map[string]string{
		history.ProposeAccepted: "proposes",
		history.ProposeRefused:  "tries to propose and is refused",
		history.ProposeForwards: "forwards its own proposal to the leader",
	}
	how := cmp.Or(does[b.Outcome], "proposes, and raft drops the proposal")
	text := fmt.Sprintf("n%d (%s, term %d) %s: %s", node, b.Role, b.Term, how, commandWords(b.Command, b.Key))
	if b.Outcome == history.ProposeRefused {
		text += "; " + b.Error
	}
	if b.Outcome != history.ProposeForwards && b.Via > 0 && b.Via != node {
		text = fmt.Sprintf("n%d forwards a client's request; %s", b.Via, text)
	}
	return text
}

func commandWords(command, key string) string {
	return strings.TrimSpace(strings.ReplaceAll(command, "_", " ") + " " + key)
}

// Changes say what a committed entry made of partitions.
func Changes(changes []history.PartitionChange) string {
	var out []string
	for i, c := range changes {
		if i == 2 {
			out = append(out, fmt.Sprintf("and %d more", len(changes)-i))
			break
		}
		if c.Gone {
			out = append(out, fmt.Sprintf("%s-%d is deleted", c.Topic, c.Partition))
			continue
		}
		who := "no leader"
		if c.Leader > 0 {
			who = fmt.Sprintf("leader n%d", c.Leader)
		}
		out = append(out, fmt.Sprintf("%s-%d: %s, epoch %d, ISR %s", c.Topic, c.Partition, who, c.LeaderEpoch, cmp.Or(Nodes(c.ISR), "none")))
		if move := Move(&c); move != "" {
			out = append(out, move)
		}
	}
	return strings.Join(out, ", ")
}

// Move says what a reassignment under way does to a partition; "" if there is none.
func Move(c *history.PartitionChange) string {
	switch adding, removing := Nodes(c.Adding), Nodes(c.Removing); {
	case !c.Moving():
		return ""
	case len(c.Removing) == 0:
		return "adding " + adding
	case len(c.Adding) == 0:
		return "removing " + removing
	default:
		return "moving from " + removing + " to " + adding
	}
}

// Fault says what a fault was, for a reader who may take it for something else by its name.
func Fault(f *history.Fault) string {
	titled := *f
	titled.Kind = cmp.Or(chaos.KindOf(f.Kind).Title, f.Kind)
	return titled.Plain()
}
