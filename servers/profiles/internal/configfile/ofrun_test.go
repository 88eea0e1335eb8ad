package configfile

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"soak/history"
)

func TestTheCopyInARunFolderReadsNoFileOrVariable(t *testing.T) {
	t.Chdir(t.TempDir())
	write := func(name, text string) {
		t.Helper()
		if err := os.WriteFile(name, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	read := func() string {
		return fmt.Sprint(Reader{Lookup: func(name string) (string, bool) {
			if name == "KAFKA_FROM_ENV" {
				return "my-variable", true
			}
			return "", false
		}}.Read(&Files{List: "server.properties"}))
	}
	write("private.env", "KAFKA_MY_NOTE=my-file\n")
	write("server.properties", "services:\n  kafka:\n    image: apache/kafka\n    env_file: private.env\n    environment: [KAFKA_FROM_ENV]\n")
	if got := read(); !strings.Contains(got, "my-file") || !strings.Contains(got, "my-variable") {
		t.Fatalf("the user's own Compose file gives %s", got)
	}
	write(history.RunFile, "{}")
	if got := read(); strings.Contains(got, "my-") {
		t.Errorf("a run's copy gives %s", got)
	}
}
