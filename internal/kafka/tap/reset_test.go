package tap

import (
	"context"
	"errors"
	"net"
	"syscall"
	"testing"
)

func TestAResetReachesTheBrokerThroughATap(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	client, err := Resetting(New(1).Dial(nil))(t.Context(), "tcp", listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	broker, err := listener.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer broker.Close()
	client.Close()
	if _, err := broker.Read(make([]byte, 1)); !errors.Is(err, syscall.ECONNRESET) {
		t.Errorf("the broker has read %v; want a reset", err)
	}
}

func TestAConnectionThatCannotBeResetIsRefused(t *testing.T) {
	pipe := func(context.Context, string, string) (net.Conn, error) {
		c, _ := net.Pipe()
		return c, nil
	}
	if _, err := Resetting(pipe)(t.Context(), "tcp", ""); err == nil {
		t.Error("a clean close would count as a reset")
	}
}
