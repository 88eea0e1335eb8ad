package history

import (
	"errors"
	"fmt"
	"slices"
)

// KindUserClient is the kind of operation of the workload user-clients.
const KindUserClient PayloadKind = "user-client"

// UserClientOp is up to a minute of a producer or a consumer that has a user's properties.
type UserClientOp struct {
	ClientGroup
	Client string `json:"client"` // as the scenario names it
	// Acks is "all", "1" or "0" for a producer, and "" for a consumer.
	Acks       string `json:"acks,omitempty"`
	Idempotent bool   `json:"idempotent,omitempty"`
	Topic      string `json:"topic"`
	// Refused is why the library does not take the client's properties. It has not run then.
	Refused string `json:"refused,omitempty"`
	// Unjudged says why its records were not all followed to their end.
	Unjudged string         `json:"unjudged,omitempty"`
	Seconds  []ClientSecond `json:"seconds,omitempty"`
}

// ClientSecond has the records that were sent in one second.
type ClientSecond struct {
	Start int64 `json:"start"` // Unix ns
	// Waits are in microseconds. A producer waits from a send to its outcome, and a consumer from a
	// record's acknowledgement to its delivery. Records of the warm-up have none.
	Waits []int64 `json:"waits,omitempty"`
	// Records were acknowledged to a producer, or delivered to a consumer.
	Records int `json:"records,omitempty"`
	// Errors counts the sends that failed, and the errors that a consumer's calls have raised. Error
	// is the first of them.
	Errors int    `json:"errors,omitempty"`
	Error  string `json:"error,omitempty"`
	// Lost records were acknowledged, and the topic lacks them. Repeated ones are in the topic more
	// than once, or were delivered more often than that.
	Lost     int `json:"lost,omitempty"`
	Repeated int `json:"repeated,omitempty"`
}

// PayloadKind implements Payload.
func (*UserClientOp) PayloadKind() PayloadKind { return KindUserClient }

// Validate implements Payload.
func (p *UserClientOp) Validate() error {
	isNegative := func(s ClientSecond) bool { return min(s.Records, s.Errors, s.Lost, s.Repeated) < 0 }
	if slices.ContainsFunc(p.Seconds, isNegative) {
		return errors.New("a count of a client's records is negative")
	}
	return nil
}

// Describe implements Payload.
func (p *UserClientOp) Describe(*Operation) (asked, answered string) {
	var records, lost int
	for _, s := range p.Seconds {
		records, lost = records+s.Records, lost+s.Lost
	}
	return "has " + p.Who() + " use a topic", fmt.Sprintf("%d records, of which %d are lost", records, lost)
}

// Class implements Payload.
func (*UserClientOp) Class(*Operation) string { return "" }

// Who names the client for people, as in "payments (java 3.9.1)".
func (p *UserClientOp) Who() string { return p.Client + " (" + p.Name() + ")" }
