package apps_test

import (
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"sync"
	"testing"
)

// withPayments gives the application a payment provider behind Soak's proxy. Its URL is the last
// argument, and its charges are the output. It charges once for each Idempotency-Key.
func withPayments(c command) command {
	return func(t *testing.T) []string {
		var (
			mu      sync.Mutex
			charges []byte
			keys    = map[string]bool{}
		)
		mux := http.NewServeMux()
		mux.HandleFunc("POST /charges", func(w http.ResponseWriter, r *http.Request) {
			charge, err := io.ReadAll(r.Body)
			if err != nil {
				http.Error(w, err.Error(), http.StatusBadRequest)
				return
			}
			mu.Lock()
			defer mu.Unlock()
			if key := r.Header.Get("Idempotency-Key"); key == "" || !keys[key] {
				keys[key], charges = true, append(append(charges, charge...), '\n')
			}
			w.WriteHeader(http.StatusNoContent)
		})
		mux.HandleFunc("GET /charges", func(w http.ResponseWriter, _ *http.Request) {
			mu.Lock()
			defer mu.Unlock()
			w.Write(charges)
		})
		mux.HandleFunc("GET /customers/", func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusNoContent) })
		server := httptest.NewServer(mux)
		t.Cleanup(server.Close)
		flags := []string{"--dependency", "payments=" + server.Listener.Addr().String(), "--read", "curl -fsS --noproxy '*' http://{payments}/charges"}
		return slices.Concat(flags, c(t), []string{"http://{payments}"})
	}
}
