package request

import "github.com/twmb/franz-go/pkg/kmsg"

// SaslHandshake chooses the mechanism of a login. The response lists the mechanisms that the
// listener offers. A listener without SASL responds with ILLEGAL_SASL_STATE.
//
//   - v1: the login continues with SaslAuthenticate (KIP-152). After v0, raw tokens follow.

// SASLHandshake begins a login with a mechanism, such as "PLAIN".
func SASLHandshake(mechanism string) *kmsg.SASLHandshakeRequest {
	return &kmsg.SASLHandshakeRequest{Mechanism: mechanism}
}
