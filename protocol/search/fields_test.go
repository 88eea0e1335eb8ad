package search_test

import (
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/testkit/longtest"
	"soak/protocol/search"
)

// eachField visits the fields of a response that are no structs, as "Request.Way.Field".
func eachField(v reflect.Value, path string, visit func(path string, v reflect.Value)) {
	switch {
	case v.Kind() == reflect.Pointer && v.Type().Elem().Kind() == reflect.Struct:
		if !v.IsNil() {
			eachField(v.Elem(), path, visit)
		}
	case v.Kind() == reflect.Struct:
		for i := range v.NumField() {
			if name := v.Type().Field(i).Name; name != "Version" && name != "UnknownTags" {
				eachField(v.Field(i), path+"."+name, visit)
			}
		}
	case v.Kind() == reflect.Slice && v.Type().Elem().Kind() == reflect.Struct:
		for i := range v.Len() {
			eachField(v.Index(i), path, visit)
		}
		visit(path, v)
	default:
		visit(path, v)
	}
}

// falsify makes a number 7 too high, a text wrong, a flag its opposite, and a list empty.
func falsify(v reflect.Value) {
	switch v.Kind() {
	case reflect.Pointer:
		v.Set(reflect.ValueOf(new("wrong")))
	case reflect.String:
		v.SetString("wrong")
	case reflect.Bool:
		v.SetBool(!v.Bool())
	case reflect.Slice:
		v.SetZero()
	case reflect.Array:
		v.Index(0).SetUint(v.Index(0).Uint() ^ 7)
	default:
		v.SetInt(v.Int() + 7)
	}
}

// unjudged are parts of the names of the fields in which any value is lawful. The table says why.
var unjudged = []string{"ErrorMessage", "Documentation", "Rack", "AuthorizedOperations", "ConfigSynonyms", "ApiVersions.ApiKeys", "Features",
	"IsDefault", "ZkMigrationReady", "Fetch.SessionID", "Produce.Brokers", "Fetch.Brokers"}

func TestEachFalseFieldIsReported(t *testing.T) {
	longtest.Medium(t)
	const sequences, tries = 70, 6
	var falsified string
	var present map[string]bool
	bench := search.NewBench(t, options(t, func(_ *tampered, req kmsg.Request, resp kmsg.Response) error {
		// What the version lacks is lost in the encoding.
		encoded := resp.AppendTo(nil)
		eachField(reflect.ValueOf(resp), kmsg.NameForKey(req.Key()), func(path string, v reflect.Value) {
			if path == falsified {
				falsify(v)
			} else if falsified == "" && present != nil && !present[path] {
				was := reflect.ValueOf(v.Interface())
				falsify(v)
				present[path] = string(resp.AppendTo(nil)) != string(encoded)
				v.Set(was)
			}
		})
		return nil
	}))
	missed := map[string]int{} // a reported field has -1
	for seed := range uint64(sequences) {
		steps, play, err := bench.Draw(t.Context(), seed, seed%10 == 9)
		falsified, present = "", map[string]bool{}
		found := play()
		if err == nil && onlyAnElectionDiffers(found) {
			continue // any false field would seem to be reported
		}
		if err != nil || len(found) > 0 {
			t.Fatalf("sequence %d differs by itself: %v %v", seed, err, found)
		}
		for _, falsified = range slices.Sorted(maps.Keys(present)) {
			lawful := slices.ContainsFunc(unjudged, func(part string) bool { return strings.Contains(falsified, part) })
			request, _, _ := strings.Cut(falsified, ".")
			isStep := slices.ContainsFunc(steps, func(s string) bool { return strings.HasPrefix(s, request+" ") })
			if n := missed[falsified]; !present[falsified] || n < 0 || n >= tries || lawful || !isStep {
				continue
			}
			if missed[falsified]++; len(play()) > 0 {
				missed[falsified] = -1
			}
		}
	}
	for _, path := range slices.Sorted(maps.Keys(missed)) {
		if missed[path] > 0 {
			t.Errorf("nobody notices a false %s (%d tries)", path, missed[path])
		}
	}
	if len(missed) < 200 {
		t.Errorf("only %d fields were falsified", len(missed))
	}
}

// onlyAnElectionDiffers is true if the stopped broker was a preferred leader in only one of the two
// clusters. Each places its replicas itself, so the search ends such a sequence as harmless.
func onlyAnElectionDiffers(found map[string]search.Harm) bool {
	for signature, harm := range found {
		ofElection := strings.HasPrefix(signature, "ElectLeaders:")
		unavailable := strings.Contains(signature, "PREFERRED_LEADER_NOT_AVAILABLE")
		if !ofElection || !unavailable || harm != search.Harmless {
			return false
		}
	}
	return len(found) > 0
}
