package failure

import (
	"slices"
	"strings"
)

// Facts describe a failure in the same way for every engine. Any field may be empty. Run folders
// and the journals of hunts store them.
type Facts struct {
	// Title is what a Kafka engineer would call the ticket: one line without ids, times or nodes.
	Title string `json:"title,omitempty"`

	// Request is the one whose response was wrong, or that has ended a node, as kmsg names it.
	Request string `json:"request,omitempty"`
	// Field is the wrong field of the response, as kmsg names it, and without its parents.
	Field string `json:"field,omitempty"`
	// Got is the name of the wrong error code, and Due that of the right one. "NONE" is no error.
	// Both are empty if the error code was right.
	Got string `json:"got,omitempty"`
	Due string `json:"due,omitempty"`
	// Object is the topic, partition, group, transactional id or setting that was affected.
	Object string `json:"object,omitempty"`
	// Place is the function of the server that has crashed or thrown, as "ScramDelta.apply". It has no
	// line number, so that it survives edits.
	Place string `json:"place,omitempty"`
	// Threads says where a node that had stopped serving was blocked, by its thread dump. It has the
	// word "deadlock" if the dump shows one: "n1: deadlock in Log.read and Log.roll; …".
	Threads string `json:"threads,omitempty"`

	// Odd says what the failure needs that ordinary clients do not send: "version 0", or "a partition
	// that is named twice". It is empty if they can meet the failure, or if that is unknown.
	Odd string `json:"odd,omitempty"`
	// HarmsOthers says that the odd request also harms clients that did not send it.
	HarmsOthers bool `json:"harms_others,omitempty"`

	// Sent is one request that shows the failure, and Received its response, each in a short line.
	Sent     string `json:"sent,omitempty"`
	Received string `json:"received,omitempty"`
}

// BlockedThreads chooses Facts.Threads from the summaries of the nodes' thread dumps: the first one
// with a deadlock, or else with blocked threads.
func BlockedThreads(summaries []string) string {
	for _, words := range []string{": deadlock", " threads are blocked in "} {
		if at := slices.IndexFunc(summaries, func(s string) bool { return strings.Contains(s, words) }); at >= 0 {
			return strings.TrimPrefix(summaries[at], "threads of ")
		}
	}
	return ""
}
