package client

import (
	"errors"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/request"
	"soak/workloads/lane"
	"soak/workloads/protocol"
)

// ErrUnserved says that the server knows no fitting version of a request.
var ErrUnserved = lane.Unsent(errors.New("the server does not know the request"))

// CodeError turns an error code into an error. It returns nil for 0.
func CodeError(code int16) error {
	if code == protocol.CodeNone {
		return nil
	}
	return &protocol.BrokerError{Code: code}
}

// Is reports whether err is the CodeError of one of these codes.
func Is(err error, codes ...*kerr.Error) bool {
	e, ok := errors.AsType[*protocol.BrokerError](err)
	return ok && slices.ContainsFunc(codes, func(k *kerr.Error) bool { return k.Code == e.Code })
}

// MainCode returns the first error code in a coordinator's response, or 0. It prefers any other
// code to OPERATION_NOT_ATTEMPTED, which only says that another partition has failed.
func MainCode(resp kmsg.Response) int16 {
	var code int16
	for _, code = range request.Codes(resp) {
		if code != kerr.OperationNotAttempted.Code {
			break
		}
	}
	return code
}

// Retriable reports whether an error code asks for the same request again.
func Retriable(code int16) bool {
	return code == kerr.ConcurrentTransactions.Code || kerr.IsRetriable(kerr.ErrorForCode(code))
}
