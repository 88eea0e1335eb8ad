package judge

import (
	"cmp"
	"fmt"
	"strings"

	"soak/checkers/internal/index"
	"soak/history"
	"soak/history/traffic"
	"soak/internal/text/english"
)

// CoordinatorName is a node as the subject of a sentence.
func CoordinatorName(id int32) string {
	if id < 0 {
		return "a coordinator"
	}
	return NodeName(id)
}

func FetchCount(n int64) string {
	if n == 1 {
		return "1 fetch"
	}
	return fmt.Sprintf("%d fetches", n)
}

// Clock writes an instant as a run's report does: in seconds since the beginning of the first
// phase.
func (s *Shared) Clock(at int64) string {
	var begin int64
	for _, p := range s.Run.Phases {
		if p.Start != 0 && (begin == 0 || p.Start < begin) {
			begin = p.Start
		}
	}
	if begin == 0 {
		return fmt.Sprintf("%.3f s (Unix time)", float64(at)/1e9)
	}
	return fmt.Sprintf("%.3f s", float64(at-begin)/1e9)
}

// MaxListed bounds the reasons in one sentence.
const MaxListed = 5

// Listed joins reasons to one sentence.
func Listed(parts []string) string { return strings.Join(english.Abridge(parts, MaxListed), "; ") }

func EventLine(e *history.Event) string { return string(history.AppendEvent(nil, e)) }

func OperationLine(op *history.Operation) string { return index.OperationLine(op) }

// NodeName is a node's name in sentences.
func NodeName(id int32) string {
	if id < 0 {
		return "no node"
	}
	return english.Node(id)
}

func NodeNames(ids []int32) string {
	return cmp.Or(english.Join(ids, ", ", NodeName), "nobody")
}

// Plural is "1 record", "2 records".
func Plural(n int64, what string) string { return english.Plural(n, what) }

// RequestWords says what was asked: "Produce v9 for orders-0".
func RequestWords(x *traffic.Exchange, it *traffic.Item) string {
	words := []string{fmt.Sprintf("%s v%d", x.Request, x.Version)}
	add := func(is bool, format string, args ...any) {
		if is {
			words = append(words, fmt.Sprintf(format, args...))
		}
	}
	add(x.TransactionalID != "", "of %s (%s)", x.TransactionalID, x.Producer)
	add(x.Member != "", "of member %s", x.Member)
	add(x.Group != "", "in group %s", x.Group)
	add(it.Topic != "" && it.Partition >= 0, "for %s", Partition{Topic: it.Topic, Partition: it.Partition})
	add(it.Topic != "" && it.Partition < 0, "for %s", it.Topic)
	add(it.Topic == "" && it.Key != "", "for %s", it.Key)
	return strings.Join(words, " ")
}
