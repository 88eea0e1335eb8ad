package lineage

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/history/traffic"
	"soak/internal/text/english"
	"soak/results/words"
)

// WantsExchanges reports whether the requests to a coordinator are missing from the violation's
// evidence, or the other topics of a request. The recorded traffic must tell them then.
func (l *Lineage) WantsExchanges() bool {
	return l.coordinated() && !l.operations || len(l.changes) > 0
}

// Wire are the requests that the verdict rests on, as they passed between client and node.
func (l *Lineage) Wire() []Link { return l.wire }

func (l *Lineage) cite(x *traffic.Exchange) {
	l.wire = append(l.wire, Link{At: x.Ended, Text: exchangeWords(x), Evidence: true, nth: math.MaxInt})
}

// carries reports whether a request has made a change that is evidence. The two records have
// clocks of their own, so only the request's middle must lie within the operation.
func (l *Lineage) carries(x *traffic.Exchange) bool {
	middle := x.Sent + (x.Ended-x.Sent)/2
	return slices.ContainsFunc(l.changes, func(op *history.Operation) bool {
		p := op.Payload().(*history.AdminOp)
		return op.Invoke <= middle && middle <= op.Complete && p.Request == x.Request.String() &&
			slices.ContainsFunc(x.Items, func(it traffic.Item) bool { return it.Topic == p.Name })
	})
}

// severalTopics reports whether a request is about more than one whole topic.
func severalTopics(x *traffic.Exchange) bool {
	return len(x.Items) > 1 && !slices.ContainsFunc(x.Items, func(it traffic.Item) bool { return it.Topic == "" || it.Partition >= 0 })
}

// topicWords name each topic with its own code: a server may serve only the first.
func topicWords(items []traffic.Item) (asked, answered string) {
	var names, codes []string
	for _, it := range items {
		code := "ok"
		if it.Code != 0 {
			code = kerr.TypedErrorForCode(it.Code).Message
		}
		names, codes = append(names, it.Topic), append(codes, code+" for "+it.Topic)
	}
	return fmt.Sprintf("%d topics in one request: %s", len(items), strings.Join(names, ", ")), strings.Join(codes, ", ")
}

// Exchange takes the next request of a client.
func (l *Lineage) Exchange(x *traffic.Exchange) {
	if severalTopics(x) && l.carries(x) {
		l.cite(x)
	}
	if l.operations || x.Ended > l.until || l.answer != nil && x.Conn == l.answer.Conn && x.Sent == l.answer.Sent {
		return
	}
	names := func(key string) bool {
		return key != "" && (x.Group == key || x.TransactionalID == key || slices.ContainsFunc(x.Items, func(it traffic.Item) bool { return it.Key == key }))
	}
	changes := x.Is(kmsg.JoinGroup, kmsg.SyncGroup, kmsg.LeaveGroup, kmsg.DeleteGroups, kmsg.OffsetDelete, kmsg.InitProducerID, kmsg.EndTxn, kmsg.AddPartitionsToTxn, kmsg.AddOffsetsToTxn)
	if !names(l.group) && !names(l.txnID) || !changes && (l.answer == nil || x.Request != l.answer.Request) {
		return
	}
	t, w := thread{sort: requested}, useful
	if a := l.answer; a != nil && (a.TransactionalID != "" && a.TransactionalID == x.TransactionalID || a.Member != "" && a.Member == x.Member) {
		t.name, w = "own", decisive
	}
	l.note(t, x.Ended, w, exchangeWords(x))
}

// exchangeWords say what was asked, and what came of it.
func exchangeWords(x *traffic.Exchange) string {
	var asked []string
	add := func(is bool, format string, args ...any) {
		if is {
			asked = append(asked, fmt.Sprintf(format, args...))
		}
	}
	add(x.TransactionalID != "", "%s, %s", x.TransactionalID, x.Producer)
	add(x.Is(kmsg.EndTxn) && x.Commit, "commit")
	add(x.Is(kmsg.EndTxn) && !x.Commit, "abort")
	add(x.Group != "", "group %s", x.Group)
	add(x.Member != "", "member %s", x.Member)
	add(x.Instance != "", "instance %s", x.Instance)
	add(x.Generation > 0, "generation %d", x.Generation)
	add(x.Stable, "only what is stable")
	add(x.Acks != 0, "acks=%d", x.Acks)
	code := x.Code
	for _, it := range x.Items[:min(len(x.Items), 1)] {
		add(it.Key != "" && it.Key != x.Group, "%s", it.Key)
		add(it.Topic != "" && it.Partition >= 0, "%s", history.TopicPartition{Topic: it.Topic, Partition: it.Partition})
		add(it.Topic != "" && it.Partition < 0, "%s", it.Topic)
		add(x.Is(kmsg.Fetch, kmsg.DeleteRecords), "offset %d", it.Asked)
		add(it.Batch.Records > 0 && it.Batch.Producer.ID >= 0, "%s, sequence %d", it.Batch.Producer, it.Batch.Sequence)
		if it.LeaderEpoch != nil {
			add(*it.LeaderEpoch >= 0, "leader epoch %d", *it.LeaderEpoch)
		}
	}
	if i := slices.IndexFunc(x.Items, func(it traffic.Item) bool { return it.Code != 0 }); i >= 0 && code == 0 {
		code = x.Items[i].Code
	}
	answer := "ok"
	switch {
	case x.Ending != "":
		answer = fmt.Sprintf("no response (%s)", x.Ending)
	case code != 0:
		answer = kerr.TypedErrorForCode(code).Message
	case x.Joined != nil:
		answer = fmt.Sprintf("member %s in generation %d", x.Joined.Member, x.Joined.Generation)
	case x.Granted != nil:
		answer = x.Granted.String()
	}
	if severalTopics(x) && x.Ending == "" && x.Code == 0 {
		asked = make([]string, 1)
		asked[0], answer = topicWords(x.Items)
	}
	to := ""
	if x.Node >= 0 {
		to = " to " + english.Node(x.Node)
	}
	return fmt.Sprintf("%s v%d%s (%s) → %s, after %s", x.Request, x.Version, to, strings.Join(asked, ", "), answer, words.Length(x.Ended-x.Sent))
}
