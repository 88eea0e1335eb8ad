// Package show writes a request or a response on one line, for findings. The probe and the request
// families call it. It leaves out defaults and cuts long values, so its text cannot be read back.
package show

import (
	"fmt"
	"math"
	"reflect"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/schema"
)

// Bounds of what a report shows of a message.
const (
	shownItems = 3
	shownBytes = 64
)

// firstWithAutoFlag is the version of Metadata from which a client can forbid auto-creation.
const firstWithAutoFlag = 4

// Request shows only the fields that the request's version has.
func Request(req kmsg.Request) string {
	sent := kmsg.RequestForKey(req.Key())
	sent.SetVersion(req.GetVersion())
	if sent.ReadFrom(req.AppendTo(nil)) != nil {
		sent = req
	}
	fields := show(reflect.ValueOf(sent))
	if m, is := sent.(*kmsg.MetadataRequest); is && m.Version >= firstWithAutoFlag && !m.AllowAutoTopicCreation && len(m.Topics) > 0 {
		fields = strings.TrimSuffix(fields, "}") + ", AllowAutoTopicCreation: false}"
	}
	return fmt.Sprintf("%s v%d %s", kmsg.NameForKey(req.Key()), req.GetVersion(), fields)
}

// Response shows the bytes of a response that cannot be read.
func Response(resp kmsg.Response, raw []byte) string {
	switch {
	case resp != nil:
		return show(reflect.ValueOf(resp))
	case len(raw) > shownBytes:
		return fmt.Sprintf("%d bytes: % x …", len(raw), raw[:shownBytes])
	case len(raw) > 0:
		return fmt.Sprintf("%d bytes: % x", len(raw), raw)
	}
	return "none"
}

// Value shows one field of a message.
func Value(v reflect.Value) string { return show(v) }

// alwaysShown are the fields whose default says something.
var alwaysShown = []string{"Partition", "Offset", "BaseOffset", "FetchOffset", "HighWatermark", "Acks", "Commit", "ApiKey", "MaxVersion", "Leader"}

func show(v reflect.Value) string {
	switch v.Kind() {
	case reflect.Pointer:
		if v.IsNil() {
			return "null"
		}
		return show(v.Elem())
	case reflect.String:
		return fmt.Sprintf("%.200q", v.String())
	case reflect.Array:
		return fmt.Sprintf("%x", v.Interface())
	case reflect.Slice:
		return showList(v)
	case reflect.Struct:
		return showFields(v)
	}
	return fmt.Sprint(v.Interface())
}

func showList(v reflect.Value) string {
	if v.Type().Elem().Kind() == reflect.Uint8 {
		return showBytes(v.Bytes())
	}
	var items []string
	for i := range min(v.Len(), shownItems) {
		items = append(items, show(v.Index(i)))
	}
	if v.Len() > shownItems {
		items = append(items, fmt.Sprintf("and %d more", v.Len()-shownItems))
	}
	return "[" + strings.Join(items, ", ") + "]"
}

// showBytes adds who has written a batch, if that is an idempotent producer.
func showBytes(raw []byte) string {
	var b kmsg.RecordBatch
	if b.ReadFrom(raw) != nil || b.Magic != 2 || b.ProducerID < 0 {
		return fmt.Sprintf("%d bytes", len(raw))
	}
	return fmt.Sprintf("%d bytes (producer %d, epoch %d, sequence %d)", len(raw), b.ProducerID, b.ProducerEpoch, b.FirstSequence)
}

func showFields(v reflect.Value) string {
	usual := schema.NewDefault(v.Type())
	var fields []string
	for i := range v.NumField() {
		name, value := v.Type().Field(i).Name, v.Field(i)
		switch {
		case name == "Version" || name == "UnknownTags" || !value.CanInterface():
		case value.Kind() == reflect.Slice && value.Len() == 0:
		case reflect.DeepEqual(value.Interface(), usual.Field(i).Interface()) && !slices.Contains(alwaysShown, name):
		case name == "HighWatermark" && value.Int() == math.MaxInt64: // a request's, for followers
		case name == "ErrorCode":
			fields = append(fields, name+": "+Code(int16(value.Int())))
		default:
			fields = append(fields, name+": "+show(value))
		}
	}
	return "{" + strings.Join(fields, ", ") + "}"
}

// Code names an error code.
func Code(code int16) string {
	switch err := kerr.TypedErrorForCode(code); {
	case err == nil:
		return "NONE"
	case err.Code != code:
		return fmt.Sprintf("the unknown error code %d", code)
	default:
		return err.Message
	}
}
