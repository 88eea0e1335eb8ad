package history

import (
	"encoding/json"
	"reflect"

	"soak/history/internal/quickjson"
)

// Records are written and read by quickjson. What it fails on is left to encoding/json.

// operationFields lack the payload from the table, which is the last field. Its type is known only
// by its kind.
var operationFields = quickjson.FieldsOf(reflect.TypeFor[Operation]()).Without("payload")

const payloadKey = `,"payload":{`

// AppendOperation appends what json.Marshal gives for an operation, in a fraction of the time.
func AppendOperation(buf []byte, op *Operation) ([]byte, error) {
	w := quickjson.Writer{Data: append(buf, '{'), EscapeHTML: true}
	w.Fields(operationFields, reflect.ValueOf(op).Elem())
	if op.Tagged != nil {
		p := reflect.ValueOf(op.Tagged.Payload)
		if p.Kind() != reflect.Pointer || p.IsNil() {
			return appendSlowly(buf, op)
		}
		w.Literal(payloadKey)
		w.Text(string(op.Tagged.Payload.PayloadKind()))
		w.Literal(":")
		w.Object(quickjson.FieldsOf(p.Type().Elem()), p.Elem())
		w.Literal("}")
	}
	if w.Failed {
		return appendSlowly(buf, op)
	}
	return append(w.Data, '}'), nil
}

func appendSlowly(buf []byte, op *Operation) ([]byte, error) {
	line, err := json.Marshal(op)
	return append(buf, line...), err
}

// quickOperation reads an operation as AppendOperation wrote it. It returns nil for other lines.
func quickOperation(line []byte) *Operation {
	op, r := new(Operation), quickjson.NewReader(line)
	r.Expect("{")
	r.Fields(operationFields, reflect.ValueOf(op).Elem())
	if op.Outcome != "" && r.Has(payloadKey) { // its comma needs a field before it
		op.Tagged = Tag(PayloadKind(r.Text()).empty())
		r.Expect(":")
		if p := reflect.ValueOf(op.Tagged.Payload); p.Kind() == reflect.Pointer {
			r.Object(quickjson.FieldsOf(p.Type().Elem()), p.Elem())
		} else {
			r.Fail()
		}
		r.Expect("}")
	}
	if r.Expect("}"); !r.Close() {
		return nil
	}
	return op
}

// quickEvent reads an event as AppendEvent or AppendLogLine wrote it. The bool is false for other
// lines.
func quickEvent(line []byte) (e Event, ok bool) {
	r := quickjson.NewReader(line)
	timeKey := `,"time":`
	if r.Expect("{"); r.Has(`"time":`) {
		r.Text()
		r.Expect(`,"level":`)
		r.Text()
		r.Expect(`,"msg":`)
		r.Text()
		r.Expect(",")
		timeKey = `,"t":`
	}
	r.Expect(`"event":`)
	kind, known := kinds[string(r.Text())]
	r.Expect(`,"node":`)
	e.Node = int32(r.Uint(31))
	r.Expect(`,"boot":`)
	e.Boot = r.Uint(64)
	r.Expect(`,"seq":`)
	e.Seq = r.Uint(64)
	r.Expect(timeKey)
	e.Time = r.Int(64)
	if known {
		body := reflect.New(kind)
		r.Fields(quickjson.FieldsOf(kind), body.Elem())
		e.Body = body.Interface().(Body)
	}
	r.Expect("}")
	return e, r.Close() && known
}
