package profiles

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"soak/history"
	"soak/internal/input/secret"
	"soak/servers"
)

// rebuilt is a cluster of three brokers in the shape of some files.
type rebuilt struct {
	*Laid
	profile            servers.Profile
	words              []string
	broker, controller string // their files of settings
}

func rebuild(t *testing.T, controllers int, files ...string) (r rebuilt, err error) {
	t.Helper()
	if r.profile, err = BuiltIn("kafka").Accept(map[string]string{"home": t.TempDir()}); err != nil {
		t.Fatal(err)
	}
	if r.Laid, err = Lay(r.profile, strings.Join(files, ","), func(string) (string, bool) { return "", false }); err != nil {
		return r, err
	}
	r.words = r.Shape(&r.profile, Site{Brokers: 3, Controllers: controllers, Release: "4.4.0"})
	if err := r.On(&r.profile, 3); err != nil {
		t.Fatal(err)
	}
	for id, into := range map[int]*string{1: &r.broker, 3 + controllers: &r.controller} {
		filled, err := r.profile.FillFiles(exampleView(servers.Config{Nodes: 3, Controllers: controllers, Server: &r.profile}, int32(id)))
		if err != nil {
			t.Fatal(err)
		}
		*into = filled["server.properties"]
	}
	return r, nil
}

func savedAs(t *testing.T, text string) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "server.properties")
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return file
}

func TestProductionFilesKeepTheirShapeAndGiveNothingAway(t *testing.T) {
	generated := regexp.MustCompile(`\b[A-Z2-7]{26}\b`)
	for name, lacks := range map[string]string{
		"ansible-pem-jbod": "", "bitnami-sasl-plain": "", "compose-ssl-isolated": "", "cp-ansible-mtls": "", "single-sasl-ssl-scram": "", "strimzi-node-pools": "",
		"charm-zookeeper-acl":  "authorizer, ZooKeeper mode",
		"kerberos-and-scram":   "authorizer, plugins, ZooKeeper mode, Kerberos",
		"oauth-keycloak":       "authorizer, plugins, OAuth, SCRAM between controllers",
		"puppet-cipher-suites": "authorizer, ZooKeeper mode",
	} {
		t.Run(name, func(t *testing.T) {
			files, _ := filepath.Glob(filepath.Join("testdata", "production", name, "*")) // the pattern is valid
			r, err := rebuild(t, 3, files...)
			if err != nil {
				t.Fatal(err)
			}
			var got []string
			for _, d := range r.Differences {
				if d.Kind == history.SettingsLeftOut {
					got = append(got, d.Key)
				}
			}
			if t.Log(strings.Join(r.words, "\n")); strings.Join(got, ", ") != lacks {
				t.Errorf("it lacks %q, want %q", strings.Join(got, ", "), lacks)
			}
			if found := regexp.MustCompile(`.*(hunter2|example\.com:).*`).FindString(r.broker + r.controller + string(r.Text())); found != "" {
				t.Errorf("a password or an address got through: %s", found)
			}
			if shown := secret.Find(Inputs(&r.profile, nil)).HideKnown(fmt.Sprint(r.broker, r.profile.Prepare)); generated.MatchString(shown + string(r.Text())) {
				t.Errorf("a log would show a generated password:\n%s", shown)
			}
			again, err := rebuild(t, 3, savedAs(t, string(r.Text())))
			if err != nil || generated.ReplaceAllString(again.broker+again.controller, "") != generated.ReplaceAllString(r.broker+r.controller, "") {
				t.Errorf("the stored settings give another cluster: %v\n%s\n%s", err, r.broker, again.broker)
			}
		})
	}
}

const securedNode = `process.roles=broker,controller
listeners=OUT://:1,IN://:2,QUORUM://:3
listener.security.protocol.map=OUT:SASL_SSL,IN:SSL,QUORUM:SSL
inter.broker.listener.name=IN
controller.listener.names=QUORUM
sasl.enabled.mechanisms=PLAIN
ssl.client.auth=required
ssl.keystore.location=/etc/node.jks
authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
`

func TestARunFixesNoMistake(t *testing.T) {
	const plainBetween = "inter.broker.listener.name=OUT\nsasl.mechanism.inter.broker.protocol=PLAIN\n" +
		`listener.name.out.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required username="kafka" password="a" `
	for more, c := range map[string]struct{ has, lacks string }{
		"": {"\nsuper.users=User:soak-tester\n", "/etc/node.jks"},
		"listener.security.protocol.map=OUT:PLAINTEXT,IN:SSL,QUORUM:SSL\nssl.client.auth=none": {"SOAK:SASL_PLAINTEXT", "ANONYMOUS"},
		"inter.broker.listener.name=OUT": {"inter.broker.listener.name=OUT", "sasl.mechanism.inter"},
		plainBetween + `user_kafka="a";`: {`"user_kafka"`, `"a"`},
		plainBetween + `user_kafka="b";`: {`username="kafka"`, `user_kafka`},
	} {
		for _, controllers := range []int{0, 3} {
			r, err := rebuild(t, controllers, savedAs(t, securedNode+more))
			if err != nil || !strings.Contains(r.broker, c.has) || strings.Contains(r.broker, c.lacks) {
				t.Errorf("%s\nmust give %q and not %q: %v\n%s", more, c.has, c.lacks, err, r.broker)
			}
		}
	}
	for more, why := range map[string]string{
		"inter.broker.listener.name=TYPO":        "TYPO, which is not advertised",
		"process.roles=broker":                   "must not have QUORUM",
		"listeners=OUT://:1,IN://:1,QUORUM://:3": "different port",
		"advertised.listeners=IN://0.0.0.0:2":    "0.0.0.0",
		`#soak-shape:{"broker":{"listeners":"A://","ssl.keystore.location":"/etc/key"}}`: "damaged",
	} {
		if _, err := rebuild(t, 0, savedAs(t, securedNode+more)); err == nil || !strings.Contains(err.Error(), why) {
			t.Errorf("%s: %v", more, err)
		}
	}
}

func TestEachRoleKeepsItsOwn(t *testing.T) {
	const example = "../../examples/production/"
	r, err := rebuild(t, 3, example+"broker.properties", example+"controller.properties")
	if err != nil || len(r.Differences) > 0 {
		t.Fatal(err, r.Differences)
	}
	for _, own := range []string{"num.io.threads=8", "ssl.keystore.type=PKCS12", "broker.rack=a", "/log2"} {
		if !strings.Contains(r.broker, own) || strings.Contains(r.controller, own) {
			t.Errorf("%s is not the broker's alone:\n%s\n%s", own, r.broker, r.controller)
		}
	}
	r, err = rebuild(t, 0, savedAs(t, securedNode+"super.users=User:CN=a"), savedAs(t, securedNode))
	if err != nil || !slices.ContainsFunc(r.Differences, func(d history.SettingDifference) bool { return d.Key == "super.users" }) {
		t.Errorf("a node without super users is not named: %v %v", err, r.Differences)
	}
}
