package clients

import (
	"fmt"
	"slices"
	"time"

	"soak/checkers/internal/judge"
	"soak/history"
)

// userClient adds up the operations of one producer or consumer of the workload user-clients.
type userClient struct {
	op *history.Operation // its first
	*history.UserClientOp
	records        int64
	lost, repeated harmedRecords
}

// harmedRecords counts some, and has the second in which the first was sent.
type harmedRecords struct{ count, first int64 }

func (h *harmedRecords) add(count int, second int64) {
	if h.count == 0 {
		h.first = second
	}
	h.count += int64(count)
}

func (c *realClients) addUserClient(op *history.Operation, p *history.UserClientOp) {
	at := slices.IndexFunc(c.users, func(u *userClient) bool { return u.Who() == p.Who() && u.Acks == p.Acks })
	if at < 0 {
		at, c.users = len(c.users), append(c.users, &userClient{op: op, UserClientOp: p})
	}
	u := c.users[at]
	for _, s := range p.Seconds {
		u.records += int64(s.Records)
		u.lost.add(s.Lost, s.Start)
		u.repeated.add(s.Repeated, s.Start)
	}
}

// judgeUserClient holds a producer to what its properties promise. Kafka may lose records with
// weaker acks, and repeat those of a producer without idempotence.
func (c *realClients) judgeUserClient(u *userClient) {
	suspect := func(kind string, harmed harmedRecords, format string) {
		facts := judge.About(judge.Partition{Topic: u.Topic})
		facts.Records, facts.Symptom = harmed.count, u.Library
		sentence := fmt.Sprintf(format, u.Who(), judge.Plural(harmed.count, "record"))
		cited := *u.op
		cited.Tagged = history.Tag(&history.UserClientOp{ClientGroup: u.ClientGroup, Client: u.Client, Acks: u.Acks, Topic: u.Topic})
		cited.Invoke, cited.Complete = harmed.first, harmed.first+int64(time.Second)
		c.Suspect(judge.Anomaly{Violation: judge.Evidenced(judge.Violation{Kind: kind, Facts: facts, Sentence: sentence}, &cited), Written: harmed.first})
	}
	if u.Acks == "all" && u.lost.count > 0 {
		suspect(judge.KindClientLost, u.lost, "%s was told with acks=all that its records were stored, and the topic lacks %s")
	}
	if u.Idempotent && u.repeated.count > 0 {
		suspect(judge.KindClientTwice, u.repeated, "%s is idempotent, and the topic has %s of it more than once")
	}
}
