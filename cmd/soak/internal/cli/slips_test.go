package cli

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"soak/internal/kafka/kafkarelease"
	"soak/internal/testkit/longtest"
	"soak/internal/testkit/seeded"
	"soak/servers/profiles"
)

// Each secret is made of these letters, so that a part of it is found too.
var madeUpSecret = regexp.MustCompile(`(?i)[zqx]{4}|7979797`)

var plainSettings = []string{
	"process.roles=broker,controller", "node.id=1", "controller.quorum.voters=1@k1:9093,2@k2:9093,3@k3:9093",
	"listeners=SASL_SSL://:9092,CONTROLLER://:9093", "controller.listener.names=CONTROLLER", "inter.broker.listener.name=SASL_SSL",
	"listener.security.protocol.map=SASL_SSL:SASL_SSL,CONTROLLER:PLAINTEXT", "log.dirs=/data/kafka", "broker.rack=a", "super.users=User:admin",
	"sasl.enabled.mechanisms=PLAIN", "compression.type=lz4", "unclean.leader.election.enable=true", "log.message.format.version=2.8",
	"num.io.thread=4", "ssl.keystore.type=PEM", "metric.reporters=com.example.Reporter", "min.insync.replicas=1", "acks=all",
}

var secretSettings = []string{
	"ssl.key.password=%s", "ssl.keystore.password=%s", "delegation.token.master.key=%s", "password.encoder.secret=%s",
	"alerts.webhook=https://hooks.example/T0/%s", "store.pin=%s", "sasl.oauthbearer.jwks.endpoint.url=https://idp.example/keys?k=%s",
	"ssl.keystore.key=-----BEGIN KEY----- \\\n  MII%[1]s \\\n  %[1]s== \\\n  -----END KEY-----",
	"listener.name.sasl_ssl.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required \\\n" +
		"  username=\"admin\" \\\n  password=\"%[1]s\" \\\n  user_bob=\"%[1]s\";",
}

var secrets = []string{"zqxzqxzq", "Zqx9zqxZqx", "797979797979", "zqxz.qxzq", "zqxz qxzq", "zqxz=qxzq", "zqxz,qxzq;zzqq", "zqxz$qxzq#zzqq", "Zqxz/Qxzq+zzqq"}

// slips damage the setting with an index. Each is one that people make.
var slips = []func(t *rapid.T, lines []string, at int){
	func(t *rapid.T, lines []string, at int) { // a letter of the name is lost
		i := rapid.IntRange(0, strings.IndexAny(lines[at]+"=", "=:")).Draw(t, "letter")
		lines[at] = lines[at][:max(i-1, 0)] + lines[at][i:]
	},
	func(_ *rapid.T, lines []string, at int) { lines[at] = strings.ReplaceAll(lines[at], "\\\n", "\n") },
	func(_ *rapid.T, lines []string, at int) { lines[at] = strings.ReplaceAll(lines[at], "\\\n", "\\ \n") },
	func(_ *rapid.T, lines []string, at int) { lines[at] = "#" + lines[at] },
	func(t *rapid.T, lines []string, at int) {
		lines[at] = strings.Replace(lines[at], `"`, rapid.SampledFrom([]string{"", "'", "“"}).Draw(t, "quote"), 3)
	},
	func(t *rapid.T, lines []string, at int) { // a line is wrapped before or within its value
		separator := strings.IndexAny(lines[at], "=:")
		i := rapid.IntRange(separator+1, len(lines[at])).Draw(t, "wrap")
		lines[at] = lines[at][:i] + "\n" + lines[at][i:]
	},
	func(t *rapid.T, lines []string, at int) { // the line before it goes on
		joint := rapid.SampledFrom([]string{"", " ", "\\\n", ",\\\n", ";\\\n", " # "}).Draw(t, "joint")
		lines[at-1], lines[at] = lines[at-1]+joint+strings.TrimSpace(lines[at]), ""
	},
	func(t *rapid.T, lines []string, at int) {
		if secretName := regexp.MustCompile(`(?i)(password|secret|key|config)(=|: )`); secretName.MatchString(lines[at]) {
			lines[at] = secretName.ReplaceAllString(lines[at], "${1}"+rapid.SampledFrom([]string{"", " ", ":", "==", "-"}).Draw(t, "separator"))
		}
	},
}

func asVariable(name string) string {
	return "KAFKA_" + strings.ToUpper(strings.NewReplacer("_", "__", ".", "_").Replace(name))
}

// forms write a file's head, and a setting.
var forms = map[string]struct {
	head string
	line func(name, value string) string
}{
	"server.properties": {"", func(name, value string) string { return name + "=" + value }},
	"kafka.env":         {"", func(name, value string) string { return asVariable(name) + "='" + value + "'" }},
	"compose.yaml": {"services:\n  k1:\n    image: apache/kafka:3.9.1\n    environment:\n", func(name, value string) string {
		return "      " + asVariable(name) + ": " + strings.ReplaceAll(value, "\\\n", "\n      ")
	}},
	"strimzi.yaml": {"apiVersion: kafka.strimzi.io/v1\nkind: Kafka\nmetadata: {name: a}\nspec:\n  kafka:\n    config:\n", func(name, value string) string {
		return "      " + name + ": " + strings.ReplaceAll(value, "\\\n", "\n      ")
	}},
}

// drawFiles returns the name of a file with secrets, its text, and that text with slips.
func drawFiles(t *rapid.T) (name, whole, damaged string) {
	name = rapid.SampledFrom([]string{"server.properties", "server.properties", "kafka.env", "compose.yaml", "strimzi.yaml"}).Draw(t, "form")
	written := func(setting string) string {
		key, value, _ := strings.Cut(setting, "=")
		return forms[name].line(key, value)
	}
	var lines []string
	for _, setting := range plainSettings {
		lines = append(lines, written(setting))
	}
	undamaged := slices.Clone(lines)
	for _, setting := range rapid.SliceOfNDistinct(rapid.SampledFrom(secretSettings), 1, 3, rapid.ID).Draw(t, "settings") {
		line := written(fmt.Sprintf(setting, rapid.SampledFrom(secrets).Draw(t, "secret")))
		at := rapid.IntRange(1, len(lines)).Draw(t, "place")
		lines, undamaged = slices.Insert(lines, at, line), append(undamaged, line)
		rapid.SampledFrom(slips).Draw(t, "slip")(t, lines, at)
	}
	lineEnd := rapid.SampledFrom([]string{"\n", "\r\n", "\r"}).Draw(t, "line end")
	damaged = strings.ReplaceAll(forms[name].head+strings.Join(lines, "\n")+"\n", "\n", lineEnd)
	return name, forms[name].head + strings.Join(undamaged, "\n") + "\n", damaged
}

func TestNoSlipPutsASecretIntoAnOutput(outer *testing.T) {
	longtest.Medium(outer)
	for _, variable := range []string{"PATH", "HOME", "XDG_CACHE_HOME"} { // no Kafka is fetched
		outer.Setenv(variable, outer.TempDir())
	}
	outer.Chdir(outer.TempDir())
	seeded.Check(outer, 60, func(t *rapid.T) {
		name, whole, damaged := drawFiles(t)
		for path, text := range map[string]string{name: damaged, "whole-" + name: whole, "plain.properties": strings.Join(plainSettings, "\n")} {
			if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		const plan = "upgrade --from 3.9.1 --to 4.2.2 --plan --config "
		for _, command := range []string{
			plan + name + " --was whole-" + name, plan + "plain.properties --was " + name, plan + "plain.properties --producer " + name,
			"inspect --release 4.2.2 --config " + name, "inspect --json --config " + name,
		} {
			var output bytes.Buffer
			Main(strings.Fields("soak "+command), &output, &output, noEnv)
			stored, _ := filepath.Glob("results/upgrade/*") // the pattern is well-formed
			for _, path := range stored {
				text, _ := os.ReadFile(path)
				output.Write(text)
			}
			wantNoSecret(t, command, output.String(), damaged)
		}
		if laid, err := profiles.Lay(profiles.BuiltIn(kafkarelease.Profile).Profile, name, os.LookupEnv); err == nil {
			wantNoSecret(t, "run", fmt.Sprint(laid.Words(), laid.Left, laid.Differences, string(laid.Text())), damaged)
		}
	})
}

func wantNoSecret(t *rapid.T, command, output, file string) {
	if at := madeUpSecret.FindStringIndex(output); at != nil {
		t.Fatalf("%s shows %q\nof the file %q", command, output[max(0, at[0]-150):min(len(output), at[1]+50)], file)
	}
}
