package search

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/protocol/internal/protocolrules"
)

// function gives a symbol its value in one play. The zero value has the type of its results.
type function struct {
	zero  any
	value func(w *world, s symbol, at place) (value any, ok bool)
}

// longestName is Kafka's limit for the name of a topic.
const longestName = 249

// unknownID stands for the id of a topic that does not exist.
func unknownID(name string) [16]byte {
	id := [16]byte{0x5a, 0x0a, 0x6b}
	copy(id[3:], name)
	return id
}

var functions = map[string]function{
	"start":  {int64(0), func(w *world, _ symbol, at place) (any, bool) { return w.offsets(at).start, true }},
	"end":    {int64(0), func(w *world, _ symbol, at place) (any, bool) { return w.offsets(at).end, true }},
	"stable": {int64(0), func(w *world, _ symbol, at place) (any, bool) { return w.offsets(at).stable, true }},
	"time":   {int64(0), func(w *world, _ symbol, _ place) (any, bool) { return w.base, true }},
	// One below the first epoch would be -1, which turns the server's check off.
	"epoch": {int64(0), func(w *world, s symbol, at place) (any, bool) {
		epoch := int64(w.partition(at).epoch)
		return epoch, epoch >= 0 && epoch+s.plus >= 0
	}},
	"id": {[16]byte{}, func(w *world, s symbol, _ place) (any, bool) {
		if t := w.topic(s.of); t.exists && t.id != [16]byte{} {
			return t.id, true
		}
		return unknownID(s.of), true
	}},
	"oldId": {[16]byte{}, func(w *world, s symbol, _ place) (any, bool) { return last(w.topic(s.of).oldIDs) }},
	"broker": {int64(0), func(w *world, s symbol, _ place) (any, bool) {
		i, err := strconv.Atoi(s.of)
		if err != nil || i < 1 || i > len(w.brokers) {
			return nil, false
		}
		return int64(w.brokers[i-1]), true
	}},
	"brokerName": {"", func(w *world, _ symbol, _ place) (any, bool) { return fmt.Sprint(w.brokers[0]), true }},
	"member":     {"", func(w *world, s symbol, _ place) (any, bool) { return w.member(s.of).id, w.member(s.of).id != "" }},
	"oldMember":  {"", func(w *world, s symbol, _ place) (any, bool) { return last(w.member(s.of).oldIDs) }},
	"generation": {int64(0), func(w *world, s symbol, _ place) (any, bool) {
		generation := int64(w.member(s.of).generation)
		if w.member(s.of).fromZero {
			return generation, generation+s.plus >= 0
		}
		return generation, generation > 0 && generation+s.plus > 0
	}},
	"producer": {int64(0), func(w *world, s symbol, _ place) (any, bool) { return w.producer(s.of).id, w.producer(s.of).started }},
	"producerEpoch": {int64(0), func(w *world, s symbol, _ place) (any, bool) {
		p := w.producer(s.of)
		return int64(p.epoch), p.started && int64(p.epoch)+s.plus >= 0
	}},
	"oldEpoch": {int64(0), func(w *world, s symbol, _ place) (any, bool) { return last(w.producer(s.of).oldEpochs) }},
	"sequence": {int64(0), func(w *world, s symbol, at place) (any, bool) {
		next := int64(w.producer(s.of).next(at))
		return next, next+s.plus >= 0
	}},
	"memberId": {"", func(w *world, s symbol, _ place) (any, bool) {
		return cmp.Or(w.ruledMember(s.of).ID, w.memberID(s.of)), true
	}},
	"memberEpoch": {int64(0), func(w *world, s symbol, _ place) (any, bool) {
		epoch := int64(w.ruledMember(s.of).Epoch)
		return epoch, epoch > 0 && epoch+s.plus > 0
	}},
	"owned": {[]kmsg.ConsumerGroupHeartbeatRequestTopic{}, func(w *world, s symbol, _ place) (any, bool) {
		return w.ruledMember(s.of).Owned, true
	}},
	"regex": {"", func(w *world, s symbol, _ place) (any, bool) {
		return w.prefix + regexes[s.of], regexes[s.of] != ""
	}},
	"principal": {"", func(w *world, s symbol, _ place) (any, bool) { return "User:" + w.prefix + s.of, true }},
	"bytes":     {"", func(_ *world, s symbol, _ place) (any, bool) { return randomBytes(s.of), true }},
	"letters":   {"", func(_ *world, s symbol, _ place) (any, bool) { return randomLetters(s.of), true }},
	"text": {"", func(_ *world, s symbol, _ place) (any, bool) {
		n, err := strconv.ParseUint(s.of, 10, 21) // 2 MiB at most
		return strings.Repeat("x", int(n)), err == nil
	}},
}

// ruledMember is empty in a play that is not ruled.
func (w *world) ruledMember(name string) protocolrules.Member {
	if w.ruledGroups == nil {
		return protocolrules.Member{}
	}
	return w.ruledGroups.Member(name)
}

func last[T any](all []T) (any, bool) {
	if len(all) == 0 {
		return nil, false
	}
	return all[len(all)-1], true
}

func (w *world) resolve(s symbol, at place) (any, error) {
	f, is := functions[s.name]
	if !is {
		return w.fullName(s.name), nil
	}
	value, ok := f.value(w, s, at)
	if !ok {
		return nil, errVoid
	}
	if n, is := value.(int64); is {
		return n + s.plus, nil
	}
	return value, nil
}

// fullName is the name that a topic, group or transactional id has on the server.
func (w *world) fullName(name string) string {
	full := w.prefix + name
	if w.nameEnding != "" && ofGroupOrID.MatchString(name) {
		return full + w.nameEnding
	}
	switch name {
	case "longest":
		return full + strings.Repeat("x", longestName-len(full))
	case "tooLong":
		return full + strings.Repeat("x", longestName+1-len(full))
	}
	return full
}

// shortName reverses fullName. It is false for the objects of other plays.
func (w *world) shortName(full string) (string, bool) {
	name, own := strings.CutPrefix(full, w.prefix)
	if bare := strings.TrimSuffix(name, w.nameEnding); own && bare != name {
		return bare, true
	}
	if len(full) >= longestName {
		name = strings.TrimRight(name, "x")
	}
	return name, own
}

// anyValue resolves each symbol to a value of its type, to check a step without a server.
type anyValue struct{}

func (anyValue) resolve(s symbol, _ place) (any, error) {
	if f, is := functions[s.name]; is {
		return f.zero, nil
	}
	if s.of != "" || s.plus != 0 {
		return nil, fmt.Errorf("there is no symbol $%s", s.name)
	}
	return s.name, nil
}
