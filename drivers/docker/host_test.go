package docker

import (
	"errors"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// Docker's own layout of two contexts; the folder names are the names' hashes.
func contexts(t *testing.T, current string) string {
	t.Helper()
	dir := t.TempDir()
	for name, text := range map[string]string{
		"config.json": `{"auths": {}, "currentContext": "` + current + `"}`,
		"contexts/meta/f24fd3749c1368328e2b149bec149cb6795619f244c5b584e844961215dadd16/meta.json": `{"Name":"colima","Metadata":{},"Endpoints":{"docker":{"Host":"unix:///home/u/.colima/docker.sock","SkipTLSVerify":false}}}`,
	} {
		file := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func TestNamedHost(t *testing.T) {
	const colima = "unix:///home/u/.colima/docker.sock"
	for _, c := range []struct {
		name          string
		env           map[string]string
		address, from string
		problem       string
	}{
		{"nobody named one", map[string]string{"HOME": t.TempDir()}, "", "", ""},
		{"DOCKER_HOST comes first", map[string]string{"DOCKER_HOST": "tcp://127.0.0.1:2375", "DOCKER_CONFIG": contexts(t, "colima")}, "tcp://127.0.0.1:2375", "DOCKER_HOST", ""},
		{"the current context", map[string]string{"DOCKER_CONFIG": contexts(t, "colima")}, colima, `the docker context "colima"`, ""},
		{"DOCKER_CONTEXT", map[string]string{"DOCKER_CONFIG": contexts(t, ""), "DOCKER_CONTEXT": "colima"}, colima, `the docker context "colima"`, ""},
		{"the default context", map[string]string{"DOCKER_CONFIG": contexts(t, "colima"), "DOCKER_CONTEXT": "default"}, "", "", ""},
		{"a context that is not there", map[string]string{"DOCKER_CONFIG": contexts(t, "gone")}, "", "", `reading the docker context "gone"`},
	} {
		t.Run(c.name, func(t *testing.T) {
			h, err := namedHost(func(name string) string { return c.env[name] })
			if c.problem != "" {
				if err == nil || !strings.Contains(err.Error(), c.problem) {
					t.Errorf("got %v, want %s", err, c.problem)
				}
				return
			}
			if err != nil || h.address != c.address || h.from != c.from {
				t.Errorf("%+v, %v", h, err)
			}
		})
	}
}

// An engine that was named and does not answer is an error, whichever others there are.
func TestNoOtherEngineThanTheNamedOne(t *testing.T) {
	socket := filepath.Join(t.TempDir(), "nobody.sock")
	t.Setenv("DOCKER_HOST", "unix://"+socket)
	_, err := Engine(t.Context())
	if !errors.Is(err, ErrUnavailable) || !strings.Contains(err.Error(), socket) || !strings.Contains(err.Error(), "DOCKER_HOST") {
		t.Errorf("got %v", err)
	}
}

func TestAccepts(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	address := "tcp://" + l.Addr().String()
	if err := accepts(t.Context(), address); err != nil {
		t.Error(err)
	}
	l.Close()
	if accepts(t.Context(), address) == nil {
		t.Error("nobody listens there any more")
	}
}
