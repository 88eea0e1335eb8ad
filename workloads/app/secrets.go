package app

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"slices"

	"soak/history"
	"soak/internal/input/secret"
	"soak/workloads/app/internal/token"
)

// A test's texts leave it by its log, its Env, its description and its errors. Each of these hides
// the secrets, so all that is made from them later has none: verdicts, reports and exports.

// findSecrets collects the secrets of the configuration, of Soak's own arguments, and of the
// environment that the application inherits.
func (t *Test) findSecrets(arguments []string, tokens token.Prefix) *secret.Set {
	others := t.c
	others.Read, others.Write, others.Kill = "", "", "" // their flags mark them as shell commands
	others.Break, others.Heal = nil, nil
	words := slices.Concat([]string{"--read", t.c.Read, "--write", t.c.Write, "--kill", t.c.Kill}, texts(reflect.ValueOf(others)), arguments)
	for _, command := range slices.Concat(slices.Sorted(maps.Values(t.c.Break)), slices.Sorted(maps.Values(t.c.Heal))) {
		words = append([]string{"--read", command}, words...)
	}
	public, _, _ := t.Cluster()
	public = slices.AppendSeq(public, maps.Keys(t.c.Dependencies))
	for _, f := range faults {
		public = append(public, f.Name)
	}
	for i, word := range t.c.Command { // a password is often the service's name
		_, err := os.Stat(word)
		if i == 0 {
			_, err = exec.LookPath(word)
		}
		if err == nil {
			public = append(public, filepath.Base(word))
		}
	}
	return secret.Find(words, os.Environ()).Sparing(public, func(value string) bool {
		return token.Text(value).Has(token.Fixed, token.FixedUUID) || tokens != "" && len(tokens.Find([]byte(value))) > 0
	})
}

// texts are all strings of a configuration, so that no field can be forgotten. An entry of a map is
// NAME=VALUE.
func texts(v reflect.Value) (all []string) {
	switch v.Kind() {
	case reflect.String:
		return []string{v.String()}
	case reflect.Struct:
		for i := range v.NumField() {
			all = append(all, texts(v.Field(i))...)
		}
	case reflect.Slice:
		for i := range v.Len() {
			all = append(all, texts(v.Index(i))...)
		}
	case reflect.Map:
		for name, value := range v.Seq2() {
			for _, text := range texts(value) {
				all = append(all, fmt.Sprint(name, "=", text))
			}
		}
	}
	return all
}

// hideSecrets takes the secrets out of a run's description, and keeps them for Run.
func (t *Test) hideSecrets(run *history.Run) {
	t.secrets = t.findSecrets(run.Command, token.Prefix(run.App.TokenPrefix))
	run.Command, run.App.Command = t.secrets.HideAll(run.Command), t.secrets.HideAll(t.c.Command)
	*run.App = t.withoutSecrets(*run.App)
}

func (t *Test) withoutSecrets(a history.App) history.App {
	hidden := secret.Hidden(t.secrets, a)
	hidden.Command = a.Command // HideAll has read it as a command, which is more exact
	return hidden
}

// hiding returns an Env that passes no secret on.
func (t *Test) hiding(env Env) Env {
	record, fault, say := env.Record, env.Fault, env.Say
	env.Record = func(op *history.Operation) { record(secret.Hidden(t.secrets, op)) }
	env.Fault = func(f history.Fault) { fault(secret.Hidden(t.secrets, f)) }
	env.Say = func(format string, args ...any) { say("%s", t.secrets.Hide(fmt.Sprintf(format, args...))) }
	return env
}

// shareable is a file's content, or nil if it holds a secret. A masked sample would be another one.
func (t *Test) shareable(content []byte) []byte {
	if t.secrets.Hide(string(content)) != string(content) {
		return nil
	}
	return content
}

// hideError keeps an error's type and hint.
func (t *Test) hideError(err error) error {
	if err == nil {
		return nil
	}
	secrets := t.secrets
	if secrets == nil { // there is no run yet
		secrets = t.findSecrets(nil, "")
	}
	if refused, is := errors.AsType[*StartError](err); is { // callers print its fields
		*refused = secret.Hidden(secrets, *refused)
	}
	return secret.Error(err, secrets.Hide)
}
