package run

import (
	"os"

	"soak/chaos/runner"
	"soak/history"
	"soak/internal/input/secret"
	"soak/servers/profiles"
)

// secrets are those that the nodes are given. They come back in logs and error messages.
func (o Options) secrets() *secret.Set {
	if o.Server == nil {
		return nil
	}
	var inherited, topics []string
	if o.Driver == "process" {
		inherited = os.Environ()
	}
	for _, t := range o.Plan.Topics {
		topics = append(topics, t.Name)
	}
	return secret.Find(profiles.Inputs(o.Server, inherited)).Sparing(topics, nil)
}

// hiding is for servers.Config.Hide.
func hiding(secrets *secret.Set) func(string) string {
	if secrets.Empty() {
		return nil
	}
	return secrets.HideKnown
}

// withoutSecrets masks the error messages of a server, before anybody observes them.
type withoutSecrets struct {
	runner.Recorder
	secrets *secret.Set
}

func (w withoutSecrets) Operation(op *history.Operation) {
	if text := w.secrets.HideRare(op.Error); text != op.Error {
		op.Error = text
	}
	w.Recorder.Operation(op)
}
