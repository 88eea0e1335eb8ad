package families

import (
	"math/rand/v2"
	"reflect"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/schema"
)

const (
	// One request in so many is odd, and one field in so many of that one ignores its role.
	oddRequestOneIn, oddFieldOneIn = 3, 5
	secondItemOneIn, mostOddItems  = 4, 3
)

// role draws the ordinary values of a field.
type role struct {
	// draw returns a value of the field's type, or of one that converts to it; nil is null. For an
	// array it may also return one element, or a length.
	draw func(*drawing) any
	// isFixed keeps free draws from the field.
	isFixed bool
}

// roles are by a field's name in kmsg, or by "Parent.Field".
type roles map[string]role

// length is the number of an array's elements, which are then drawn one by one.
type length int

func drawn(draw func(*drawing) any) role { return role{draw: draw} }

func oneOf(values ...any) role {
	return drawn(func(d *drawing) any { return pick(d.Rand, values) })
}

func fixed(r role) role {
	r.isFixed = true
	return r
}

func always(value any) role { return fixed(oneOf(value)) }

var rarely = drawn(func(d *drawing) any { return d.oneIn(8) })

func pick[T any](r *rand.Rand, values []T) T { return values[r.IntN(len(values))] }

// drawing is the state of one request's draw.
type drawing struct {
	*rand.Rand
	// The request is routed by these, so they are drawn first.
	broker, partition int32
	group             string

	roles []roles // the first one that has a field counts
	isOdd bool
	// oddFields have values that no careful client would send.
	oddFields []string
	// oddValues has the values of odd fields, as far as they are known. It changes no finding's name.
	oddValues map[string]reflect.Value
	// last has the latest value of each field, for roles that depend on an earlier one.
	last map[string]any
}

func (d *drawing) oneIn(n int) bool { return d.IntN(n) == 0 }

// request draws each field that a version has.
func (d *drawing) request(key kmsg.Key, version int16) kmsg.Request {
	d.isOdd, d.last = d.oneIn(oddRequestOneIn), map[string]any{}
	d.oddValues = map[string]reflect.Value{}
	req := key.Request()
	req.SetVersion(version)
	d.fillStruct(reflect.ValueOf(req).Elem(), schema.Of(req), "")
	return req
}

func (d *drawing) fillStruct(v reflect.Value, layout *schema.StructLayout, parent string) {
	for _, f := range layout.Fields {
		// kmsg writes a tagged field in each flexible version, also in those that lack it.
		if !slices.Contains(layout.Untagged, f) {
			continue
		}
		r := d.roleOf(parent, f.Name)
		isOdd := !r.isFixed && d.isOdd && d.oneIn(oddFieldOneIn)
		if isOdd {
			r = role{}
			d.oddFields = append(d.oddFields, f.Name)
			d.oddValues[f.Name] = v.Field(f.Index)
		}
		d.fill(v.Field(f.Index), f, r, isOdd)
		d.last[f.Name] = v.Field(f.Index).Interface()
	}
}

func (d *drawing) roleOf(parent, field string) role {
	for _, table := range d.roles {
		for _, name := range []string{parent + "." + field, field} {
			if r, has := table[name]; has {
				return r
			}
		}
	}
	return role{}
}

// fill draws freely if the role is empty.
func (d *drawing) fill(v reflect.Value, f *schema.Field, r role, isOdd bool) {
	switch {
	case f.Kind == schema.Array:
		d.fillArray(v, f, r, isOdd)
	case r.draw != nil:
		assign(v, r.draw(d))
	case f.Kind == schema.Struct:
		v.Set(schema.NewDefault(v.Type()))
		d.fillStruct(v, f.Layout, f.Name)
	case f.Kind == schema.NullableStruct:
		if d.oneIn(2) {
			v.Set(schema.NewDefault(v.Type().Elem()).Addr())
			d.fillStruct(v.Elem(), f.Layout, f.Name)
		}
	case isOdd:
		assign(v, d.odd(v.Type()))
	default:
		assign(v, d.free(v.Type()))
	}
}

func (d *drawing) fillArray(v reflect.Value, f *schema.Field, r role, isOdd bool) {
	count := 1
	if d.oneIn(secondItemOneIn) {
		count = 2
	}
	if r.draw != nil {
		value := r.draw(d)
		n, isLength := value.(length)
		switch {
		case isLength:
			count, r = int(n), role{}
		case value == nil || reflect.TypeOf(value) == v.Type():
			assign(v, value)
			return
		case f.Struct() != nil: // the role is meant for an array of the same name in another request
			r = role{}
		}
	}
	if isOdd {
		count = d.IntN(mostOddItems + 1)
	}
	v.Set(reflect.MakeSlice(v.Type(), count, count))
	for i := range count {
		d.fill(v.Index(i), f.Element, r, isOdd)
	}
}

// assign panics if a role's value does not fit its field, which the tests of the table show.
func assign(field reflect.Value, value any) {
	if value == nil {
		field.SetZero()
		return
	}
	given := reflect.ValueOf(value)
	if field.Kind() == reflect.Pointer && given.Kind() != reflect.Pointer {
		field.Set(reflect.New(field.Type().Elem()))
		field = field.Elem()
	}
	field.Set(given.Convert(field.Type()))
}
