package main

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"path"
	"strings"
	"sync"

	"github.com/rogpeppe/go-internal/testscript"
)

// engine points DOCKER_HOST at a mock on loopback that can only pull. Its registry lacks the tag
// 4.9.9. A pull of 4.0.0 fails halfway, and one of 4.0.1 is cut off.
func engine(ts *testscript.TestScript, _ bool, _ []string) {
	var pulled sync.Map
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Api-Version", "1.44")
		_, has := pulled.Load(path.Base(path.Dir(r.URL.Path)))
		switch call, tag := path.Base(r.URL.Path), r.URL.Query().Get("tag"); {
		case has, call == "_ping", call == "info", call == "version":
			fmt.Fprint(w, `{"Os":"linux"}`)
		case tag == "4.9.9":
			http.Error(w, "manifest unknown", http.StatusNotFound)
		case strings.HasSuffix(r.URL.Query().Get("fromImage"), "apache/kafka"):
			fmt.Fprintln(w, `{"id":"a","status":"Downloading","progressDetail":{"current":2500000}}`)
			if tag == "4.0.0" {
				fmt.Fprintln(w, `{"errorDetail":{"message":"connection reset"}}`)
			} else if tag != "4.0.1" {
				pulled.Store("kafka:"+tag, true)
			}
		default:
			http.NotFound(w, r)
		}
	}))
	ts.Defer(server.Close)
	ts.Setenv("DOCKER_HOST", "tcp://"+server.Listener.Addr().String())
}
