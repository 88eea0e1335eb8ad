package tap

import (
	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/bounded"
)

// keptFrame bounds the memory that a Splitter keeps between frames.
const keptFrame = 1 << 20

// Splitter finds the frames in a stream that passes by. The zero value stands before the first.
type Splitter struct {
	frames
	partial []byte
	lost    bool // the stream has no frames
}

// Between reports whether the next byte begins a frame.
func (s *Splitter) Between() bool { return s.between() }

// Split takes the next bytes, and calls whole for each frame that they complete. A frame begins
// with its size, and is valid until whole returns.
func (s *Splitter) Split(b []byte, whole func(frame []byte)) {
	for len(b) > 0 && !s.lost {
		n := s.step(b)
		switch s.lost = s.left > maxFrame; {
		case !s.between():
			s.partial = append(s.partial, b[:n]...)
		case len(s.partial) == 0:
			whole(b[:n])
		default:
			s.partial = append(s.partial, b[:n]...)
			whole(s.partial)
			if s.partial = s.partial[:0]; cap(s.partial) > keptFrame {
				s.partial = nil
			}
		}
		b = b[n:]
	}
}

// Correlation is the id that the request's answer carries.
func (r *Request) Correlation() int32 { return int32(r.correlation) }

// BodyOf decodes a request. It is nil if its type or version is unknown, or its bytes do not fit.
func BodyOf(r *Request) kmsg.Request {
	req := kmsg.RequestForKey(r.Key)
	if req == nil || r.Version < 0 || r.Version > req.MaxVersion() {
		return nil
	}
	if req.SetVersion(r.Version); !Decode(req, r.Rest) {
		return nil
	}
	return req
}

// ParseAnswer reads the head of a frame, which begins with its size.
func ParseAnswer(frame []byte) (correlation int32, rest []byte, ok bool) {
	if len(frame) < answerHead {
		return 0, nil, false
	}
	return int32(correlationOf(frame)), frame[answerHead:], true
}

// Message is a request or a response that has its version.
type Message interface {
	IsFlexible() bool
	ReadFrom([]byte) error
}

// Decode reads what follows the fixed part of a header.
func Decode(m Message, rest []byte) bool {
	if r, is := m.(kmsg.Response); is && bounded.Response(kmsg.Key(r.Key()), r.GetVersion(), rest) != nil {
		return false
	}
	whole := true
	if m.IsFlexible() {
		rest, whole = AfterTags(rest)
	}
	return whole && m.ReadFrom(rest) == nil
}

// AfterTags skips the tagged fields of a header.
func AfterTags(tags []byte) (rest []byte, whole bool) {
	b := kbin.Reader{Src: tags}
	for n := b.Uvarint(); n > 0 && b.Ok(); n-- {
		b.Uvarint()
		b.Span(int(b.Uvarint()))
	}
	return b.Src, b.Ok()
}
