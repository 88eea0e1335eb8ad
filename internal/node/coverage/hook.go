package coverage

import (
	"archive/zip"
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
)

// withoutShutdownHook returns a jar that hides the shutdown hook of JaCoCo's runtime. That would
// hang up at SIGTERM, before the server's own shutdown has run, and no option turns it off. The
// copy has its method run under another name, so the thread does nothing.
func withoutShutdownHook(runtime string) (jar string, err error) {
	const name, hookClass = "idle-hook.jar", "org/jacoco/agent/rt/internal_*/Agent$1.class"
	dir, err := cached("jacoco-hook-"+jacocoVersion, func(draft string) error {
		archive, err := zip.OpenReader(runtime)
		if err != nil {
			return err
		}
		defer archive.Close()
		hooks, _ := fs.Glob(archive, hookClass) // the pattern is well formed
		if len(hooks) != 1 {
			return fmt.Errorf("%s has no shutdown hook", runtime)
		}
		class, err := fs.ReadFile(archive, hooks[0])
		if err != nil {
			return err
		}
		renamed := bytes.Replace(class, []byte("\x01\x00\x03run"), []byte("\x01\x00\x03ran"), 1) // in the constant pool
		return writeJar(filepath.Join(draft, name), hooks[0], renamed)
	})
	return filepath.Join(dir, name), err
}

func writeJar(path, className string, class []byte) error {
	var packed bytes.Buffer
	jar := zip.NewWriter(&packed)
	entry, err := jar.Create(className)
	if err == nil {
		_, err = entry.Write(class)
	}
	return errors.Join(err, jar.Close(), os.WriteFile(path, packed.Bytes(), 0o644))
}
