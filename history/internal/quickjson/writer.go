package quickjson

import (
	"bytes"
	"encoding"
	"encoding/json"
	"reflect"
	"strconv"
	"unicode/utf8"
)

// Writer appends JSON to Data. If it has Failed, what it appended is of no use.
type Writer struct {
	Data       []byte
	EscapeHTML bool // as json.Marshal does
	Failed     bool
}

// Marshal is json.Marshal for a struct.
func Marshal[T any](from *T) ([]byte, error) {
	const usual = 512
	v, w := reflect.ValueOf(from).Elem(), Writer{Data: make([]byte, 0, usual), EscapeHTML: true}
	if w.Object(FieldsOf(v.Type()), v); w.Failed {
		return json.Marshal(from)
	}
	return w.Data, nil
}

// Literal appends text that is JSON already.
func (w *Writer) Literal(text string) { w.Data = append(w.Data, text...) }

// Object appends a struct.
func (w *Writer) Object(fields *Fields, v reflect.Value) {
	w.Data = append(w.Data, '{')
	w.Fields(fields, v)
	w.Data = append(w.Data, '}')
}

// Fields appends the fields of a struct to an object that is open.
func (w *Writer) Fields(fields *Fields, v reflect.Value) {
	w.Failed = w.Failed || fields.unknown
	for i := range fields.list {
		f := &fields.list[i]
		x := f.in(v)
		if f.omitEmpty && empty(f.kind, x) || f.omitZero && f.kind != reflect.Invalid && x.IsZero() {
			continue
		}
		if w.Data[len(w.Data)-1] == '{' {
			w.Literal(f.key[1:])
		} else {
			w.Literal(f.key)
		}
		if !f.quoted {
			w.value(&f.shape, x)
			continue
		}
		w.Data = append(w.Data, '"')
		w.value(&f.shape, x)
		w.Data = append(w.Data, '"')
	}
}

func empty(kind reflect.Kind, v reflect.Value) bool {
	switch kind {
	case reflect.Bool:
		return !v.Bool()
	case reflect.Int64:
		return v.Int() == 0
	case reflect.Uint64:
		return v.Uint() == 0
	case reflect.String, reflect.Slice, reflect.Map:
		return v.Len() == 0
	case reflect.Pointer:
		return v.IsNil()
	}
	return false
}

func (w *Writer) value(s *shape, v reflect.Value) {
	switch {
	case s.kind == reflect.Int64:
		w.Data = strconv.AppendInt(w.Data, v.Int(), 10)
	case s.kind == reflect.Uint64:
		w.Data = strconv.AppendUint(w.Data, v.Uint(), 10)
	case s.kind == reflect.String:
		w.Text(v.String())
	case s.kind == reflect.Bool:
		w.Data = strconv.AppendBool(w.Data, v.Bool())
	case s.kind == spelled:
		text, err := v.Interface().(encoding.TextMarshaler).MarshalText()
		w.Failed = w.Failed || err != nil
		w.Text(string(text))
	case s.kind == reflect.Struct:
		w.Object(s.fields, v)
	case s.elem == nil:
		w.Failed = true
	case v.IsNil():
		w.Literal("null")
	case s.kind == reflect.Pointer:
		w.value(s.elem, v.Elem())
	default:
		w.Data = append(w.Data, '[')
		for i := range v.Len() {
			if i > 0 {
				w.Data = append(w.Data, ',')
			}
			w.value(s.elem, v.Index(i))
		}
		w.Data = append(w.Data, ']')
	}
}

// plain marks the bytes that stand for themselves in a string, and html those that EscapeHTML
// takes from them.
var plain, html = func() (plain, html [256]bool) {
	for b := ' '; b < utf8.RuneSelf; b++ {
		plain[b], html[b] = b != '"' && b != '\\', b == '<' || b == '>' || b == '&'
	}
	return plain, html
}()

// Text appends a string. Bytes that are not UTF-8 become the replacement character.
func (w *Writer) Text(s string) {
	for i := range len(s) {
		if !plain[s[i]] || html[s[i]] && w.EscapeHTML {
			w.escaped(s)
			return
		}
	}
	w.Data = append(append(append(w.Data, '"'), s...), '"')
}

func (w *Writer) escaped(s string) {
	var text bytes.Buffer
	e := json.NewEncoder(&text)
	e.SetEscapeHTML(w.EscapeHTML)
	if e.Encode(s) != nil {
		w.Failed = true
	}
	w.Data = append(w.Data, bytes.TrimSpace(text.Bytes())...)
}
