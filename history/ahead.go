package history

import "errors"

// A folder is decoded ahead of its handler, on another goroutine. Records cross in batches of
// about batchBytes, and at most batchesAhead wait.
const (
	batchBytes   = 256 << 10
	batchesAhead = 4
	recordBytes  = 256 // of a decoded record without its lists
)

// record has one field that is set.
type record struct {
	fault     *Fault
	operation *Operation
	event     *Event
	metric    *Metric
}

// ahead is the decoding side.
type ahead struct {
	batches chan []record
	stop    chan struct{} // closed when the handler takes no more
	batch   []record
	bytes   int
}

var errStopped = &handlerError{errors.New("the handler takes no more records")}

// add takes a record whose lists have about so many bytes.
func (a *ahead) add(r record, bytes int) error {
	a.batch, a.bytes = append(a.batch, r), a.bytes+recordBytes+bytes
	if a.bytes < batchBytes {
		return nil
	}
	return a.send()
}

func (a *ahead) send() error {
	select {
	case a.batches <- a.batch:
		a.batch, a.bytes = make([]record, 0, len(a.batch)), 0
		return nil
	case <-a.stop:
		return errStopped
	}
}

func (a *ahead) operation(op *Operation) error {
	bytes := 0
	if op.Produce != nil { // a pack has no line for them that would count
		bytes = 8 * len(op.Produce.Offsets)
	}
	return a.add(record{operation: op}, bytes)
}

func (a *ahead) read(dir string, n *Notes) error {
	for _, f := range []struct {
		name string
		line func([]byte) error
	}{
		{FaultsFile, each(ParseFault, func(f *Fault) error { return a.add(record{fault: f}, 0) })},
		{HistoryFile, func(line []byte) error { return ParseOperations(line, a.operation) }},
		{EventsFile, eventLine(func(e *Event) error { return a.add(record{event: e}, 0) }, n)},
		{MetricsFile, each(parse[Metric], func(m *Metric) error { return a.add(record{metric: m}, 0) })},
	} {
		weighed := func(line []byte) error {
			a.bytes += len(line)
			return f.line(line)
		}
		if err := readFile(dir, f.name, weighed, n); err != nil {
			return err
		}
	}
	return nil
}

// readAhead decodes a folder, and calls take on the caller's goroutine. The records before a
// damaged line are taken first.
func readAhead(dir string, take func(record) error) (Notes, error) {
	a := &ahead{batches: make(chan []record, batchesAhead), stop: make(chan struct{})}
	var notes Notes
	var failed error
	go func() {
		defer close(a.batches)
		failed = a.read(dir, &notes)
		_ = a.send() // it fails only if nobody waits for the rest
	}()
	defer func() {
		close(a.stop)
		for range a.batches { // until the files are closed
		}
	}()
	for batch := range a.batches {
		for _, r := range batch {
			if err := take(r); err != nil {
				return Notes{}, err
			}
		}
	}
	return notes, failed
}
