package clients_test

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// sorted puts a puppet's list in order.
func sorted(answer string) string {
	if failed(answer) {
		return answer
	}
	return strings.Join(slices.Sorted(strings.FieldsSeq(answer)), " ")
}

// asking returns a function for await.
func (s *session) asking(command ...string) func() string {
	return func() string { return sorted(s.ask(command...)) }
}

// has says whether a list holds a name. Names are not noted: they differ between clusters.
func has(list, name string) string {
	if failed(list) {
		return list
	}
	return strconv.FormatBool(slices.Contains(strings.Fields(list), name))
}

// values takes partitions and offsets off the records that were read.
func values(records string) string {
	if failed(records) {
		return records
	}
	var all []string
	for record := range strings.FieldsSeq(records) {
		_, value, _ := strings.Cut(record, "=")
		all = append(all, value)
	}
	return sorted(strings.Join(all, " "))
}

// total adds up a group's offsets. It is -1 if they could not be fetched.
func total(offsets string) int {
	sum := 0
	for value := range strings.FieldsSeq(values(offsets)) {
		n, err := strconv.Atoi(value)
		if err != nil {
			return -1
		}
		sum += n
	}
	return sum
}

// tally counts how a list of values differs from the records from..to-1 of observer.feed.
func tally(list string, from, to int) (missing, repeated, foreign int) {
	found := map[string]int{}
	for value := range strings.FieldsSeq(list) {
		found[value]++
	}
	for i := from; i < to; i++ {
		n := found[numbered(i)]
		missing, repeated = missing+max(0, 1-n), repeated+max(0, n-1)
		delete(found, numbered(i))
	}
	return missing, repeated, len(found)
}

const eachOnce = "each record once"

func exactly(list string, from, to int) string {
	if failed(list) {
		return list
	}
	if missing, repeated, foreign := tally(list, from, to); missing+repeated+foreign > 0 {
		return fmt.Sprintf("%d missing, %d repeated, %d foreign", missing, repeated, foreign)
	}
	return eachOnce
}
