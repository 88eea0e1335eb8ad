package kafkarelease

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	_ "embed"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"soak/internal/text/hinted"
)

//go:embed pom.xml
var serverPom []byte

// reload4j is in the archives of Kafka 3, whose requests for a broker's loggers fail without it.
// The log itself goes through Log4j 2 in every release, as profiles rely on that.
const reload4j = `<dependency>
  <groupId>ch.qos.reload4j</groupId><artifactId>reload4j</artifactId><version>1.2.25</version>
</dependency>`

func serverPomOf(version string) []byte {
	if !Before(version, 4, 0) {
		return serverPom
	}
	const end = "</dependencies>"
	return bytes.Replace(serverPom, []byte(end), []byte(reload4j+end), 1)
}

// Hints for a machine that lacks a program.
const (
	InstallMaven = "install Maven (Debian: apt-get install maven)"
	installJava  = "install Java 17 or newer (Debian: apt-get install default-jre-headless)"
)

const (
	maven         = "mvn"
	mavenLog      = "maven.log"
	withoutMaven  = "download the release's .tgz, and give it as home=FILE"
	progressEvery = 5 * time.Second
)

// Fetch returns a folder whose libs has the jars of a release's server. Only the first call for a
// release needs Maven and the network.
func Fetch(ctx context.Context, version string, logf func(string, ...any)) (home string, err error) {
	home, err = FetchPom(ctx, serverPomOf(version), version, logf)
	if err == nil || ctx.Err() != nil {
		return home, err
	}
	// A cache from Soak 0.8 has Kafka 3 without reload4j. It must keep working without the network.
	if other := cacheEntry(version, serverPom); Check(version) == nil && whole(other) {
		logf("taking %s, with which requests for a broker's loggers fail: %v", other, err)
		return other, nil
	}
	return "", err
}

func cacheEntry(version string, pom []byte) string {
	root, _ := Cache() // without a cache there are no jars
	return filepath.Join(root, version+suffixOf(pom))
}

// FetchPom is Fetch for the dependencies of a pom that has the property kafka.version.
func FetchPom(ctx context.Context, pom []byte, version string, logf func(string, ...any)) (home string, err error) {
	if err := Check(version); err != nil {
		return "", err
	}
	return cached(ctx, version+suffixOf(pom), logf, func(draft string) error {
		if !HasMaven() {
			return &hinted.Problem{Msg: "Maven fetches Kafka " + version + ", and mvn is not in PATH", Hint: InstallMaven + "; or " + withoutMaven}
		}
		logf("fetching Kafka %s with Maven, once, into %s", version, filepath.Dir(draft))
		return copyJars(ctx, pom, draft, version, logf)
	})
}

// suffixOf makes a changed pom take effect.
func suffixOf(pom []byte) string {
	sum := sha256.Sum256(pom)
	return fmt.Sprintf("-%x", sum[:4])
}

// HasMaven reports whether Maven is installed.
func HasMaven() bool {
	_, err := exec.LookPath(maven)
	return err == nil
}

// TryJars refuses a release for which Fetch would need a Maven that is not there.
func TryJars(version string) error {
	home := cacheEntry(version, serverPomOf(version))
	if HasMaven() || whole(home) || whole(cacheEntry(version, serverPom)) {
		return nil
	}
	msg := "child processes need Maven to fetch Kafka " + version + ", and mvn is not in PATH"
	if len(jarsOf(home)) > 0 {
		msg = "cached jars are damaged or missing, so " + msg
	}
	return &hinted.Problem{Msg: msg, Hint: InstallMaven}
}

// Fetched lists the releases for which Fetch needs no Maven, and those that it would fetch again.
func Fetched() (versions, damaged []string) {
	root, _ := Cache() // without a cache there are none
	entries, _ := os.ReadDir(root)
	for _, e := range entries {
		version, _, _ := strings.Cut(e.Name(), "-")
		ofServer := e.Name() == version+suffixOf(serverPomOf(version))
		switch {
		case !ofServer:
		case whole(filepath.Join(root, e.Name())):
			versions = append(versions, version)
		default:
			damaged = append(damaged, version)
		}
	}
	return versions, damaged
}

func copyJars(ctx context.Context, pom []byte, draft, version string, logf func(string, ...any)) error {
	if err := os.WriteFile(filepath.Join(draft, "pom.xml"), pom, 0o644); err != nil {
		return cacheProblem(err)
	}
	log, err := os.Create(filepath.Join(draft, mavenLog))
	if err != nil {
		return cacheProblem(err)
	}
	defer log.Close()
	output := func() []byte {
		text, _ := os.ReadFile(log.Name()) // without it, messages only lack details
		return text
	}
	// Without -U, Maven remembers for a day that a release was missing.
	cmd := exec.CommandContext(ctx, maven, "-B", "-U", "dependency:copy-dependencies", "-DincludeScope=runtime",
		"-DoutputDirectory="+filepath.Join(draft, Libs), "-Dkafka.version="+version)
	cmd.Dir, cmd.Stdout, cmd.Stderr = draft, log, log
	ended := make(chan error, 1)
	go func() { ended <- cmd.Run() }()
	for began := time.Now(); ; {
		select {
		case <-time.After(progressEvery):
			logf("fetching Kafka %s for %v; files downloaded: %d", version, time.Since(began).Round(time.Second), bytes.Count(output(), []byte("Downloaded from")))
		case err := <-ended:
			if err == nil && filled(draft) && !lostPom.Match(output()) {
				return nil
			}
			return cmp.Or(ctx.Err(), mavenProblem(version, output(), err))
		}
	}
}

var (
	// Maven only warns of this, and succeeds without the dependencies of that artifact.
	lostPom    = regexp.MustCompile(`The POM for org\.apache\.kafka:\S+ is (missing|invalid)`)
	noRelease  = regexp.MustCompile(`Could not find artifact org\.apache\.kafka:kafka_`)
	firstError = regexp.MustCompile(`\[ERROR\] +\S.*`)
)

// mavenProblem takes the reason from Maven's output. err is nil if Maven claimed success.
func mavenProblem(version string, output []byte, err error) error {
	if noRelease.Match(output) {
		return &hinted.Problem{Msg: "Maven's repository has no Kafka " + version, Hint: Listed}
	}
	why := cmp.Or(string(lostPom.Find(output)), "it copied no jars of Kafka")
	if err != nil {
		why = cmp.Or(string(firstError.Find(output)), strings.Join(strings.Fields(string(output)), " "), err.Error())
	}
	return &hinted.Problem{
		Msg:  fmt.Sprintf("fetching Kafka %s with Maven: %.600s", version, strings.TrimPrefix(why, "[ERROR] ")),
		Hint: "check the network, and the mirror or proxy in ~/.m2/settings.xml; or " + withoutMaven,
	}
}
