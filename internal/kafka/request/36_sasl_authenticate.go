package request

import "github.com/twmb/franz-go/pkg/kmsg"

// SASLAuthenticate sends the next message of a login, after SASLHandshake (KIP-152). From version 1
// on, the response says when the client must log in again (KIP-368).
func SASLAuthenticate(message []byte) *kmsg.SASLAuthenticateRequest {
	return &kmsg.SASLAuthenticateRequest{SASLAuthBytes: message}
}
