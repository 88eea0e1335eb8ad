package witness

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/broker/core"
	"soak/history"
)

// Admin requests, beside the raft entries that come of them.

// change is what a request asks for one topic.
type change struct {
	node         int32
	topic, cause string // the cause is that of its entry
	op           string
	words        string
	dry          bool // validate only
	at           int64

	waits bool
	code  int16
	entry uint64
	maybe bool // that entry may as well be of another request
}

// refused reports whether the response promises that nothing was done.
func (c *change) refused() bool { return c.code != 0 && c.code != kerr.RequestTimedOut.Code }

// unpromised reports whether it has taken effect against its response.
func (c *change) unpromised() bool { return c.entry != 0 && !c.maybe && (c.dry || c.refused()) }

// underWay is how long a request without an outcome is likely to get an entry still, in ns.
const underWay = 6e9

// changesKept is how many requests about a topic may still get an entry.
const changesKept = 8

func (n *Node) askedChanges(in *core.ClientRequest) (all []*change) {
	add := func(topic, cause string, dry bool, details ...string) {
		words := fmt.Sprintf("%s v%d for topic %s", kmsg.NameForKey(in.Req.Key()), in.Req.GetVersion(), topic)
		if dry {
			details = append(details, "validate only")
		}
		if len(details) > 0 {
			words += " (" + strings.Join(details, ", ") + ")"
		}
		c := &change{node: n.id, topic: topic, cause: cause, op: in.Op, words: words, dry: dry, at: n.instant(), waits: true}
		earlier := n.w.scribe.changes[topic]
		all, n.w.scribe.changes[topic] = append(all, c), append(earlier[max(len(earlier)+1-changesKept, 0):], c)
	}
	switch req := in.Req.(type) {
	case *kmsg.CreateTopicsRequest:
		for _, t := range req.Topics {
			details := []string{fmt.Sprintf("%d partitions of %d replicas", t.NumPartitions, t.ReplicationFactor)}
			for _, c := range t.Configs {
				details = append(details, c.Name+"="+text(c.Value))
			}
			add(t.Topic, "create_topics", req.ValidateOnly, details...)
		}
	case *kmsg.CreatePartitionsRequest:
		for _, t := range req.Topics {
			add(t.Topic, "create_partitions", req.ValidateOnly, fmt.Sprintf("%d in all", t.Count))
		}
	case *kmsg.DeleteTopicsRequest:
		for _, name := range req.TopicNames {
			add(name, "delete_topics", false)
		}
		for _, t := range req.Topics {
			if known := n.w.topics[t.TopicID]; t.Topic == nil && known != nil {
				add(known.name, "delete_topics", false, fmt.Sprintf("by the id %x", t.TopicID[:4]))
			} else if len(req.TopicNames) == 0 {
				add(text(t.Topic), "delete_topics", false)
			}
		}
	case *kmsg.AlterConfigsRequest:
		for _, r := range req.Resources {
			details := []string{"replace all configs"}
			for _, c := range r.Configs {
				details = append(details, c.Name+"="+text(c.Value))
			}
			add(r.ResourceName, "alter_configs", req.ValidateOnly, details...)
		}
	case *kmsg.IncrementalAlterConfigsRequest:
		for _, r := range req.Resources {
			var details []string
			for _, c := range r.Configs {
				details = append(details, strings.TrimSuffix(fmt.Sprintf("%s %s=%s", strings.ToLower(c.Op.String()), c.Name, text(c.Value)), "="))
			}
			add(r.ResourceName, "alter_configs", req.ValidateOnly, details...)
		}
	}
	return all
}

func text(s *string) string {
	if s == nil {
		return ""
	}
	return *s
}

// noteEntry finds the request that an entry comes of. Without an operation's id, that is the last
// one that still waits; else the last with an unknown outcome; else the last.
func (w *Witness) noteEntry(a *history.Apply) {
	if w.scribe == nil || a.Outcome != history.Applied || a.Via == 0 {
		return
	}
	rank := func(c *change) int {
		switch {
		case c.node != a.Via || c.cause != a.Cause || c.op != a.Op || c.entry != 0:
			return 0
		case c.waits && !c.dry:
			return 4
		case c.waits:
			return 3
		case !c.dry && !c.refused():
			return 2
		}
		return 1
	}
	var best *change
	for _, c := range w.scribe.changes[a.Key] {
		if rank(c) > 0 && (best == nil || rank(c) >= rank(best)) {
			best = c
		}
	}
	if best == nil {
		w.repeated(a)
		return
	}
	best.entry, best.maybe = a.Index, slices.ContainsFunc(w.scribe.changes[a.Key], func(c *change) bool {
		return c != best && rank(c) > 1 && !c.dry && w.scribe.now()-c.at < underWay
	})
	if !best.waits && best.unpromised() {
		n := w.nodes[best.node]
		n.step("admin", "has answered %s, which it took %s before, with %s", best.words, n.since(best.at), codeWords(best.code)).onTopic(best.topic).
			though("that promises no effect, and the request now takes effect as raft entry %d", a.Index)
	}
}

// repeated takes an entry for which no request is left.
func (w *Witness) repeated(a *history.Apply) {
	for _, c := range slices.Backward(w.scribe.changes[a.Key]) {
		if c.node == a.Via && c.cause == a.Cause && c.op == a.Op && w.has(a.Proposer) && w.scribe.now()-c.at < underWay {
			w.nodes[a.Proposer].step("admin", "(the controller) carries out %s, which came by n%d, as raft entry %d", c.words, c.node, a.Index).onTopic(c.topic).
				though("that request has taken effect already, as entry %d", c.entry)
			return
		}
	}
}

func (n *Node) answeredAdmin(c *core.Node, x *call, resp kmsg.Response) {
	var codes []int16
	read := false
	switch resp := resp.(type) {
	case *kmsg.CreateTopicsResponse:
		for _, t := range resp.Topics {
			codes = append(codes, t.ErrorCode)
		}
	case *kmsg.CreatePartitionsResponse:
		for _, t := range resp.Topics {
			codes = append(codes, t.ErrorCode)
		}
	case *kmsg.DeleteTopicsResponse:
		for _, t := range resp.Topics {
			codes = append(codes, t.ErrorCode)
		}
	case *kmsg.AlterConfigsResponse:
		for _, r := range resp.Resources {
			codes = append(codes, r.ErrorCode)
		}
	case *kmsg.IncrementalAlterConfigsResponse:
		for _, r := range resp.Resources {
			codes = append(codes, r.ErrorCode)
		}
	case *kmsg.MetadataResponse:
		read = resp.ErrorCode == 0
	case *kmsg.DescribeConfigsResponse:
		read = slices.ContainsFunc(resp.Resources, func(r kmsg.DescribeConfigsResponseResource) bool { return r.ErrorCode != kerr.RequestTimedOut.Code })
	}
	if at := c.Metadata().Index; read && at < x.applied {
		n.step("stale read", "answers %s from its metadata as of raft entry %d", kmsg.NameForKey(resp.Key()), at).onTopic(topicRead(x.req)).
			though("entry %d was committed, and applied elsewhere, before the request came: it does not wait until it has applied that", x.applied)
	}
	for i, ch := range x.changes {
		if ch.waits = false; len(codes) == len(x.changes) {
			ch.code = codes[i]
			n.answeredChange(ch)
		}
	}
}

func (n *Node) answeredChange(c *change) {
	s := n.step("admin", "answers %s with %s, after %s", c.words, codeWords(c.code), n.since(c.at)).onTopic(c.topic)
	switch {
	case c.unpromised():
		s.though("that promises no effect, and the controller has proposed it: it has taken effect as raft entry %d", c.entry)
	case c.entry != 0 && !c.maybe:
		s.What += fmt.Sprintf(". It is raft entry %d", c.entry)
		fallthrough
	default:
		s.tell()
	}
}

// topicRead is the first topic that a request names, "" if it names none.
func topicRead(req kmsg.Request) (topic string) {
	switch req := req.(type) {
	case *kmsg.MetadataRequest:
		for _, t := range req.Topics {
			topic = cmp.Or(topic, text(t.Topic))
		}
	case *kmsg.DescribeConfigsRequest:
		for _, r := range req.Resources {
			topic = cmp.Or(topic, r.ResourceName)
		}
	}
	return topic
}
