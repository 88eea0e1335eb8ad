package apps_test

import (
	"crypto/sha256"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
)

var (
	preparing sync.Mutex
	prepared  = map[string]string{}
)

// prepare runs a command once for all tests, and returns what it printed.
func prepare(t *testing.T, command ...string) string {
	t.Helper()
	preparing.Lock()
	defer preparing.Unlock()
	key := strings.Join(command, " ")
	if _, done := prepared[key]; !done {
		cmd := exec.Command(command[0], command[1:]...)
		cmd.Stderr = os.Stderr
		out, err := cmd.Output()
		if err != nil {
			t.Fatalf("%s: %v\n%s", key, err, out)
		}
		prepared[key] = strings.TrimSpace(string(out))
	}
	return prepared[key]
}

// install is prepare, unless the work folder has the command's result from the same sources.
func install(t *testing.T, sources []string, command ...string) {
	t.Helper()
	sum := sha256.New()
	for _, source := range sources {
		text, err := os.ReadFile(source)
		if err != nil {
			t.Fatal(err)
		}
		sum.Write(text)
	}
	stamp := fmt.Sprintf("%s/.installed-%x", work, sha256.Sum256([]byte(strings.Join(command, " "))))
	if was, _ := os.ReadFile(stamp); slices.Equal(was, sum.Sum(nil)) {
		return
	}
	prepare(t, command...)
	if err := os.WriteFile(stamp, sum.Sum(nil), 0o644); err != nil {
		t.Fatal(err)
	}
}

func soak(t *testing.T) string {
	if *prebuilt != "" {
		return *prebuilt
	}
	prepare(t, "go", "build", "-C", "../..", "-o", work+"/soak", "./cmd/soak")
	return work + "/soak"
}

// command makes the words behind a row's flags: more flags, "--", and the application's command.
type command func(t *testing.T) []string

func golang(args ...string) command {
	return func(t *testing.T) []string {
		prepare(t, "go", "build", "-o", work+"/services", "./services")
		return append([]string{"--", work + "/services"}, args...)
	}
}

// python runs a script with the requirements, which spaces separate.
func python(requirements, script string, args ...string) command {
	return func(t *testing.T) []string {
		env := filepath.Join(work, regexp.MustCompile(`\W`).ReplaceAllString(requirements, "-"))
		install(t, nil, "python3", "-m", "venv", env)
		install(t, nil, append([]string{env + "/bin/pip", "install", "-q", "--disable-pip-version-check"}, strings.Fields(requirements)...)...)
		return append([]string{"--", env + "/bin/python", script}, args...)
	}
}

func confluent(script string, args ...string) command {
	return python("confluent-kafka psycopg[binary] fastavro", script, args...)
}

func kafkajs(script string, args ...string) command {
	return func(t *testing.T) []string {
		install(t, nil, "npm", "install", "--silent", "--ignore-scripts", "--no-audit", "--prefix", work+"/node", "kafkajs@2.2.4", "pg@8")
		return append([]string{"--", "node", "testdata/node/" + script}, args...)
	}
}

// maven fetches the jars of a project into a folder of the work folder, and returns its path.
func maven(t *testing.T, pom, folder string) string {
	folder = filepath.Join(work, folder)
	install(t, []string{pom}, "mvn", "-q", "-B", "-f", pom, "dependency:copy-dependencies", "-DincludeScope=runtime", "-DoutputDirectory="+folder)
	return folder
}

// java has the flags with which a JVM starts soonest.
func java(classpath string, args ...string) []string {
	return append([]string{"--", "java", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-cp", classpath}, args...)
}

func spring(class string, args ...string) command {
	return func(t *testing.T) []string {
		jars, source, classes := maven(t, "testdata/spring/pom.xml", "spring")+"/*", "testdata/spring/"+class+".java", work+"/classes"
		install(t, []string{source}, "javac", "-proc:none", "-cp", jars, "-d", classes, source)
		return java(classes+":"+jars, append([]string{class}, args...)...)
	}
}

// withFolder gives the application a folder that outlasts its restarts, as its last argument.
func withFolder(c command) command {
	return func(t *testing.T) []string { return append(c(t), t.TempDir()) }
}
