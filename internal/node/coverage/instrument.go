package coverage

import (
	"archive/zip"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"soak/internal/kafka/kafkarelease"
	"soak/internal/text/hinted"
)

// This file gives a Java server its counters. The counted classes are rewritten once, and hide the
// original ones by their place in the class path. JaCoCo's agent would rewrite them at each start,
// and would rule out the archive of classes that halves a start.

const (
	jacocoVersion = "0.8.15" // it reads the classes of Java 27
	jacocoRuntime = "org.jacoco.agent-" + jacocoVersion + "-runtime.jar"
	jacocoCLI     = "org.jacoco.cli-" + jacocoVersion + "-nodeps.jar"
	countedJar    = "classes.jar"
	rewritten     = "instrumented" // the folder in which that jar has its counters
)

// jacocoDigests pin the jars by their SHA-256, as they run inside the user's server.
var jacocoDigests = map[string]string{
	jacocoRuntime: "fb5b0036a0899ea97edfa0fc2c7985b55f3f7c5695028163e5e60d4f3cf6075d",
	jacocoCLI:     "d2b74b20b415163c1f53261e7c5ef4445b788327094208ff821e0c2baf9bc8f1",
}

// What Kafka's jars have beside the server: clients, interfaces, tools and generated messages.
var (
	uncountedKafkaJar   = regexp.MustCompile(`^kafka-(?:clients|streams|tools|shell|examples|log4j|.*-api)-|-test`)
	uncountedKafkaClass = regexp.MustCompile(`/(?:tools|admin|docker|generated)/|^org/apache/kafka/common/(?:message|metadata)/`)
	firstWord           = regexp.MustCompile(`^[A-Za-z]*`)
)

// instrument takes the words that follow the class path, as the main class is among them.
func instrument(ctx context.Context, java, classPath string, words []string, logf func(string, ...any)) (serverBuild, error) {
	entry, mainJar := findMainJar(classPath, words)
	if mainJar == "" {
		return serverBuild{}, &hinted.Problem{Msg: "--coverage: no jar of the class path has the main class", Hint: "name the server's jars by absolute paths"}
	}
	jars := countedJars(classPath, mainJar)
	digest, err := digestOf(jars...)
	if err != nil {
		return serverBuild{}, err
	}
	tools, err := fetchJaCoCo(ctx, logf)
	if err != nil {
		return serverBuild{}, err
	}
	rules := crc32.ChecksumIEEE([]byte(jacocoVersion + uncountedKafkaClass.String()))
	digest = fmt.Sprintf("%s%08x", digest, rules)
	dir, err := cached(digest, func(draft string) error {
		logf("adding counters to the classes of %d jars, once", len(jars))
		plain := filepath.Join(draft, countedJar)
		if err := copyCountedClasses(jars, plain); err != nil {
			return err
		}
		_, err := runTool(ctx, draft, java, jacocoArgs(tools, "instrument", plain, "--dest", filepath.Join(draft, rewritten))...)
		return err
	})
	if err != nil {
		return serverBuild{}, err
	}
	idleHook, err := withoutShutdownHook(filepath.Join(tools, jacocoRuntime))
	return serverBuild{
		Tool: JaCoCo, Digest: digest, Source: entry, java: java, code: filepath.Join(dir, countedJar),
		Instrumented: []string{filepath.Join(dir, rewritten, countedJar), idleHook, filepath.Join(tools, jacocoRuntime)},
	}, err
}

func jacocoArgs(tools string, args ...string) []string {
	return append([]string{"-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-jar", filepath.Join(tools, jacocoCLI)}, args...)
}

// findMainJar also returns the entry of the class path that has this jar.
func findMainJar(classPath string, words []string) (entry, jar string) {
	at := slices.IndexFunc(words, func(word string) bool { return !strings.HasPrefix(word, "-") })
	if at < 0 {
		return "", ""
	}
	class := strings.ReplaceAll(words[at], ".", "/") + ".class"
	for _, entry := range filepath.SplitList(classPath) {
		for _, jar := range jarsOf(entry) {
			if hasClass(jar, class) {
				return entry, jar
			}
		}
	}
	return "", ""
}

func hasClass(jar, class string) bool {
	archive, err := zip.OpenReader(jar)
	if err != nil {
		return false
	}
	defer archive.Close()
	return slices.ContainsFunc(archive.File, func(f *zip.File) bool { return f.Name == class })
}

// jarsOf lists what an entry of a class path stands for.
func jarsOf(entry string) (jars []string) {
	dir, isWildcard := strings.CutSuffix(entry, "/*")
	if !isWildcard {
		return []string{entry}
	}
	files, _ := os.ReadDir(dir) // Java skips what it cannot read, too
	for _, file := range files {
		if strings.HasSuffix(file.Name(), ".jar") {
			jars = append(jars, filepath.Join(dir, file.Name()))
		}
	}
	return jars
}

// countedJars begin with the same word as the main class's jar. The others are libraries.
func countedJars(classPath, mainJar string) (jars []string) {
	product := firstWord.FindString(filepath.Base(mainJar))
	for _, entry := range filepath.SplitList(classPath) {
		for _, jar := range jarsOf(entry) {
			name := filepath.Base(jar)
			if firstWord.FindString(name) == product && (product != "kafka" || !uncountedKafkaJar.MatchString(name)) {
				jars = append(jars, jar)
			}
		}
	}
	return jars
}

func isCounted(name string) bool {
	isOfKafka := strings.HasPrefix(name, "kafka/") || strings.HasPrefix(name, "org/apache/kafka/")
	isClass := strings.HasSuffix(name, ".class") && name != "module-info.class" && !strings.HasPrefix(name, "META-INF/")
	return isClass && (!isOfKafka || !uncountedKafkaClass.MatchString(name))
}

// copyCountedClasses takes the first class of each name, as Java does.
func copyCountedClasses(jars []string, to string) error {
	file, err := os.Create(to)
	if err != nil {
		return err
	}
	joined, copied := zip.NewWriter(file), map[string]bool{}
	for _, jar := range jars {
		archive, err := zip.OpenReader(jar)
		if err != nil {
			return errors.Join(fmt.Errorf("reading %s: %w", jar, err), file.Close())
		}
		for _, class := range archive.File {
			if err == nil && isCounted(class.Name) && !copied[class.Name] {
				copied[class.Name] = true
				err = joined.Copy(class)
			}
		}
		if err := errors.Join(err, archive.Close()); err != nil {
			return errors.Join(err, file.Close())
		}
	}
	return errors.Join(joined.Close(), file.Close())
}

// fetchJaCoCo returns the folder with its two jars. Only the first call needs Maven.
func fetchJaCoCo(ctx context.Context, logf func(string, ...any)) (string, error) {
	return cached("jacoco-"+jacocoVersion, func(draft string) error {
		logf("fetching JaCoCo %s with Maven, once", jacocoVersion)
		for _, artifact := range []string{"org.jacoco.agent:" + jacocoVersion + ":jar:runtime", "org.jacoco.cli:" + jacocoVersion + ":jar:nodeps"} {
			_, err := runTool(ctx, draft, "mvn", "-B", "-q", "dependency:copy", "-Dartifact=org.jacoco:"+artifact, "-DoutputDirectory="+draft)
			if err != nil {
				return &hinted.Problem{Msg: "--coverage needs JaCoCo", Err: err, Hint: "it needs Maven and its repository once: " + kafkarelease.InstallMaven}
			}
		}
		return checkJaCoCo(draft)
	})
}

// checkJaCoCo refuses jars that are not the pinned ones.
func checkJaCoCo(dir string) error {
	for _, name := range []string{jacocoRuntime, jacocoCLI} {
		jar, err := os.ReadFile(filepath.Join(dir, name))
		if err != nil {
			return fmt.Errorf("checking JaCoCo: %w", err)
		}
		if digest := fmt.Sprintf("%x", sha256.Sum256(jar)); digest != jacocoDigests[name] {
			return &hinted.Problem{
				Msg:  fmt.Sprintf("Maven's %s has the SHA-256 %s, and not %s", name, digest, jacocoDigests[name]),
				Hint: "remove org/jacoco from Maven's local repository, and check its mirror",
			}
		}
	}
	return nil
}

// cached returns a folder of the user's cache. It enters by a rename, so none is half made.
func cached(name string, fill func(draft string) error) (string, error) {
	root, err := os.UserCacheDir()
	if err != nil {
		return "", err
	}
	dir := filepath.Join(root, "soak", "coverage", name)
	exists := func() bool {
		_, err := os.Stat(dir)
		return err == nil
	}
	if exists() {
		return dir, nil
	}
	if err := os.MkdirAll(filepath.Dir(dir), 0o755); err != nil {
		return "", err
	}
	draft, err := os.MkdirTemp(filepath.Dir(dir), "new-")
	if err != nil {
		return "", err
	}
	defer func() { _ = os.RemoveAll(draft) }() // after the rename it is gone
	if err := fill(draft); err != nil {
		return "", err
	}
	if err := os.Rename(draft, dir); err != nil && !exists() { // another command may have been quicker
		return "", err
	}
	return dir, nil
}
