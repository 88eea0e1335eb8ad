package harmless

import (
	"strings"
	"testing"
)

func TestOrdinarySettingsAreShownAsWritten(t *testing.T) {
	for _, line := range []string{
		"listeners=PLAINTEXT://:9092, SSL://[::1]:9093,A-1://$(hostname -f):${PORT},B://{{ host }}:{{ port }},C://$POD_IP:$PORT",
		"controller.quorum.voters=1@k1:9093,2@10.0.0.2:9093,${}@${}:9093", "zookeeper.connect=z1:2181,z2:2181/kafka/a",
		"listener.security.protocol.map=A:PLAINTEXT, B : SASL_SSL", `log.dirs=/data/a,C:\Program Files\kafka,/srv/käfer`,
		"ssl.keystore.location=/etc/kafka/secrets/kafka.keystore.jks", "max.connections.per.ip.overrides=10.0.0.1:200,host:3",
		`super.users=User:admin;User:CN=a b,OU=c\, d,1.2.3=#16; User:spiffe://a/b;`, "ssl.principal.mapping.rules=RULE:^CN=(.*?),OU=.*$/$1/L, DEFAULT",
		"metrics.jmx.exclude=kafka.log:type=Log,name=.*", "listener.name.a.ssl.client.auth=required", "min.insync.replica=3", "MIN_INSYNC_REPLICAS=2",
		"opa.cache.ms=500", "my.plugin.enable=true", "s3.logLevel=${env:LEVEL}", "log.cleanup.policy=compact, delete", `num.io.threads="8"`,
		"node.id=$((ID + 1))", "node.id=1${HOSTNAME}", "node.id=@ID@", "log.segment.bytes=1GB", "log.cleaner.io.max.bytes.per.second=1.7976931348623157E308",
	} {
		if name, value, _ := strings.Cut(line, "="); !Line(name, value) {
			t.Errorf("%s: the name is shown: %t; the value is %q", line, Name(name, value), Value(name, value))
		}
	}
}

func TestAValueEndsWhereItLeavesItsForm(t *testing.T) {
	for line, want := range map[string]string{
		"num.io.threads=hunter2":                 "***",
		"ssl.key.pasword=123456":                 "***",
		"alerts.webhook=https://a.example/T0/xy": "***",
		"log.dirs=/a,/b db.pin=1,2":              "/a,/b ***",
		"log.dirs=/a,/bssl.key.password:1234":    "/a,***",
		"num.io.threads=8 # was hunter2":         "8 #***",
		"super.users=User:a;User:CN=bdb.pin=x":   "User:a;***",
		"zookeeper.connect=me:hunter2@z:2181":    "***",
	} {
		if name, value, _ := strings.Cut(line, "="); Value(name, value) != want {
			t.Errorf("%s: got %q, want %q", line, Value(name, value), want)
		}
	}
}

func TestPartsOfSecretsAreNoNames(t *testing.T) {
	for _, line := range []string{"MIIEvQIBADANBg=", "correct.horse=", "eyJhbGc.eyJzdWI9.x7Kq=a", "ssl.key.passwordhunter=2", `user_bob="x";`, "-----END=KEY-----"} {
		if name, value, _ := strings.Cut(line, "="); Name(name, value) {
			t.Errorf("%s is shown", name)
		}
	}
}
