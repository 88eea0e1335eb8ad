package docker

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
)

func TestAGuardDoesNotWaitForAnEngineToDescribeItself(t *testing.T) {
	var thawed atomic.Bool
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Api-Version", "1.41")
		switch r.URL.Path {
		case "/_ping":
		case "/v1.41/containers/n1/unpause":
			thawed.Store(true)
		default:
			t.Errorf("it asks for %s", r.URL.Path)
		}
	}))
	defer server.Close()
	t.Setenv("DOCKER_HOST", "tcp://"+server.Listener.Addr().String())
	if code := Thaw([]string{"n1"}, strings.NewReader(""), io.Discard, t.Output()); code != 0 || !thawed.Load() {
		t.Errorf("exit code %d, thawed: %v", code, thawed.Load())
	}
}
