package kubectl

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func script(t *testing.T, text string) {
	t.Helper()
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "kubectl"), []byte("#!/bin/sh\n"+text), 0o755); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", dir+string(os.PathListSeparator)+os.Getenv("PATH"))
}

func TestTheContextIsFixedAtTheStart(t *testing.T) {
	script(t, `echo '{"current-context":"a","contexts":[{"name":"a"},{"name":"b"}]}'`)
	for asked, want := range map[string]string{"": "a", "b": "b", "c": ""} {
		k, err := Open(t.Context(), asked, "staging")
		if k.Context != want || (err == nil) != (want != "") {
			t.Errorf("%q: %+v, %v", asked, k, err)
		}
	}
	if _, err := Open(t.Context(), "", "--all-namespaces"); err == nil {
		t.Error("a flag is taken for a namespace")
	}
	script(t, "echo {}")
	t.Setenv("KUBERNETES_SERVICE_HOST", "")
	if _, err := Open(t.Context(), "", ""); err == nil {
		t.Error("without a context, kubectl would try localhost:8080")
	}
	t.Setenv("KUBERNETES_SERVICE_HOST", "192.0.2.1")
	if k, err := Open(t.Context(), "", ""); err != nil || k.Context != "" {
		t.Errorf("in a pod: %+v, %v", k, err)
	}
}

func TestMissingPermissions(t *testing.T) {
	script(t, `while read -r review; do case $review in *'"subresource":"exec"'*) echo false;; *) echo true;; esac; done`)
	wanted := Permissions{{Verb: "get", Resource: "pods"}, {Verb: "create", Resource: "pods/exec"}}
	if missing, err := (Client{}).Missing(t.Context(), wanted); err != nil || !slices.Equal(missing, wanted[1:]) {
		t.Errorf("%v, %v", missing, err)
	}
}

func TestRefusalsKeepTheirReason(t *testing.T) {
	err := Failure("E1226 12:00:00 memcache.go:265] noise\nError from server (TooManyRequests): Cannot evict pod\n", errors.New("exit status 1"))
	if !Is(err, TooManyRequests) || Is(err, NotFound) || err.Error() != "Cannot evict pod" {
		t.Errorf("%+v", err)
	}
}

// When soak gets SIGKILL, only its pipes close.
func TestATiedKubectlEndsWithItsInput(t *testing.T) {
	script(t, "echo ready; exec sleep 600")
	s, err := Client{}.StartTied("port-forward")
	if err != nil {
		t.Fatal(err)
	}
	<-s.Lines
	s.In.Close()
	if line, more := <-s.Lines; more || s.Err() == nil || !strings.Contains(s.Err().Error(), "terminated") {
		t.Errorf("%q, %v", line, s.Err())
	}
}

func TestALoginPluginGetsACallOfItsOwn(t *testing.T) {
	token := filepath.Join(t.TempDir(), "token")
	t.Setenv("TOKEN", token)
	script(t, `case $* in
		config*) echo '{"current-context":"a","contexts":[{"name":"a","context":{"user":"u"}}],"users":[{"name":"u","user":{"exec":{}}}]}';;
		*--raw=/version) : >"$TOKEN";;
		*) test -e "$TOKEN" && echo true;; esac`)
	k, err := Open(t.Context(), "", "staging")
	if err == nil {
		_, err = k.Missing(t.Context(), Permissions{{Verb: "get", Resource: "pods"}})
	}
	if err != nil {
		t.Error(err)
	}
}
