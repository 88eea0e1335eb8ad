package judgetest

import (
	"cmp"
	"fmt"

	"soak/history"
)

// UnknownTopicCode is Kafka's UNKNOWN_TOPIC_OR_PARTITION.
const UnknownTopicCode = 3

// Meta is an operation on the topic "t" from call to ret (milliseconds).
func Meta(kind string, call, ret int64, m history.MetaOp) history.Operation {
	m.Kind, m.Owner = kind, "metadata"
	m.Name = cmp.Or(m.Name, "t")
	return history.Operation{Client: fmt.Sprint(kind, call), Node: 1, Invoke: call * 1e6, Complete: ret * 1e6, Outcome: history.OK, Meta: &m}
}

func Create(call, ret int64, id string) history.Operation {
	return Meta(history.MetaCreate, call, ret, history.MetaOp{TopicID: id})
}

func Remove(call, ret int64) history.Operation {
	return Meta(history.MetaDelete, call, ret, history.MetaOp{})
}

func Sees(call, ret int64, id string) history.Operation {
	return Meta(history.MetaDescribe, call, ret, history.MetaOp{Exists: true, TopicID: id})
}

func Misses(call, ret int64) history.Operation {
	return Meta(history.MetaDescribe, call, ret, history.MetaOp{Code: UnknownTopicCode})
}

func With(op history.Operation, o history.Outcome) history.Operation { op.Outcome = o; return op }
