package request

import "github.com/twmb/franz-go/pkg/kmsg"

// SASLHandshake begins a login with a mechanism, such as "PLAIN". The response lists the mechanisms
// that the listener offers. A listener without SASL responds with ILLEGAL_SASL_STATE.
//
// After version 1, the login continues with SASLAuthenticate (KIP-152).
func SASLHandshake(mechanism string) *kmsg.SASLHandshakeRequest {
	return &kmsg.SASLHandshakeRequest{Mechanism: mechanism}
}
