package families

import (
	"reflect"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/request"
)

// outcome is what a client knows of a change after its request.
type outcome int

const (
	accepted outcome = iota
	refused
	// unclear: some of it may have been done. It comes before any later change.
	unclear
	// unanswered: it may be done at any time.
	unanswered
)

// unclearCodes may come after the change was written.
var unclearCodes = []*kerr.Error{
	kerr.UnknownServerError, kerr.RequestTimedOut, kerr.NetworkException, kerr.KafkaStorageError,
	kerr.NotController, kerr.NotCoordinator, kerr.CoordinatorNotAvailable, kerr.CoordinatorLoadInProgress,
	kerr.NotLeaderForPartition, kerr.NotEnoughReplicasAfterAppend,
}

func outcomeOf(resp kmsg.Response) outcome {
	if resp == nil {
		return unanswered
	}
	codes := request.Codes(resp)
	if len(codes) == 0 {
		return accepted
	}
	isUnclear := slices.ContainsFunc(unclearCodes, func(e *kerr.Error) bool { return slices.Contains(codes, e.Code) })
	if isUnclear || acceptsAnItem(reflect.ValueOf(resp).Elem()) {
		return unclear
	}
	return refused
}

// acceptsAnItem reports whether a part of a response has an innermost item without an error code.
func acceptsAnItem(part reflect.Value) bool {
	if code := part.FieldByName("ErrorCode"); code.IsValid() && code.Int() != 0 {
		return false
	}
	hasItems := false
	for i := range part.NumField() {
		items := part.Field(i)
		if items.Kind() != reflect.Slice || !hasCodes(items.Type().Elem()) {
			continue
		}
		hasItems = true
		for j := range items.Len() {
			if acceptsAnItem(items.Index(j)) {
				return true
			}
		}
	}
	return !hasItems
}

func hasCodes(t reflect.Type) bool {
	if t.Kind() != reflect.Struct {
		return false
	}
	for field := range t.Fields() {
		if field.Name == "ErrorCode" || field.Type.Kind() == reflect.Slice && hasCodes(field.Type.Elem()) {
			return true
		}
	}
	return false
}
