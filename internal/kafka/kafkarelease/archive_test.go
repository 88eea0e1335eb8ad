package kafkarelease

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"soak/internal/text/hinted"
)

// tarOf packs files of zeros. Writes to memory do not fail.
func tarOf(entries ...tar.Header) []byte {
	var b bytes.Buffer
	w := tar.NewWriter(&b)
	for _, e := range entries {
		_ = w.WriteHeader(&e)
		_, _ = w.Write(make([]byte, e.Size))
	}
	w.Close()
	return b.Bytes()
}

func zipped(plain []byte) []byte {
	var b bytes.Buffer
	w := gzip.NewWriter(&b)
	_, _ = w.Write(plain)
	w.Close()
	return b.Bytes()
}

func releaseWith(more ...tar.Header) []byte {
	return tarOf(append([]tar.Header{{Name: "k/libs/kafka_2.13-4.4.0.jar", Size: 9}, {Name: "k/libs/kafka-clients-4.4.0.jar", Size: 9}}, more...)...)
}

func TestOnlyJarsAreUnpacked(t *testing.T) {
	root, path := emptyCache(t), filepath.Join(t.TempDir(), "k.tgz")
	for i, other := range []string{"k/bin/start.sh", "../libs/x.jar", "k/libs/../../x.jar"} {
		must(t, os.WriteFile(path, zipped(releaseWith(tar.Header{Name: other})), 0o644))
		home, err := Unpack(t.Context(), path, t.Logf)
		must(t, err)
		wantEntries(t, root, i+1) // the same name with new content
		wantEntries(t, home, 2)   // libs, and the list of its jars
		wantEntries(t, filepath.Join(home, Libs), 2)
		_, err = Unpack(t.Context(), path, t.Errorf) // has nothing to do or say
		must(t, err)
	}
}

func TestABadArchiveLeavesNothing(t *testing.T) {
	root, path, whole := emptyCache(t), filepath.Join(t.TempDir(), "k.tgz"), zipped(releaseWith())
	for want, content := range map[string][]byte{
		"it is no .tgz":   []byte("<html>not found</html>"),
		"unexpected EOF":  whole[:len(whole)-4],
		"no folder libs":  zipped(tarOf(tar.Header{Name: "kafka-src/build.gradle"})),
		"no regular file": zipped(releaseWith(tar.Header{Name: "k/libs/x.jar", Typeflag: tar.TypeSymlink, Linkname: "../y"})),
	} {
		must(t, os.WriteFile(path, content, 0o644))
		if _, err := Unpack(t.Context(), path, t.Logf); hinted.Hint(err) == "" || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %q and a hint", err, want)
		}
		wantEntries(t, root, 0)
	}
}

func TestUnpackingIsBounded(t *testing.T) {
	for _, more := range [][]tar.Header{
		{{Name: "k/libs/large.jar", Size: 1 << 17}},
		{{Name: "k/skipped", Size: 1 << 17}},
		{{Name: "k/libs/3.jar"}, {Name: "k/libs/4.jar"}},
	} {
		if err := unpackJars(t.Context(), bytes.NewReader(zipped(releaseWith(more...))), t.TempDir(), bounds{1 << 16, 3}); !errors.Is(err, errTooLarge) {
			t.Errorf("%s: %v", more[0].Name, err)
		}
	}
}

func FuzzUnpack(f *testing.F) {
	f.Add(releaseWith())
	f.Fuzz(func(t *testing.T, plain []byte) {
		home := t.TempDir()
		_ = unpackJars(t.Context(), bytes.NewReader(zipped(plain)), home, bounds{1 << 16, 10})
		wantEntries(t, home, 1)
	})
}
