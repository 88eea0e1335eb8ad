package request

import "github.com/twmb/franz-go/pkg/kmsg"

// InVersion sets the version of a request, and returns the request.
func InVersion[R kmsg.Request](version int16, req R) R {
	req.SetVersion(version)
	return req
}

// As gives a response its type. It takes the two results of a call that sends a request.
//
//	meta, err := request.As[*kmsg.MetadataResponse](broker.Request(ctx, request.Metadata()))
func As[R kmsg.Response](resp kmsg.Response, err error) (R, error) {
	if err != nil {
		var none R
		return none, err
	}
	return resp.(R), nil
}

// Text reads a nullable string field, such as an instance ID. Null is "".
func Text(s *string) string {
	if s == nil {
		return ""
	}
	return *s
}

// nullIfEmpty is the value of a nullable string field: the reverse of Text.
func nullIfEmpty(s string) *string {
	if s == "" {
		return nil
	}
	return &s
}
