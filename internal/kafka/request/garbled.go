package request

import "github.com/twmb/franz-go/pkg/kmsg"

// Garbled has a well-formed header with any key and version, and any bytes as its body. A server
// may close the connection, or respond with an error. The response cannot be read.
func Garbled(key kmsg.Key, version int16, body []byte) kmsg.Request {
	return &garbledRequest{MetadataRequest: kmsg.MetadataRequest{Version: version}, key: key, body: body}
}

type garbledRequest struct {
	kmsg.MetadataRequest
	key  kmsg.Key
	body []byte
}

func (r *garbledRequest) Key() int16                 { return int16(r.key) }
func (r *garbledRequest) IsFlexible() bool           { return false }
func (r *garbledRequest) AppendTo(dst []byte) []byte { return append(dst, r.body...) }
