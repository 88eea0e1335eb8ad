package sim

import (
	"encoding/binary"
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"unsafe"

	"soak/history"
)

// hasher folds everything that was observed into one number: every field of every record, in its
// own type and in the order of its definition. Equal hashes mean equal events.jsonl, history.jsonl
// and faults.jsonl, without writing them.
type hasher struct {
	sum     uint64
	details []skipped // one for each node
}

// skipped counts the details of a node's boot.
type skipped struct {
	node        int32
	boot, count uint64
}

// event leaves out a history.Detail, and numbers the other events as if there were none.
func (h *hasher) event(e *history.Event) (hashed bool) {
	i := slices.IndexFunc(h.details, func(d skipped) bool { return d.node == e.Node })
	if i < 0 {
		i, h.details = len(h.details), append(h.details, skipped{node: e.Node})
	}
	d := &h.details[i]
	if d.boot != e.Boot {
		d.boot, d.count = e.Boot, 0
	}
	if _, is := e.Body.(history.Detail); is {
		d.count++
		return false
	}
	e.Seq -= d.count
	hashEvent(h, unsafe.Pointer(e))
	e.Seq += d.count
	return true
}

func (h *hasher) operation(op *history.Operation) { hashOperation(h, unsafe.Pointer(op)) }
func (h *hasher) fault(f *history.Fault)          { hashFault(h, unsafe.Pointer(f)) }

func (h *hasher) word(w uint64) {
	s := (h.sum ^ w) * 0xff51afd7ed558ccd
	h.sum = s ^ s>>32
}

func (h *hasher) text(s string) {
	h.word(uint64(len(s)))
	for ; len(s) >= 8; s = s[8:] {
		h.word(uint64(s[0]) | uint64(s[1])<<8 | uint64(s[2])<<16 | uint64(s[3])<<24 | uint64(s[4])<<32 | uint64(s[5])<<40 | uint64(s[6])<<48 | uint64(s[7])<<56)
	}
	if len(s) > 0 {
		var rest [8]byte
		copy(rest[:], s)
		h.word(binary.LittleEndian.Uint64(rest[:]))
	}
}

// fold adds the value of one type at an address to a hash. It is made once for each type: to look at
// every value by reflection would take the simulator several times as long.
type fold func(h *hasher, at unsafe.Pointer)

var (
	hashEvent     = foldOf(reflect.TypeFor[history.Event]())
	hashOperation = foldOf(reflect.TypeFor[history.Operation]())
	hashFault     = foldOf(reflect.TypeFor[history.Fault]())
)

// bodies and parts are the records that an event and an operation hold one of. In the hash its
// number stands before it, which is its place here.
var (
	bodies = []reflect.Type{
		reflect.TypeFor[history.Partition](), reflect.TypeFor[history.Apply](), reflect.TypeFor[history.Propose](),
		reflect.TypeFor[history.Read](), reflect.TypeFor[history.LeaderCheck](), reflect.TypeFor[history.RoleChange](),
		reflect.TypeFor[history.StateHash](), reflect.TypeFor[history.Session](), reflect.TypeFor[history.Claim](),
		reflect.TypeFor[history.Started](), reflect.TypeFor[history.Bug](), reflect.TypeFor[history.Exit](),
		reflect.TypeFor[history.LogLine](), reflect.TypeFor[history.Stall](), reflect.TypeFor[history.Snapshot](),
		reflect.TypeFor[history.TransitionSeen](),
		reflect.TypeFor[history.BrokerSeen](), reflect.TypeFor[history.PartitionSeen](),
	}
	parts = []reflect.Type{
		reflect.TypeFor[history.ProduceOp](), reflect.TypeFor[history.MetaOp](), reflect.TypeFor[history.AutoCreateOp](),
		reflect.TypeFor[history.DrainOp](), reflect.TypeFor[history.ConsumeOp](),
	}
)

// later are fields that came to the records after runs had been stored with their hashes. Where they
// are empty they add nothing, so that such runs keep the hash that they had without the field.
var later = map[string]fold{
	"Repeats":   named("repeats"),
	"LogStart":  named("log_start"),
	"Throttle":  named("throttle"),
	"Checked":   optionalText,
	"Library":   optionalText,
	"Request":   optionalText,
	"ClientID":  optionalText,
	"Point":     optionalText,
	"CodePlace": optionalText,
	"Markers": func(h *hasher, at unsafe.Pointer) {
		for _, offset := range *(*[]int64)(at) {
			h.text("marker")
			h.word(uint64(offset))
		}
	},
	"Tagged": taggedPayload,
	"StaleEpoch": func(h *hasher, at unsafe.Pointer) {
		if *(*bool)(at) {
			h.text("stale_epoch")
		}
	},
	"Eligible": namedNodes("eligible"),
	"Adding":   namedNodes("adding"),
	"Removing": namedNodes("removing"),
	"Fenced":   namedNodes("fenced"),
	"Observed": func(h *hasher, at unsafe.Pointer) {
		if *(*bool)(at) {
			h.word(1)
		}
	},
	"Retired": func(h *hasher, at unsafe.Pointer) {
		if *(*bool)(at) {
			h.text("retired")
		}
	},
	"Gaps": func(h *hasher, at unsafe.Pointer) {
		for _, g := range *(*[]history.SequenceGap)(at) {
			h.text("gap")
			h.word(uint64(g.Offset))
			h.word(uint64(uint32(g.Missing)))
		}
	},
}

// namedNodes folds a list of nodes, each behind the list's name.
func namedNodes(name string) fold {
	return func(h *hasher, at unsafe.Pointer) {
		for _, id := range *(*[]int32)(at) {
			h.text(name)
			h.word(uint64(uint32(id)))
		}
	}
}

// unhashed are fields that explain a record, and that runs with stored hashes would have filled.
// Those runs keep their hashes only without them.
var unhashed = map[string]bool{
	"ProduceOp.Retried": true, "ProduceOp.Sent": true, "ProduceOp.Wire": true, "StateHash.Fields": true, "Session.Silent": true,
	"Evidence.Undone": true, "Evidence.Untested": true, "Evidence.Outcomes": true, // only real servers have them
	"Evidence.Message": true, // its What says the same
}

// unhashedOperation is likewise the error of a read_committed consumer's fetch.
func unhashedOperation(op *history.Operation) bool {
	_, read := op.Payload().(*history.TxnReadOp)
	return read && op.Outcome != history.OK
}

// taggedPayload folds a payload as it is recorded, so a new kind needs no line here.
func taggedPayload(h *hasher, at unsafe.Pointer) {
	if t := *(**history.Tagged)(at); t != nil {
		line, err := json.Marshal(hashedPart(t.Payload))
		if err != nil {
			panic(fmt.Sprintf("sim: a payload that cannot be hashed: %v", err))
		}
		h.text(string(t.Payload.PayloadKind()))
		h.text(string(line))
	}
}

// hashedPart leaves out of a payload what unhashed leaves out of other records.
func hashedPart(p history.Payload) history.Payload {
	if d, ok := p.(*history.DeliveryOp); ok {
		offsets := *d
		offsets.Got = nil
		return &offsets
	}
	return p
}

// optionalText folds a string, and leaves out an empty one.
func optionalText(h *hasher, at unsafe.Pointer) {
	if s := *(*string)(at); s != "" {
		h.text(s)
	}
}

// named folds a number of 64 bits behind a name, and leaves out 0.
func named(name string) fold {
	return func(h *hasher, at unsafe.Pointer) {
		if n := *(*uint64)(at); n != 0 {
			h.text(name)
			h.word(n)
		}
	}
}

// foldOf makes the fold of a type.
func foldOf(t reflect.Type) fold {
	switch t.Kind() {
	case reflect.String:
		return func(h *hasher, at unsafe.Pointer) { h.text(*(*string)(at)) }
	case reflect.Bool:
		return func(h *hasher, at unsafe.Pointer) { h.word(uint64(*(*uint8)(at))) }
	case reflect.Int16:
		return func(h *hasher, at unsafe.Pointer) { h.word(uint64(*(*int16)(at))) }
	case reflect.Int32, reflect.Uint32:
		return func(h *hasher, at unsafe.Pointer) { h.word(uint64(*(*uint32)(at))) }
	case reflect.Int:
		return func(h *hasher, at unsafe.Pointer) { h.word(uint64(*(*int)(at))) }
	case reflect.Int64, reflect.Uint64:
		return func(h *hasher, at unsafe.Pointer) { h.word(*(*uint64)(at)) }
	case reflect.Slice:
		each, size := foldOf(t.Elem()), t.Elem().Size()
		return func(h *hasher, at unsafe.Pointer) {
			list := *(*[]byte)(at) // its length counts elements
			h.word(uint64(len(list)))
			for i := range uintptr(len(list)) {
				each(h, unsafe.Add(unsafe.Pointer(unsafe.SliceData(list)), i*size))
			}
		}
	case reflect.Map:
		return func(h *hasher, at unsafe.Pointer) {
			texts := *(*map[string]string)(at)
			h.word(uint64(len(texts)))
			for _, k := range slices.Sorted(maps.Keys(texts)) {
				h.text(k)
				h.text(texts[k])
			}
		}
	case reflect.Pointer:
		number, whole := slices.Index(parts, t.Elem())+1, foldOf(t.Elem())
		return func(h *hasher, at unsafe.Pointer) {
			if part := *(*unsafe.Pointer)(at); part != nil {
				h.word(uint64(number))
				whole(h, part)
			}
		}
	case reflect.Interface:
		return foldOfBody()
	case reflect.Struct:
		return foldOfStruct(t)
	}
	panic(fmt.Sprintf("sim: a record that cannot be hashed holds a %s", t))
}

func foldOfBody() fold {
	var folds []fold
	for _, t := range bodies {
		folds = append(folds, foldOf(t))
	}
	return func(h *hasher, at unsafe.Pointer) {
		body := reflect.ValueOf(*(*history.Body)(at))
		i := slices.Index(bodies, body.Type().Elem())
		if i < 0 {
			panic(fmt.Sprintf("sim: an event that cannot be hashed: %s", body.Type()))
		}
		h.word(uint64(i + 1))
		folds[i](h, body.UnsafePointer())
	}
}

func foldOfStruct(t reflect.Type) fold {
	type field struct {
		offset uintptr
		fold   fold
	}
	var fields []field
	for i := range t.NumField() {
		f := t.Field(i)
		if unhashed[t.Name()+"."+f.Name] {
			continue
		}
		how := later[f.Name]
		if how == nil {
			how = foldOf(f.Type)
		}
		fields = append(fields, field{f.Offset, how})
	}
	if t == reflect.TypeFor[history.DrainOp]() {
		// Stored hashes have the log start behind the field that follows it.
		start, _ := t.FieldByName("LogStart")
		i := start.Index[0]
		fields[i], fields[i+1] = fields[i+1], fields[i]
	}
	return func(h *hasher, at unsafe.Pointer) {
		for _, f := range fields {
			f.fold(h, unsafe.Add(at, f.offset))
		}
	}
}
