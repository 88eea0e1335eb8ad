package run

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"soak/chaos/scenario"
	"soak/history"
	"soak/results/again"
	"soak/servers"
)

func TestARunKeepsItsProfileWithoutSecrets(t *testing.T) {
	here := t.TempDir()
	t.Chdir(here)
	t.Setenv("XDG_STATE_HOME", t.TempDir())
	plan, err := scenario.Load("takeover")
	if err != nil {
		t.Fatal(err)
	}
	called := &history.Server{Set: map[string]string{"binary": filepath.Join(here, "bin/broker"), "token": "hunter2", "site": "hunter2"}}
	r, err := New(Options{
		Plan: plan, Driver: "process", Command: []string{"soak", "run", "--set", "token=hunter2", "--set", "site=hunter2"}, SecretVariables: []string{"site"},
		Server: &servers.Profile{Name: "mine", Source: "name: mine\nenv: {S3_SECRET: hunter2}\n"}, Called: called,
	})
	if err == nil {
		err = r.Create("results")
	}
	if err == nil {
		defer r.Release()
		defer r.rec.Close()
		err = r.storeSchedule(plan)
	}
	if err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]string{history.RunFile: `"./bin/broker"`, again.Profile: "S3_SECRET", again.Schedule: `server: "mine"`} {
		text, _ := os.ReadFile(filepath.Join(r.Folder.Path(), name))
		if !strings.Contains(string(text), want) || strings.Contains(string(text), "hunter2") {
			t.Errorf("%s:\n%s", name, text)
		}
	}
	if called.Set["token"] != "hunter2" {
		t.Error("the next run of this server lacks its secret")
	}
}
