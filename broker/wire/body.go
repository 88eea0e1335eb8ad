package wire

import (
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/schema"
)

// message is what kmsg's requests and responses have in common.
type message interface {
	schema.Message
	MaxVersion() int16
	ReadFrom([]byte) error
}

// peerKeys are the requests that brokers send each other, or forward to the controller.
var peerKeys = []kmsg.Key{
	kmsg.Fetch, kmsg.CreateTopics, kmsg.DeleteTopics, kmsg.CreatePartitions, kmsg.InitProducerID,
	kmsg.AlterConfigs, kmsg.IncrementalAlterConfigs, kmsg.ElectLeaders, kmsg.ControlledShutdown,
	kmsg.AlterPartition, kmsg.BrokerRegistration,
}

// peerVersion is the version in which a body travels between brokers: the newest, whose fields include all older ones. DeleteTopics
// is the exception: its list of names ends with version 5.
func peerVersion(m message) int16 {
	if r, ok := m.(*kmsg.DeleteTopicsRequest); ok && r.Version < 6 {
		return 5
	}
	return m.MaxVersion()
}

// appendBody appends key, version and body. The message's own version, in which a client may have to be answered, is
// put back.
func appendBody(buf []byte, m message) ([]byte, error) {
	if !slices.Contains(peerKeys, kmsg.Key(m.Key())) {
		return buf, fmt.Errorf("encoding a peer message: a %T is not among what brokers send each other", m)
	}
	own := m.GetVersion()
	defer m.SetVersion(own)
	v := peerVersion(m)
	m.SetVersion(v)
	buf = binary.BigEndian.AppendUint16(buf, uint16(m.Key()))
	buf = binary.BigEndian.AppendUint16(buf, uint16(v))
	return m.AppendTo(buf), nil
}

// readBody decodes a body that must be a T.
func readBody[T message](b []byte, make func(key int16) message) (body T, err error) {
	if len(b) < 4 {
		return body, errShort
	}
	key, version, rest := int16(binary.BigEndian.Uint16(b)), int16(binary.BigEndian.Uint16(b[2:])), b[4:]
	if !slices.Contains(peerKeys, kmsg.Key(key)) {
		return body, fmt.Errorf("body of key %d, which brokers do not send each other", key)
	}
	m := make(key)
	m.SetVersion(version)
	body, ok := m.(T)
	if !ok || version < 0 || version != peerVersion(m) {
		return body, fmt.Errorf("%T in version %d", m, version)
	}
	left, err := checkBody(m, rest)
	if err == nil && left != 0 {
		err = fmt.Errorf("%d bytes too many", left)
	}
	if err == nil {
		err = m.ReadFrom(rest)
	}
	if err != nil {
		return body, fmt.Errorf("%s version %d: %w", kmsg.NameForKey(key), version, err)
	}
	return body, nil
}

func readRequest[T message](b []byte) (T, error) {
	return readBody[T](b, func(key int16) message { return kmsg.RequestForKey(key) })
}

func readResponse[T message](b []byte) (T, error) {
	return readBody[T](b, func(key int16) message { return kmsg.ResponseForKey(key) })
}
