package process

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
)

// fakeJava leaves a file in the temporary folder that it is given, and becomes the server.
const fakeJava = `#!/bin/sh
case $1 in -Djava.io.tmpdir=*) touch "${1#*=}/libsnappy-$$.so" && shift ;; esac
exec "$@"
`

func TestTemporaryFilesOfJavaEndWithTheRun(t *testing.T) {
	for name, c := range map[string]struct {
		options string
		files   int
	}{
		"default": {"-Xss1m", 3},
		"chosen":  {"-Djava.io.tmpdir=/elsewhere", 0},
	} {
		t.Run(name, func(t *testing.T) {
			f := buildGuests(t)
			java := filepath.Join(t.TempDir(), "java")
			if err := os.WriteFile(java, []byte(fakeJava), 0o755); err != nil {
				t.Fatal(err)
			}
			f.profile.Command = append([]string{java}, f.profile.Command...)
			f.profile.Env["JAVA_TOOL_OPTIONS"] = c.options
			if err := f.Start(f.ctx); err != nil {
				t.Fatal(err)
			}
			if files, err := filepath.Glob(f.javaTemp + "/*.so"); err != nil || len(files) != c.files {
				t.Errorf("the nodes have made %v, want %d files; error %v", files, c.files, err)
			}
			if err := f.Close(f.ctx); err != nil {
				t.Fatal(err)
			}
			if _, err := os.Stat(f.javaTemp); !errors.Is(err, fs.ErrNotExist) {
				t.Errorf("%s is left; error %v", f.javaTemp, err)
			}
		})
	}
}
