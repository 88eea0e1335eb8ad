package schema

import (
	"bytes"
	"reflect"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// sampleMessage is a message whose fields are changed one by one. Its version has a field if
// changing that field changes the encoded message.
type sampleMessage struct{ Message }

// learnMessage finds the layout of a message. It takes only the type and version from m.
func learnMessage(m Message) *StructLayout {
	body := NewDefault(reflect.TypeOf(m).Elem())
	sample := sampleMessage{body.Addr().Interface().(Message)}
	sample.SetVersion(m.GetVersion())
	return sample.learnStruct(body)
}

// learnStruct finds the fields of a struct inside the sample. It leaves the struct as it was.
func (s sampleMessage) learnStruct(v reflect.Value) *StructLayout {
	layout := &StructLayout{Tagged: map[uint32]*Field{}}
	original := reflect.ValueOf(v.Interface())
	before := s.AppendTo(nil)
	tagCountAt := s.findTagCount(v)
	for i := range v.NumField() {
		name := v.Type().Field(i).Name
		isMessageVersion := name == "Version" && v.Addr().Interface() == s.Message
		if isMessageVersion || name == "UnknownTags" {
			continue
		}
		change(v.Field(i))
		after := s.AppendTo(nil)
		if !bytes.Equal(before, after) {
			// The field stays changed while it is learned: kmsg omits a tagged field's default.
			field := s.learnField(name, v.Field(i))
			field.Index = i
			layout.Fields = append(layout.Fields, field)
			if firstDifference(before, after) == tagCountAt {
				tag := uint32(after[tagCountAt+1]) // Kafka's tags fit in one byte
				layout.Tagged[tag] = field
			} else {
				layout.Untagged = append(layout.Untagged, field)
			}
		}
		v.Set(original)
	}
	return layout
}

// learnField describes a value inside the sample by its Go type. It gives arrays and pointers
// some content, so that the structs inside them are encoded.
func (s sampleMessage) learnField(name string, v reflect.Value) *Field {
	t := v.Type()
	field := &Field{Name: name, Size: int(t.Size())}
	switch {
	case t.Kind() == reflect.String, t == reflect.TypeFor[*string]():
		field.Kind = String
	case t == reflect.TypeFor[[]byte]():
		field.Kind = Bytes
	case t.Kind() == reflect.Slice:
		appendDefault(v)
		field.Kind = Array
		field.Element = s.learnField(name, v.Index(0))
	case t.Kind() == reflect.Pointer:
		v.Set(NewDefault(t.Elem()).Addr())
		field.Kind = NullableStruct
		field.Layout = s.learnStruct(v.Elem())
	case t.Kind() == reflect.Struct:
		field.Kind = Struct
		field.Layout = s.learnStruct(v)
	default:
		field.Kind = Fixed
	}
	return field
}

// findTagCount returns the position, in the encoded sample, of the byte that counts a struct's
// tagged fields. It adds a tag to the struct and looks which byte changes. It returns -1 if the
// struct can have no tagged fields.
func (s sampleMessage) findTagCount(v reflect.Value) int {
	unknownTags := v.FieldByName("UnknownTags")
	if !unknownTags.IsValid() || !s.IsFlexible() {
		return -1
	}
	const unusedTag = 127
	before := s.AppendTo(nil)
	unknownTags.Addr().Interface().(*kmsg.Tags).Set(unusedTag, nil)
	position := firstDifference(before, s.AppendTo(nil))
	unknownTags.SetZero()
	if before[position] != 0 {
		// The struct is inside a tagged field, whose size has changed. Kafka nests no tags.
		return -1
	}
	return position
}

// firstDifference returns the number of bytes that a and b have in common at their start.
func firstDifference(a, b []byte) int {
	i := 0
	for i < min(len(a), len(b)) && a[i] == b[i] {
		i++
	}
	return i
}

// change gives v a different value. It writes to no memory that a copy of v shares.
func change(v reflect.Value) {
	switch kind := v.Kind(); {
	case v.CanInt():
		v.SetInt(v.Int() + 1)
	case v.CanUint():
		v.SetUint(v.Uint() + 1)
	case v.CanFloat():
		v.SetFloat(v.Float() + 1)
	case kind == reflect.Bool:
		v.SetBool(!v.Bool())
	case kind == reflect.String:
		v.SetString(v.String() + "x")
	case kind == reflect.Array:
		change(v.Index(0))
	case kind == reflect.Slice:
		appendDefault(v)
	case kind == reflect.Pointer && v.IsNil():
		v.Set(NewDefault(v.Type().Elem()).Addr())
		change(v.Elem())
	case kind == reflect.Pointer:
		v.SetZero()
	case kind == reflect.Struct && v.Type() != reflect.TypeFor[kmsg.Tags]():
		for i := range v.NumField() {
			change(v.Field(i))
		}
	}
}

// appendDefault replaces a slice with a copy that has one more element.
func appendDefault(slice reflect.Value) {
	clipped := slice.Slice3(0, slice.Len(), slice.Len())
	slice.Set(reflect.Append(clipped, NewDefault(slice.Type().Elem())))
}
