package core

import "github.com/twmb/franz-go/pkg/kmsg"

// Spares keeps messages that nobody reads any more, so that nodes can send them again with other
// content. Fetches and their answers are a third of all bytes that a simulation would allocate.
//
// Nodes that share one must not run at the same time. Each owns the PeerMessages that it is given,
// with their fetches and answers: the caller must not read them again, or give one twice.
// A nil *Spares keeps nothing.
type Spares struct {
	messages spare[PeerMessage]
	fetches  spare[kmsg.FetchRequest]
	answers  spare[kmsg.FetchResponse]
}

// KeepAnswer takes the answer to a fetch that its reader is done with. The record batches in it
// stay as they are.
func (s *Spares) KeepAnswer(resp *kmsg.FetchResponse) {
	if s != nil {
		s.answers.keep(resp)
	}
}

func (s *Spares) keepFetch(req *kmsg.FetchRequest) {
	if s != nil {
		s.fetches.keep(req)
	}
}

func (s *Spares) keepMessage(m *PeerMessage) {
	if s != nil {
		s.messages.keep(m)
	}
}

func (s *Spares) message() *PeerMessage {
	if s == nil {
		return new(PeerMessage)
	}
	return s.messages.take()
}

// The partitions of all topics of a fetch or an answer lie in one array. The first topic's slice
// has all its capacity, so the array is found again when the message comes back.

// fetch returns a fetch without topics, and that array with so many partitions, of any content.
func (s *Spares) fetch(partitions int) (req *kmsg.FetchRequest, room []kmsg.FetchRequestTopicPartition) {
	if s == nil {
		req = new(kmsg.FetchRequest)
	} else if req = s.fetches.take(); len(req.Topics) > 0 {
		room = req.Topics[0].Partitions
	}
	*req = kmsg.FetchRequest{Topics: req.Topics[:0]}
	req.Default()
	return req, resized(room, partitions)
}

// answer returns an answer to a fetch with as many topics, and that array with so many partitions.
// Topics and partitions have any content.
func (s *Spares) answer(to *kmsg.FetchRequest, partitions int) (resp *kmsg.FetchResponse, room []kmsg.FetchResponseTopicPartition) {
	if s == nil {
		resp = new(kmsg.FetchResponse)
	} else if resp = s.answers.take(); len(resp.Topics) > 0 {
		room = resp.Topics[0].Partitions
	}
	*resp = kmsg.FetchResponse{Version: to.Version, Topics: resized(resp.Topics, len(to.Topics))}
	return resp, resized(room, partitions)
}

// resized returns a slice of n elements, in the same array if that is large enough. It is never
// nil.
func resized[T any](s []T, n int) []T {
	if s == nil || cap(s) < n {
		return make([]T, n)
	}
	return s[:n]
}

// spare is a list of unused values. The last one comes back first: it is still in the processor's
// cache.
type spare[T any] []*T

// maxSpare bounds such a list. Few values of a kind are in use at a time.
const maxSpare = 64

// take returns a value as it was left, or a new one.
func (s *spare[T]) take() *T {
	last := len(*s) - 1
	if last < 0 {
		return new(T)
	}
	v := (*s)[last]
	*s = (*s)[:last]
	return v
}

func (s *spare[T]) keep(v *T) {
	if len(*s) < maxSpare {
		*s = append(*s, v)
	}
}

// emptied returns a list without its elements, for use again.
func emptied[T any](list []T) []T {
	clear(list)
	return list[:0]
}
