package chaos

import (
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
)

// QuorumFetch is a Fetch of the metadata log. It has a name of its own, as it has nothing to do
// with the Fetch of a partition's follower.
const QuorumFetch = "QuorumFetch"

// unknownKey begins the name of a request that only some other server has, as in Key501.
const unknownKey = "Key"

// MessageName is what faults call a request between nodes.
func MessageName(key int16, toController bool) string {
	switch {
	case key == int16(kmsg.Fetch) && toController:
		return QuorumFetch
	case kmsg.RequestForKey(key) == nil:
		return unknownKey + strconv.Itoa(int(key))
	}
	return kmsg.NameForKey(key)
}

// MessageNames lists those of all requests that Kafka has.
func MessageNames() []string {
	names := []string{QuorumFetch}
	for key := range int16(kmsg.MaxKey + 1) {
		if kmsg.RequestForKey(key) != nil {
			names = append(names, kmsg.NameForKey(key))
		}
	}
	return names
}

// ParseMessageName reads such a name in any case.
func ParseMessageName(text string) (name string, known bool) {
	if digits, numbered := strings.CutPrefix(text, unknownKey); numbered {
		key, err := strconv.ParseUint(digits, 10, 15)
		return MessageName(int16(key), false), err == nil
	}
	names := MessageNames()
	i := slices.IndexFunc(names, func(name string) bool { return strings.EqualFold(name, text) })
	if i < 0 {
		return "", false
	}
	return names[i], true
}

// Pairing says with which transition a late message is to meet.
type Pairing struct {
	Transition history.Transition // "": with none
	// Tried are the pairs of earlier runs, as history.LatePair writes them. Nobody changes the list.
	Tried []string
	// Optional faults hold a connection if the driver cannot find their type of request.
	Optional bool
}

// Markers is the request by which a coordinator ends a transaction on its partitions.
const Markers = "WriteTxnMarkers"
