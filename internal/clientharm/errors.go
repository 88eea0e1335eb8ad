package clientharm

import (
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// OfError is the consequence of the code got, where Kafka gives want. 0 stands for success.
func OfError(request kmsg.Key, got, want int16) Consequence {
	return unknown
}

// OfClosedConnection is the consequence of a closed connection, where Kafka gives the code want.
func OfClosedConnection(request kmsg.Key, want int16) Consequence {
	return unknown
}

// OfSilence is the consequence of a request that gets no response.
func OfSilence(request kmsg.Key) Consequence {
	return unknown
}

// OfUnreadable is the consequence of a response whose bytes do not fit its version.
func OfUnreadable(request kmsg.Key) Consequence {
	return unknown
}

// Recovers reports whether every client gets over one such error, unseen by its application.
func Recovers(request kmsg.Key, code int16) bool {
	return kerr.TypedErrorForCode(code).Retriable
}

// Sent reports whether a supported client sends this version to a server whose newest is newest.
func Sent(request kmsg.Key, version, newest int16) bool {
	return true
}
