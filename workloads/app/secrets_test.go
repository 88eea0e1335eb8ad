package app

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"soak/history"
	"soak/internal/text/hinted"
)

// As in soaktest.RunApp, no command line holds the configuration.
func TestNothingThatLeavesATestHasItsSecrets(t *testing.T) {
	t.Setenv("BILLING_API_KEY", "Dummy-env-1")
	t.Setenv("DB_PASSWORD", "orders")
	sample := filepath.Join(t.TempDir(), "sample")
	if err := os.WriteFile(sample, []byte(`{"id":"{token}","by":"Dummy-env-1"}`), 0o644); err != nil {
		t.Fatal(err)
	}
	test, err := New(Config{
		Command: []string{"sh", "--token", "Dummy-cmd-2"}, Inputs: []string{"orders"}, Sample: sample, Key: "pwd=Dummy-key-3",
		Read: "mysql -pDummy-read-4", Kill: "PASS=Dummy-kill-5 ./stop",
	})
	if err != nil {
		t.Fatal(err)
	}
	run := &history.Run{ID: "1a2b3c", Command: []string{"app.test"}}
	test.Describe(run)
	text := "orders token=" + run.App.Token(7) + " Dummy-env-1 Dummy-cmd-2 Dummy-key-3 Dummy-read-4 Dummy-kill-5"
	want := "orders token=" + run.App.Token(7) + " *** *** *** *** ***"

	var left []any
	env := test.hiding(Env{
		Record: func(op *history.Operation) { left = append(left, op) },
		Fault:  func(f history.Fault) { left = append(left, f) },
		Say:    func(format string, args ...any) { left = append(left, fmt.Sprintf(format, args...)) },
	})
	env.Record(&history.Operation{Error: text, Tagged: history.Tag(&history.AppEventOp{Detail: text})})
	env.Fault(history.Fault{Error: text})
	env.Say("%s", text)
	run.App.Warnings = []string{text}
	refused, _ := errors.AsType[*StartError](test.hideError(errors.Join(&StartError{Problem: hinted.Problem{Msg: text}})))
	samples, _ := test.Samples()
	left = append(left, test.withoutSecrets(*run.App), refused.Error(), test.hideError(errors.New(text)).Error(), string(slices.Concat(samples...)))
	for i, x := range left {
		data, err := json.Marshal(x)
		if err != nil || strings.Contains(string(data), "Dummy") || i < len(left)-1 && !strings.Contains(string(data), want) {
			t.Errorf("%s, %v", data, err)
		}
	}
}

func TestAnErrorOfTheConfigurationHasNoSecret(t *testing.T) {
	_, err := New(Config{Command: []string{"DB_PASS=Dummy-1", "./app"}, Inputs: []string{"in"}, Outputs: []string{"out"}})
	if err == nil || strings.Contains(err.Error(), "Dummy") || hinted.Hint(err) == "" {
		t.Errorf("got %v, with the hint %q", err, hinted.Hint(err))
	}
}
