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
