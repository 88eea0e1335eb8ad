package batch

import "fmt"

// FirstSince is the first record of a batch that has a time or a later one: its offset and its own time, in
// milliseconds. b is the whole batch, and h its header.
func FirstSince(b []byte, h Header, since int64) (offset, time int64, err error) {
	records, err := payload(b, h)
	for err == nil && len(records) > 0 {
		var r Record
		if r, records, err = cutRecord(records, h); err == nil && r.Time >= since {
			return r.Offset, r.Time, nil
		}
	}
	if err == nil {
		err = fmt.Errorf("%w: none is as late as the header says", errRecords)
	}
	return 0, 0, err
}
