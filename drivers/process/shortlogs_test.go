package process

import (
	"os"
	"path/filepath"
	"testing"

	"soak/internal/input/secret"
	"soak/servers"
)

func TestACopiedLogHasNoPartOfASecret(t *testing.T) {
	const log, want = "one\nlogin hunter22 refused\ncut at hunter22", "one\nlogin *** refused\ncut at ***"
	config := servers.Config{Hide: secret.Find(nil, []string{"PASSWORD=hunter22"}).HideKnown}
	path := filepath.Join(t.TempDir(), "n1.log")
	for cut := range len(log) { // wherever a read ends
		file, err := os.Create(path)
		if err != nil {
			t.Fatal(err)
		}
		copied := &hiddenLog{file: file, hidden: config.Hidden}
		_, _ = copied.Write([]byte(log[:cut])) // Close has the error
		_, _ = copied.Write([]byte(log[cut:]))
		err = copied.Close()
		if got, _ := os.ReadFile(path); err != nil || string(got) != want {
			t.Errorf("cut at %d: %q, %v", cut, got, err)
		}
	}
}
