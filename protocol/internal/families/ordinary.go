package families

import (
	"math/rand/v2"
	"reflect"
	"slices"

	"soak/internal/kafka/schema"
)

// A field that ignores its role may still get a value that clients send. A failure of its request
// would then harm ordinary clients, so it must not count as odd.

// roleSamples is how many of a role's values are compared with a drawn one. No role has more than
// a dozen, apart from those that are random.
const roleSamples = 100

// clientsSend reports whether a freely drawn value is an ordinary one for its field. usual is the
// protocol's default.
func (d *drawing) clientsSend(v reflect.Value, f *schema.Field, r role, usual any) bool {
	if v.Kind() == reflect.Bool {
		return true
	}
	sampler := d.plain(rand.NewPCG(0, 0))
	if r.draw == nil || isForOtherArray(r.draw(sampler), v, f) {
		isDefault := v.CanInt() && v.Int() != 0 && v.Interface() == usual
		return isDefault || isFree(v)
	}
	for range roleSamples {
		sample := reflect.New(v.Type()).Elem()
		sampler.fill(sample, f, r, false)
		if reflect.DeepEqual(sample.Interface(), v.Interface()) {
			return true
		}
	}
	return false
}

// isFree reports whether a field without a role may have the value in an ordinary request. The
// fields of a struct are judged one by one.
func isFree(v reflect.Value) bool {
	switch {
	case v.CanInt():
		return 1 <= v.Int() && v.Int() <= highestFree
	case v.Kind() == reflect.String:
		return !slices.Contains(edgeTexts, v.String())
	case v.Kind() == reflect.Pointer:
		return v.IsNil() || isFree(v.Elem())
	case v.Kind() == reflect.Slice && v.Type().Elem().Kind() != reflect.Uint8:
		for _, element := range v.Seq2() {
			if !isFree(element) {
				return false
			}
		}
		return v.Len() > 0
	}
	return v.Kind() == reflect.Struct || (!v.CanFloat() && !v.IsZero())
}
