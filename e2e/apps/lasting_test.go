package apps_test

import (
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"testing"
)

const (
	counts = copies + once + " --count count"
	timed  = copies + " --sample " + samples + "timed.json"
)

func meets(args ...string) command { return confluent(py+"errors.py", args...) }

func shaped(args ...string) command { return confluent(py+"shapes.py", args...) }

// lasting are programs that meet errors which do not go away, programs with state, and correct ones
// to which Soak must adapt.
var lasting = []row{
	{"flush-only", copies, meets("flush_only"), lost + ".*reject: .*" + cause + "a write failed for good", "check the result of each write"},
	{"flush-only-fixed", copies, meets("flush_only", "fixed"), holds + `(?s).*values and state`, ""},
	{"parks", copies + " --dead-letters parked", meets("parks"), holds, ""},
	// A kill before its next commit would bring the parked order into the output after all.
	{"parks-for-good", copies + " --topic parked --faults reject", meets("parks"), `(?ms)^INCONCLUSIVE.*in\s+parked`, ""},
	{"thread-dies", copies, meets("thread_dies"), hung + ".*, errors: .*KafkaException", "exit when a thread"},
	{"thread-dies-fixed", copies, meets("thread_dies", "fixed"), holds, ""},
	{"thread-dies-probed", copies + " --liveness-probe --faults errors", meets("thread_dies"), holds + `(?s).*only after a restart`, ""},
	{"registry-skip", copies, withRegistry(meets("registry_skip")), lost + ".*dependency-start: ", "tell a failing dependency"},
	{"registry-skip-fixed", copies, withRegistry(meets("registry_skip", "fixed")), holds, ""},
	{"http-status", sink, withPayments(meets("http_status")), lost + ".*dependency-errors: ", "check the status"},
	{"http-status-fixed", sink, withPayments(meets("http_status", "fixed")), holds, ""},
	{"count", counts, withFolder(confluent(py + "count.py")), miscounts + ".*the counts lack", "in one transaction"},
	{"count-fixed", counts, withFolder(confluent(py+"count.py", "fixed")), holds, ""},
	{"streams-count", copies + once + " --count .", withFolder(streamsCount("at_least_once")), miscounts + ".*too many", "exactly_once_v2"},
	{"streams-count-fixed", copies + once + " --count .", withFolder(streamsCount("exactly_once_v2")), holds, ""},

	{"rates-first", copies + " --preload rates=" + samples + "rates.txt", shaped("rates_first"), holds, ""},
	{"by-size", copies, shaped("by_size"), holds, ""},
	{"window", timed, shaped("window", "2000"), holds, ""},
	{"window-of-an-hour", timed + " --time-scale 1800", shaped("window", "3600000"), holds, ""},
	{"sqlite", sink + once, withSQLite(shaped("own_offsets")), holds + `(?s).*kills\s+came\s+blindly`, ""},
	{"sqlite-apart", sink + once, withSQLite(shaped("own_offsets", "apart")), lost, ""},

	{"last-only", copies, meets("last_only"), lost + ".*reject: ", "check the result of each write"},
	{"last-only-fixed", copies, meets("last_only", "fixed"), holds, ""},
	{"two-steps", copies + " --topic enriched", meets("two_steps"), lost + ".*reject: ", ""},
	{"two-steps-fixed", copies + " --topic enriched", meets("two_steps", "fixed"), holds, ""},
	{"second-call", sink, withPayments(meets("http_status", "looks-up")), lost + ".*dependency-errors: ", "check the status"},
	{"second-call-fixed", sink, withPayments(meets("http_status", "looks-up", "fixed")), holds, ""},
	{"asks-first", sink + once, withSQLite(shaped("own_offsets", "asks-first")), holds, ""},
}

func streamsCount(guarantee string) command {
	return func(t *testing.T) []string { return java(jars(t)+"/*", "testdata/Count.java", guarantee) }
}

// withRegistry gives the application a registry of schemas, whose URL is its last argument.
func withRegistry(c command) command {
	return func(t *testing.T) []string {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			_, _ = io.WriteString(w, `{"fields":["id"]}`) // the program may have been killed
		}))
		t.Cleanup(server.Close)
		return slices.Concat([]string{"--dependency", "registry=" + server.Listener.Addr().String()}, c(t), []string{"http://{registry}"})
	}
}

// withSQLite makes a file the output, and the application's last argument.
func withSQLite(c command) command {
	return func(t *testing.T) []string {
		file, words := t.TempDir()+"/bills.db", c(t)
		interpreter := words[1] // one on the PATH may be a slow wrapper
		read := interpreter + ` -S -c "import sqlite3; print(sqlite3.connect('` + file + `').execute('select id from bills').fetchall())"`
		return slices.Concat([]string{"--read", read}, words, []string{file})
	}
}
