package yamlfile

import "fmt"

// Field describes a field, for the manual. Its values are written as in a file.
type Field struct {
	Name        string
	Default     string  // "": a list, an object or an empty word
	Least, Most string  // of a number or a duration
	Fields      []Field // of an object, or of the objects in a list
}

// Describe lists the fields that a function names, also those of objects that would not be written.
// The first item of a list stands for all. Defaults and bounds that follow from other fields are
// those for the present values.
func Describe(fields func(*Object)) []Field {
	o := &Object{describing: true}
	fields(o)
	return o.described
}

// declare makes a field known.
func (o *Object) declare(name string) {
	o.known = append(o.known, name)
	if o.describing {
		o.described = append(o.described, Field{Name: name})
	}
}

// last is the description of the field that was declared last.
func (o *Object) last() *Field { return &o.described[len(o.described)-1] }

func describeBounds[T any](o *Object, low, high T) {
	if o.describing {
		o.last().Least, o.last().Most = fmt.Sprint(low), fmt.Sprint(high)
	}
}
