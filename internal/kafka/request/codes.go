package request

import (
	"reflect"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Codes lists the error codes of a response but 0, at whatever level its version keeps them. The
// code of a whole comes before those of its parts.
func Codes(resp kmsg.Response) []int16 {
	return appendCodes(nil, reflect.Indirect(reflect.ValueOf(resp)))
}

// appendCodes walks a response or a part of it, and appends each field ErrorCode that is not 0.
func appendCodes(codes []int16, v reflect.Value) []int16 {
	switch {
	case v.Kind() == reflect.Struct:
		for i := range v.NumField() {
			f := v.Field(i)
			isSet := f.Kind() == reflect.Int16 && f.Int() != 0
			if isSet && v.Type().Field(i).Name == "ErrorCode" { // the name is slow to get
				codes = append(codes, int16(f.Int()))
			}
		}
		for i := range v.NumField() {
			codes = appendCodes(codes, v.Field(i))
		}
	case v.Kind() == reflect.Slice && v.Type().Elem().Kind() == reflect.Struct:
		for i := range v.Len() {
			codes = appendCodes(codes, v.Index(i))
		}
	}
	return codes
}

// Code is the first of Codes, or 0.
func Code(resp kmsg.Response) int16 {
	if codes := Codes(resp); codes != nil {
		return codes[0]
	}
	return 0
}

// Err is why a request got no response, or else the *kerr.Error of its Code.
func Err(resp kmsg.Response, lost error) error {
	if lost != nil {
		return lost
	}
	return kerr.ErrorForCode(Code(resp))
}
