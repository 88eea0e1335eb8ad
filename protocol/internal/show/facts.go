package show

import (
	"fmt"

	"soak/history/failure"
	"soak/internal/kafka/clientharm"
)

// These stand in failure.Facts.Got for a request that has got no error code at all. The probe and
// the search must use the same words, as equal facts make two findings one bug.
const (
	NoResponse = "no response"
	Closed     = "a closed connection"
	Unreadable = "an unreadable response"
)

// These are the titles of defects that show only in the response to a later request.
const (
	TopicStays    = "A deleted topic still exists"
	RecordsReturn = "The records of a deleted topic come back in a new topic of its name"
)

// StaysBeforeAbort is the title of a Fetch that leaves out aborted records, and their offsets too.
const StaysBeforeAbort = "Fetch with read_committed does not move a consumer past an aborted transaction"

// NoError is the name of the error code 0.
const NoError = "NONE"

// CodeFact names an error code for failure.Facts.
func CodeFact(code int16) string {
	if code == 0 {
		return NoError
	}
	return clientharm.CodeName(code)
}

// fieldTitles say what is wrong with the fields that are no plain values.
var fieldTitles = map[string]string{
	"Batches":  "returns unreadable batches",
	"Progress": "returns no records when it should, or the reverse",
	"Response": "responds when it should not",
}

var deviationTitles = map[clientharm.Deviation]string{
	clientharm.Missing: "leaves out %s",
	clientharm.Extra:   "returns unexpected %s",
	clientharm.Unset:   "returns no %s",
	clientharm.Empty:   "returns empty %s",
	clientharm.Lower:   "returns too low a value in %s",
	clientharm.Higher:  "returns too high a value in %s",
}

// Title words the facts of a wrong response. The deviation is that of its field, if it has one.
func Title(f failure.Facts, deviation clientharm.Deviation) string {
	isLost := f.Got == NoResponse || f.Got == Closed || f.Got == Unreadable
	switch {
	case f.Got == NoError:
		return fmt.Sprintf("%s succeeds instead of failing with %s", f.Request, f.Due)
	case isLost && f.Due == NoError:
		return fmt.Sprintf("%s gets %s", f.Request, f.Got)
	case f.Due == NoError:
		return fmt.Sprintf("%s fails with %s", f.Request, f.Got)
	case f.Got != "":
		return fmt.Sprintf("%s gets %s instead of %s", f.Request, f.Got, f.Due)
	case f.Field == "":
		return f.Request + " gets a wrong response"
	case fieldTitles[f.Field] != "":
		return f.Request + " " + fieldTitles[f.Field]
	case deviationTitles[deviation] != "":
		return f.Request + " " + fmt.Sprintf(deviationTitles[deviation], f.Field)
	}
	return fmt.Sprintf("%s returns a wrong value in %s", f.Request, f.Field)
}

// Versions names ascending versions of a request, for failure.Facts.Odd.
func Versions(versions ...int16) string {
	if len(versions) == 1 {
		return fmt.Sprint("version ", versions[0])
	}
	return fmt.Sprintf("a version from %d to %d", versions[0], versions[len(versions)-1])
}
