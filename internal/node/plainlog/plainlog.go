// Package plainlog writes the log of the reference broker as a black box: time, level and message,
// as any server has them. The broker and the simulator call it.
package plainlog

import (
	"strconv"
	"time"

	"soak/history"
)

// Append adds an event's line, with its end. A real bug does not announce itself, so an injected
// one gets no line.
func Append(buf []byte, e *history.Event) []byte {
	if _, announces := e.Body.(*history.Bug); announces {
		return buf
	}
	level, msg := history.Message(e.Body)
	buf = time.Unix(0, e.Time).UTC().AppendFormat(append(buf, `{"time":"`...), time.RFC3339Nano)
	buf = append(buf, `","level":"`+level+`","msg":`...)
	return append(strconv.AppendQuote(buf, msg), "}\n"...)
}
