package connect

import (
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"soak/internal/input/runfiles"
)

func TestAStrangersTokenCommandNeedsConsent(t *testing.T) {
	t.Setenv("XDG_STATE_HOME", t.TempDir())
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	started := filepath.Join(t.TempDir(), "started")
	path := config(t, "security.protocol=SASL_PLAINTEXT", "sasl.mechanism=OAUTHBEARER", tokenCommand+"=touch "+started)
	if err := runfiles.MarkImported(filepath.Dir(path)); err != nil {
		t.Fatal(err)
	}
	_, err = Open(t.Context(), Options{Bootstrap: []string{l.Addr().String()}, Config: path})
	if _, missing := os.Stat(started); missing == nil || !strings.Contains(err.Error(), "touch "+started) {
		t.Errorf("started: %v; %v", missing == nil, err)
	}
}
