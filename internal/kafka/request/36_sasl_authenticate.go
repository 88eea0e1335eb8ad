package request

import "github.com/twmb/franz-go/pkg/kmsg"

// SaslAuthenticate carries one step of a login, after SaslHandshake (KIP-152).
//
//   - v1: the response says when the client must log in again (KIP-368).

// SASLAuthenticate sends the mechanism's next message.
func SASLAuthenticate(message []byte) *kmsg.SASLAuthenticateRequest {
	return &kmsg.SASLAuthenticateRequest{SASLAuthBytes: message}
}
