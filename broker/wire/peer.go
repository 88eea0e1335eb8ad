package wire

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kmsg"
	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"soak/broker/core"
)

// MaxPeerFrame bounds one message between brokers, in bytes: a fetch answer at its largest and then some.
const MaxPeerFrame = 32 << 20

// ErrPeerFrame is the cause of a peer connection that ends because of what it carried.
var ErrPeerFrame = errors.New("malformed peer message")

// Types of peer messages.
const (
	typeRaft = iota + 1
	typeHeartbeat
	typeForward
	typeAnswer
	typeFetch
	typeFetchResp
	typeMove
	typeTxnCall
	typeTxnAnswer
)

// AppendPeer appends the whole frame of a message, length prefix included. Kafka bodies travel in their newest version
// (topics by id where it has no names); the message's own versions are put back before it returns, so it must not run while another
// goroutine reads the message.
func AppendPeer(buf []byte, m *core.PeerMessage) ([]byte, error) {
	start := len(buf)
	buf = append(buf, 0, 0, 0, 0)
	buf = kbin.AppendInt32(kbin.AppendInt32(buf, m.From), m.To)
	buf = binary.BigEndian.AppendUint64(buf, m.FromBoot)
	var err error
	switch {
	case m.Raft != nil:
		if buf, err = (proto.MarshalOptions{}).MarshalAppend(append(buf, typeRaft), m.Raft); err != nil {
			err = fmt.Errorf("encoding a raft message: %w", err)
		}
	case m.Heartbeat != nil:
		buf = append(buf, typeHeartbeat)
		buf = binary.BigEndian.AppendUint64(buf, m.Heartbeat.Seq)
		buf = kbin.AppendBool(buf, m.Heartbeat.Leaving)
		buf = kbin.AppendInt16(buf, int16(len(m.Heartbeat.Gone)))
		for _, id := range m.Heartbeat.Gone {
			buf = kbin.AppendInt32(buf, id)
		}
	case m.Forward != nil:
		f := m.Forward
		buf = append(buf, typeForward)
		buf = binary.BigEndian.AppendUint64(buf, f.Num)
		buf = binary.BigEndian.AppendUint64(buf, f.Term)
		buf = binary.BigEndian.AppendUint64(buf, f.CtrlBoot)
		buf = kbin.AppendInt32(buf, f.Via)
		buf = kbin.AppendString(kbin.AppendString(buf, f.Cause), f.Op)
		buf, err = appendBody(buf, f.Req)
	case m.Answer != nil:
		a := m.Answer
		buf = append(buf, typeAnswer)
		buf = binary.BigEndian.AppendUint64(buf, a.Num)
		buf = binary.BigEndian.AppendUint64(buf, a.Index)
		buf = kbin.AppendBool(buf, a.Refused)
		if a.Resp != nil {
			buf, err = appendBody(buf, a.Resp)
		}
	case m.Fetch != nil:
		buf = append(buf, typeFetch)
		buf = binary.BigEndian.AppendUint64(buf, m.Fetch.Num)
		buf, err = appendBody(buf, m.Fetch.Req)
	case m.FetchResp != nil:
		buf = append(buf, typeFetchResp)
		buf = binary.BigEndian.AppendUint64(buf, m.FetchResp.Num)
		buf, err = appendBody(buf, m.FetchResp.Resp)
	case m.Move != nil:
		buf, err = binary.Append(append(buf, typeMove), binary.BigEndian, m.Move)
	case m.TxnCall != nil:
		buf = kbin.AppendString(append(buf, typeTxnCall), m.TxnCall.TransactionalID)
		buf, err = binary.Append(buf, binary.BigEndian, &m.TxnCall.TxnCallHead)
	case m.TxnAnswer != nil:
		buf, err = binary.Append(append(buf, typeTxnAnswer), binary.BigEndian, m.TxnAnswer)
	default:
		return buf[:start], errors.New("encoding a peer message: it is empty")
	}
	if err != nil {
		return buf[:start], err
	}
	n := len(buf) - start - 4
	if n > MaxPeerFrame {
		return buf[:start], fmt.Errorf("encoding a peer message: %d bytes, at most %d", n, MaxPeerFrame)
	}
	binary.BigEndian.PutUint32(buf[start:], uint32(n))
	return buf, nil
}

// ReadPeer reads one frame, at most MaxPeerFrame bytes long. io.EOF means that the peer closed the connection between two frames.
func ReadPeer(r *bufio.Reader) ([]byte, error) {
	return ReadPeerInto(r, func(size int) []byte { return make([]byte, size) })
}

// ReadPeerInto is ReadPeer with memory from the caller.
func ReadPeerInto(r *bufio.Reader, memory func(size int) []byte) ([]byte, error) {
	var b [4]byte
	if _, err := io.ReadFull(r, b[:]); err != nil {
		return nil, err
	}
	n := binary.BigEndian.Uint32(b[:])
	if n < peerHeader || n > MaxPeerFrame {
		return nil, fmt.Errorf("%w: %d bytes, must be %d to %d", ErrPeerFrame, n, peerHeader, MaxPeerFrame)
	}
	frame := memory(int(n))
	if _, err := io.ReadFull(r, frame); err != nil {
		return nil, fmt.Errorf("reading a peer message of %d bytes: %w", n, err)
	}
	return frame, nil
}

const peerHeader = 4 + 4 + 8 + 1

// ParsePeer decodes a frame. Byte fields of the message alias the frame.
func ParsePeer(frame []byte) (*core.PeerMessage, error) {
	c := &kbin.Reader{Src: frame}
	u64 := func() uint64 { return uint64(c.Int64()) }
	rest := func() []byte { return c.Span(len(c.Src)) }
	m := &core.PeerMessage{From: c.Int32(), To: c.Int32(), FromBoot: u64()}
	typ := c.Int8()
	var err error
	switch typ {
	case typeRaft:
		m.Raft, err = readRaft(rest())
	case typeHeartbeat:
		m.Heartbeat = &core.Heartbeat{Seq: u64(), Leaving: c.Bool()}
		for range c.Uint16() {
			m.Heartbeat.Gone = append(m.Heartbeat.Gone, c.Int32())
		}
	case typeForward:
		m.Forward = &core.Forward{Num: u64(), Term: u64(), CtrlBoot: u64(), Via: c.Int32(), Cause: c.String(), Op: c.String()}
		m.Forward.Req, err = readRequest[kmsg.Request](rest())
	case typeAnswer:
		m.Answer = &core.ForwardAnswer{Num: u64(), Index: u64(), Refused: c.Bool()}
		if b := rest(); len(b) > 0 {
			m.Answer.Resp, err = readResponse[kmsg.Response](b)
		}
	case typeFetch:
		m.Fetch = &core.PeerFetch{Num: u64()}
		m.Fetch.Req, err = readRequest[*kmsg.FetchRequest](rest())
	case typeFetchResp:
		m.FetchResp = &core.PeerFetchResp{Num: u64()}
		m.FetchResp.Resp, err = readResponse[*kmsg.FetchResponse](rest())
	case typeMove:
		m.Move = &core.LeaderMove{}
		_, err = binary.Decode(c.Span(binary.Size(m.Move)), binary.BigEndian, m.Move)
	case typeTxnCall:
		m.TxnCall = &core.TxnCall{TransactionalID: c.String()}
		head := &m.TxnCall.TxnCallHead
		_, err = binary.Decode(c.Span(binary.Size(head)), binary.BigEndian, head)
	case typeTxnAnswer:
		m.TxnAnswer = &core.TxnAnswer{}
		_, err = binary.Decode(c.Span(binary.Size(m.TxnAnswer)), binary.BigEndian, m.TxnAnswer)
	default:
		err = errors.New("there is no such type")
	}
	if err == nil {
		err = c.Complete()
	}
	if err == nil && len(c.Src) > 0 {
		err = fmt.Errorf("%d bytes too many", len(c.Src))
	}
	if err != nil {
		return nil, fmt.Errorf("%w: type %d: %w", ErrPeerFrame, typ, err)
	}
	return m, nil
}

// Fields of raftpb.Message that hold other messages.
const (
	raftEntries   = 7
	raftResponses = 14
)

// readRaft decodes a raft message. An entry of two bytes becomes a struct of fifty times that, so entries are counted first; a
// message for raft's own storage threads (it carries responses) never comes from outside.
func readRaft(b []byte) (*pb.Message, error) {
	entries := 0
	for rest := b; len(rest) > 0; {
		num, _, n := protowire.ConsumeField(rest)
		if n < 0 {
			return nil, protowire.ParseError(n)
		}
		switch num {
		case raftEntries:
			entries++
		case raftResponses:
			return nil, errors.New("a message for the storage threads")
		}
		rest = rest[n:]
	}
	if entries > maxElements {
		return nil, errElements
	}
	m := &pb.Message{}
	if err := proto.Unmarshal(b, m); err != nil {
		return nil, err
	}
	return m, nil
}
