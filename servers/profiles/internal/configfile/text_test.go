package configfile

import (
	"fmt"
	"os"
	"strings"
	"testing"
)

func TestAnEnvFileThatIsNoTextIsNotOverlooked(t *testing.T) {
	t.Chdir(t.TempDir())
	for name, text := range map[string]string{
		"compose.yaml": "services:\n  kafka:\n    image: apache/kafka\n    env_file: kafka.env\n",
		"kafka.env":    strings.Join(strings.Split("KAFKA_MIN_INSYNC_REPLICAS=1\n", ""), "\x00") + "\x00",
	} {
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for _, name := range []string{"compose.yaml", "kafka.env"} {
		_, err := Reader{Lookup: nothingSet}.Read(&Files{List: name})
		if !strings.Contains(fmt.Sprint(err), "kafka.env: this is no text in UTF-8") {
			t.Errorf("%s: %v", name, err)
		}
	}
}
