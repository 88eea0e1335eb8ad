package kafkarelease

import (
	"archive/zip"
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// damages are what may happen to a jar in the cache.
var damages = map[string]func(jar string) error{
	"cut short": func(jar string) error { return os.Truncate(jar, 3) },
	"deleted":   os.Remove,
	"zeroed": func(jar string) error {
		data, err := os.ReadFile(jar)
		return errors.Join(err, os.WriteFile(jar, make([]byte, len(data)), 0o644))
	},
}

func TestDamagedJarsAreFetchedAgain(t *testing.T) {
	emptyCache(t)
	calls := fakeMaven(t, "echo server >libs/kafka_1.jar")
	home, err := Fetch(t.Context(), "4.4.0", t.Logf)
	must(t, err)
	jar := filepath.Join(home, Libs, "kafka_1.jar")
	for name, damage := range damages {
		must(t, damage(jar))
		if whole, damaged := Fetched(); len(whole) > 0 || !slices.Equal(damaged, []string{"4.4.0"}) {
			t.Errorf("%s: whole %v, damaged %v", name, whole, damaged)
		}
		_, err := Fetch(t.Context(), "4.4.0", t.Logf)
		if data, _ := os.ReadFile(jar); err != nil || string(data) != "server\n" {
			t.Errorf("%s: %q, %v", name, data, err)
		}
	}
	if lines, _ := os.ReadFile(calls); len(lines) != 1+len(damages) {
		t.Errorf("Maven ran %d times", len(lines))
	}
}

func TestADamagedJarOfAnArchiveIsUnpackedAgain(t *testing.T) {
	emptyCache(t)
	path := filepath.Join(t.TempDir(), "k.tgz")
	must(t, os.WriteFile(path, zipped(releaseWith()), 0o644))
	home, err := Unpack(t.Context(), path, t.Logf)
	must(t, err)
	jar := filepath.Join(home, Libs, "kafka_2.13-4.4.0.jar")
	must(t, os.Truncate(jar, 3))
	_, err = Unpack(t.Context(), path, t.Logf)
	if data, _ := os.ReadFile(jar); err != nil || len(data) != 9 {
		t.Errorf("%d bytes, %v", len(data), err)
	}
}

// entryWithoutList is a cache entry as 0.5.0 wrote it. No Maven is there to write another.
func entryWithoutList(t *testing.T, log string) (libs string) {
	home := filepath.Join(emptyCache(t), "4.4.0"+suffixOf(serverPom))
	t.Setenv("PATH", "")
	var jar bytes.Buffer
	must(t, errors.Join(zip.NewWriter(&jar).Close(), os.MkdirAll(filepath.Join(home, Libs), 0o755)))
	for _, name := range []string{"kafka_2.13-4.4.0.jar", "kafka-clients-4.4.0.jar", "zstd-jni-1.jar"} {
		must(t, os.WriteFile(filepath.Join(home, Libs, name), jar.Bytes(), 0o644))
	}
	must(t, os.WriteFile(filepath.Join(home, mavenLog), []byte(log), 0o644))
	return filepath.Join(home, Libs)
}

func TestAnEntryWithoutAListWorksOfflineWhileItIsWhole(t *testing.T) {
	for log, jar := range map[string]string{
		"[INFO] Copying zstd-jni-1.jar to /c/new-1/libs/zstd-jni-1.jar\n":                              "zstd-jni-1.jar",
		"[INFO] Copying artifact 'a:zstd-jni:jar:1' (/m/zstd-jni-1.jar) to /c/n/libs/zstd-jni-1.jar\n": "zstd-jni-1.jar",
		"": "kafka_2.13-4.4.0.jar",
	} {
		for name, damage := range damages {
			libs := entryWithoutList(t, log)
			_, err := Fetch(t.Context(), "4.4.0", t.Logf)
			must(t, errors.Join(err, TryJars("4.4.0"), damage(filepath.Join(libs, jar))))
			if err := TryJars("4.4.0"); err == nil || !strings.Contains(err.Error(), "damaged or missing") {
				t.Errorf("%s %s: %v", jar, name, err)
			}
			if _, err := Fetch(t.Context(), "4.4.0", t.Logf); err == nil || !filled(filepath.Dir(libs)) {
				t.Errorf("%s %s: %v, or the failed fetch removed the other jars", jar, name, err)
			}
		}
	}
}
