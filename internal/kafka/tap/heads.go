package tap

import (
	"encoding/binary"
	"slices"
)

const (
	// requestHead is the size, the key, the version and the correlation id.
	requestHead = 12
	// mostUnanswered bounds the requests that Heads remembers. Some never get a response.
	mostUnanswered = 64
)

// Heads finds the types of the requests and responses on one connection, and keeps no frame. It
// finds none from the first byte on that is not Kafka's framing, such as TLS. The zero value stands
// before the first request. It is not safe for concurrent use.
type Heads struct {
	requests, responses headStream
	awaited             []awaitedResponse
}

type awaitedResponse struct {
	correlation uint32
	key         int16
}

// Requests takes the next bytes to the server, and calls found for each header that they complete.
func (h *Heads) Requests(b []byte, found func(key int16)) {
	h.requests.scan(b, requestHead, func(head []byte) {
		key := int16(binary.BigEndian.Uint16(head[sizeBytes:]))
		if len(h.awaited) == mostUnanswered {
			h.awaited = slices.Delete(h.awaited, 0, 1)
		}
		h.awaited = append(h.awaited, awaitedResponse{binary.BigEndian.Uint32(head[2*sizeBytes:]), key})
		found(key)
	})
}

// Responses does so with the bytes from the server. It skips a frame that answers no request.
func (h *Heads) Responses(b []byte, found func(key int16)) {
	h.responses.scan(b, answerHead, func(head []byte) {
		correlation := correlationOf(head)
		i := slices.IndexFunc(h.awaited, func(a awaitedResponse) bool { return a.correlation == correlation })
		if i >= 0 {
			key := h.awaited[i].key
			h.awaited = slices.Delete(h.awaited, 0, i+1)
			found(key)
		}
	})
}

// headStream collects the first bytes of each frame.
type headStream struct {
	frames
	head [requestHead]byte
	have int
	lost bool
}

func (s *headStream) scan(b []byte, length int, whole func(head []byte)) {
	for len(b) > 0 && !s.lost {
		if s.between() {
			s.have = 0
		}
		n := s.step(b)
		s.lost = s.left > maxFrame
		if s.have < length && !s.lost {
			s.have += copy(s.head[s.have:length], b[:n])
			if s.have == length {
				whole(s.head[:length])
			}
		}
		b = b[n:]
	}
}
