package families

import (
	"maps"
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
	source *rand.PCG // of Rand
	// The request is routed by these, so they are drawn first.
	broker, partition int32
	group             string

	roles []roles // the first one that has a field counts
	isOdd bool
	// isPlain forbids all odd values.
	isPlain bool
	// fieldSeeds has the state of source before each draw of a field. A plain drawing takes them
	// back in the same order, and so repeats the values that were not odd.
	fieldSeeds map[string][]rand.PCG
	// oddFields have values that no careful client would send.
	oddFields []string
	// oddValues has the values of odd fields, as far as they are known. It changes no finding's name.
	oddValues map[string]reflect.Value
	// last has the latest value of each field, for roles that depend on an earlier one.
	last map[string]any
}

func (d *drawing) oneIn(n int) bool { return d.IntN(n) == 0 }

// plain returns a drawing for the same broker and objects that draws no odd value.
func (d *drawing) plain(source *rand.PCG) *drawing {
	plain := *d
	plain.Rand, plain.source = rand.New(source), source
	plain.isOdd, plain.isPlain, plain.fieldSeeds = false, true, nil
	plain.oddFields, plain.oddValues, plain.last = nil, map[string]reflect.Value{}, maps.Clone(d.last)
	return &plain
}

// withoutOddFields returns the drawing that repeats this one's request with ordinary values.
func (d *drawing) withoutOddFields() *drawing {
	plain := d.plain(new(*d.source))
	plain.fieldSeeds = d.fieldSeeds
	return plain
}

// seedField records the seed of a field's value, or in a plain drawing restores it.
func (d *drawing) seedField(name string) {
	seeds := d.fieldSeeds[name]
	if !d.isPlain {
		d.fieldSeeds[name] = append(seeds, *d.source)
	} else if len(seeds) > 0 {
		*d.source, d.fieldSeeds[name] = seeds[0], seeds[1:]
	}
}

// request draws each field that a version has.
func (d *drawing) request(key kmsg.Key, version int16) kmsg.Request {
	d.isOdd, d.last = !d.isPlain && d.oneIn(oddRequestOneIn), map[string]any{}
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
		field, r := v.Field(f.Index), d.roleOf(parent, f.Name)
		ignoresRole := !r.isFixed && d.isOdd && d.oneIn(oddFieldOneIn)
		d.seedField(parent + "." + f.Name)
		if ignoresRole {
			d.fillWithoutRole(field, f, r)
		} else {
			d.fill(field, f, r, false)
		}
		d.last[f.Name] = field.Interface()
	}
}

// fillWithoutRole draws any value, and notes the field as odd unless clients send that value.
func (d *drawing) fillWithoutRole(v reflect.Value, f *schema.Field, r role) {
	usual := v.Interface()
	d.fill(v, f, role{}, true)
	if !d.clientsSend(v, f, r, usual) {
		d.oddFields = append(d.oddFields, f.Name)
		d.oddValues[f.Name] = v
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
		case isForOtherArray(value, v, f):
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

// isForOtherArray reports whether a role has drawn a plain element for an array of structs. It is
// then meant for an array of the same name in another request.
func isForOtherArray(value any, v reflect.Value, f *schema.Field) bool {
	_, isLength := value.(length)
	fitsArray := isLength || value == nil || reflect.TypeOf(value) == v.Type()
	return f.Kind == schema.Array && f.Struct() != nil && !fitsArray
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
