package launch

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"soak/history"
)

const ownProfile = `{name: mine, set: {admin: a}, command: [sh], env: {PASSWORD: "{{.Set.admin}}"}, log: [{is: started, match: up}]}`

// loadAndDelete loads a profile from dir, and deletes its file.
func loadAndDelete(t *testing.T, dir string) *Setup {
	t.Helper()
	path := filepath.Join(dir, "mine.yaml")
	if err := os.WriteFile(path, []byte(ownProfile), 0o600); err != nil {
		t.Fatal(err)
	}
	var r Request
	r.Profile, r.Driver, r.To = path, "process", map[string]string{"admin": "b"}
	s, err := r.Load(Named("upgrade"))
	if err != nil {
		t.Fatal(err)
	}
	if err := os.Remove(path); err != nil {
		t.Fatal(err)
	}
	return s
}

func TestOnlyLoadReadsTheProfile(t *testing.T) {
	s := loadAndDelete(t, t.TempDir())
	if err := s.Place(t.Context()); err != nil {
		t.Fatal(err)
	}
	if sums, _ := s.Digests(t.Context()); sums.Profile != digest(ownProfile) {
		t.Errorf("the digests are %+v", sums)
	}
	o := s.Options(1)
	if o.Server.Set["admin"] != "a" || o.Server.Next.Set["admin"] != "b" || s.File.Set["admin"] != "a" {
		t.Errorf("the variants share values: %v, %v, %v", o.Server.Set, o.Server.Next.Set, s.File.Set)
	}
	if !slices.Contains(o.SecretVariables, "admin") {
		t.Errorf("the secret variables are %v", o.SecretVariables)
	}
}

func TestConsentIsForTheLoadedProfile(t *testing.T) {
	t.Setenv("XDG_STATE_HOME", t.TempDir())
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, history.RunFile), []byte(`{"format": 1}`), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := loadAndDelete(t, dir).Place(t.Context()); err == nil || !strings.Contains(err.Error(), "command: [sh]") {
		t.Errorf("a profile among results is placed without consent: %v", err)
	}
}
