package groups

import (
	"context"
	"errors"
	"testing"

	"github.com/segmentio/kafka-go/sasl"

	"soak/workloads/connect"
)

var errForged = errors.New("the broker's proof is wrong")

// twoSteps is a login like SCRAM.
type twoSteps struct{}

func (twoSteps) Challenge(message []byte) (bool, []byte, error) {
	switch string(message) {
	case "salt":
		return false, []byte("proof"), nil
	case "welcome":
		return true, nil, nil
	}
	return false, nil, errForged
}

func TestKafkaGoLogsInAsTheRunDoes(t *testing.T) {
	m := mechanism{&connect.Login{Mechanism: "SCRAM-SHA-512", Begin: func(_ context.Context, addr string) (connect.Exchange, []byte, error) {
		return twoSteps{}, []byte("hello " + addr), nil
	}}}
	ctx := sasl.WithMetadata(t.Context(), &sasl.Metadata{Host: "::1", Port: 9093})
	login, first, err := m.Start(ctx)
	if err != nil || m.Name() != "SCRAM-SHA-512" || string(first) != "hello [::1]:9093" {
		t.Fatalf("%s begins with %q, %v", m.Name(), first, err)
	}
	if done, reply, err := login.Next(ctx, []byte("salt")); done || string(reply) != "proof" || err != nil {
		t.Errorf("the first challenge: %v, %q, %v", done, reply, err)
	}
	if done, _, err := login.Next(ctx, []byte("forged")); done || !errors.Is(err, errForged) {
		t.Errorf("a wrong proof: %v, %v", done, err)
	}
	if done, _, err := login.Next(ctx, []byte("welcome")); !done || err != nil {
		t.Errorf("the last challenge: %v, %v", done, err)
	}
}

func TestALoginThatCannotBeginFails(t *testing.T) {
	m := mechanism{&connect.Login{Begin: func(context.Context, string) (connect.Exchange, []byte, error) { return nil, nil, errForged }}}
	if _, _, err := m.Start(t.Context()); !errors.Is(err, errForged) {
		t.Errorf("got %v", err)
	}
}
