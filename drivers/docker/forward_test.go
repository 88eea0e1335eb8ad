package docker

import (
	"context"
	"errors"
	"net"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

func TestAPortMayBeForwardedLate(t *testing.T) {
	for late, want := range map[time.Duration]error{3 * time.Second: nil, time.Hour: syscall.ECONNREFUSED} {
		synctest.Test(t, func(t *testing.T) {
			opens := time.Now().Add(late)
			dial := func(context.Context, string, string) (net.Conn, error) {
				if time.Now().Before(opens) {
					return nil, syscall.ECONNREFUSED
				}
				conn, _ := net.Pipe()
				return conn, nil
			}
			if err := awaitForward(t.Context(), "127.0.0.1:1", dial); !errors.Is(err, want) {
				t.Errorf("%s late: %v", late, err)
			}
		})
	}
}
