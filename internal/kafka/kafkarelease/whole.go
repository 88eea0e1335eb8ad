package kafkarelease

import (
	"archive/zip"
	"encoding/json"
	"errors"
	"hash/crc32"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"soak/internal/input/localfile"
)

// This file tells whether the jars of a cache entry are still as they were fetched.

// listFile has the checksum of each jar of an entry, by the jar's name.
const listFile = "jars.json"

func writeList(home string) error {
	sums := map[string]uint32{}
	for _, name := range jarsOf(home) {
		sum, err := checksum(filepath.Join(home, Libs, name))
		if err != nil {
			return err
		}
		sums[name] = sum
	}
	text, err := json.Marshal(sums)
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(home, listFile), text, 0o644)
}

// whole reports whether an entry has all its jars, undamaged.
func whole(home string) bool {
	text, err := os.ReadFile(filepath.Join(home, listFile))
	if errors.Is(err, fs.ErrNotExist) {
		return wholeWithoutList(home)
	}
	var sums map[string]uint32
	if err != nil || json.Unmarshal(text, &sums) != nil {
		return false
	}
	for name, want := range sums {
		if sum, err := checksum(filepath.Join(home, Libs, name)); err != nil || sum != want {
			return false
		}
	}
	return filled(home)
}

// copiedJar matches Maven's report of a jar that it has put into an entry.
var copiedJar = regexp.MustCompile(`Copying .* to .*/` + Libs + `/(\S+\.jar)`)

// wholeWithoutList judges an entry that has no list. Fetching it again might need a network that
// is not there. Maven's log names the jars, and a jar that was cut short is no zip file.
func wholeWithoutList(home string) bool {
	log, _ := os.ReadFile(filepath.Join(home, mavenLog)) // an unpacked archive has none
	for _, copied := range copiedJar.FindAllStringSubmatch(string(log), -1) {
		if _, err := os.Stat(filepath.Join(home, Libs, copied[1])); err != nil {
			return false
		}
	}
	for _, name := range jarsOf(home) {
		jar, err := zip.OpenReader(filepath.Join(home, Libs, name))
		if err != nil {
			return false
		}
		jar.Close()
	}
	entry := filepath.Base(home)
	ofServer := strings.HasPrefix(entry, archivePrefix) || strings.HasSuffix(entry, suffixOf(serverPom))
	return filled(home) && (!ofServer || IsLibs(filepath.Join(home, Libs)))
}

func jarsOf(home string) []string {
	names, _ := fs.Glob(os.DirFS(filepath.Join(home, Libs)), "*.jar") // the pattern is well-formed
	return names
}

// checksum guards against accidents only, and is quick enough for each run.
func checksum(path string) (uint32, error) {
	sum := crc32.NewIEEE()
	err := localfile.Stream(sum, path)
	return sum.Sum32(), err
}
