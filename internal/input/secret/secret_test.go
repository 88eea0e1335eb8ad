package secret

import (
	"slices"
	"strings"
	"testing"
)

func TestPasswordsAreHidden(t *testing.T) {
	got := HideAll([]string{"psql postgres://me:pw@db/x", "--read", "PGPASSWORD=pw psql", "--api-key", "pw", `{"client_secret": "pw"}`, "./emit token={token}", "--token", "{token}"})
	want := []string{"psql postgres://me:***@db/x", "--read", "PGPASSWORD=*** psql", "--api-key", "***", `{"client_secret": "***"}`, "./emit token={token}", "--token", "{token}"}
	if !slices.Equal(got, want) {
		t.Errorf("got  %q\nwant %q", got, want)
	}
}

func TestAFileKeepsItsFormWithoutItsSecrets(t *testing.T) {
	for _, c := range [][2]string{
		{`env: {S3_SECRET_KEY: hunter2, S3_REGION: eu}`, `env: {S3_SECRET_KEY: X, S3_REGION: eu}`},
		{`set: {token: "a b, c"}`, `set: {token: "X"}`},
		{`  db_password:   two words # why`, `  db_password:   X # why`},
		{`command: [broker, --api-key, hunter2, "--password", 'p w', --licence-key=abc]`, `command: [broker, --api-key, X, "--password", 'X', --licence-key=X]`},
		{"command:\n  - --password\n  - hunter2\n  - --id", "command:\n  - --password\n  - X\n  - --id"},
		{`    jaas=Login required username="me" password="hunter2";`, `    jaas=Login required username="me" password="X";`},
		{`url: "postgres://me:hunter2@db/x"`, `url: "postgres://me:X@db/x"`},
		{"  k.pem: |\n    -----BEGIN PRIVATE KEY-----\n    abc\n    -----END PRIVATE KEY-----\n", "  k.pem: |\n    X\n"},
		{"  credentials.json: |\n    one\n\n    two\n  other: x\n", "  credentials.json: |\n    X\n  other: x\n"},
		{`env: {PASSWORD: "{{.Set.password}}", USE_TOKEN: true, TOKEN_TTL_MS: 500, SECRET_FILE: /run/s}`, ""},
		{`env: {U: "db?password=hunter2&app=n{{.ID}}", H: "Authorization: Bearer abc", pass: p}`, `env: {U: "db?password=X&app=n{{.ID}}", H: "Authorization: Bearer X", pass: X}`},
		{`{num_tokens: 16, ACCEPT_LICENSE: "yes", credentials_source: file, match: 'token=(?P<term>\d+)'}`, ""},
		{`set: {password: ""}`, ""},
		{`db: "{\"user\":\"me\",\"password\":\"hunter2\"}"`, `db: "{\"user\":\"me\",\"password\":\"X\"}"`},
		{`{set: {a: hunter2, b: me}, env: {DSN: "{{.Set.b}}:{{.Set.a}}@tcp(db)/x"}}`, `{set: {a: X, b: me}, env: {DSN: "{{.Set.b}}:{{.Set.a}}@tcp(db)/x"}}`},
		{`keys: ["password.*", "delegation.token.*", connections.max.reauth.ms]`, ""},
	} {
		want := strings.ReplaceAll(c[1], "X", Placeholder)
		if want == "" {
			want = c[0]
		}
		if got := HideInYAML(c[0]); got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}
}

func TestEachUseAgreesOnWhatASecretIs(t *testing.T) {
	for _, c := range []string{
		"password=«hunter22»", "licence=«hunter22»", "confluent.license=«hunter22»", "account_key=«hunter22»", "TOKEN_VALUE=«hunter22»", "ssl.keystore.key=«hunter22»", "basic.auth.user.info=«hunter22»",
		"dsn=app:«hunter22»@tcp(db:3306)/x", "store=AccountName=a;AccountKey=«hunter22»", "headers=Authorization: Bearer «hunter22»",
		"headers=Authorization: Token «hunter22»", `login=PlainLoginModule required user_a="«hunter22»";`,

		"ACCEPT_LICENSE=agreed", "max_tokens=100000", "secret_name=billing", "password.file=/etc/store", "token.ttl.ms=86400000", "use_password=true", "password=",
		"voters=1@localhost:9093,2@localhost:9094", "image=apache/kafka:4.4.0@sha256:12ab", "url=http://secrets:8200/v1", "heap=512m", "partition.key=customer",
	} {
		name, value, _ := strings.Cut(given(c), "=")
		want := strings.Contains(c, "«")
		for use, got := range map[string]bool{
			"a variable": Is(name, value),
			"a field":    Field(name, value) != given(c),
			"a profile":  strings.Contains(HideInYAML("env: {"+name+": '"+value+"'}"), Placeholder),
			"a word":     !Find([]string{"--set", given(c)}, nil).Empty(),
			"a file":     !Find(nil, nil, map[string]string{"a.conf": "a=b\n" + given(c) + "\n"}).Empty(),
		} {
			if got != want {
				t.Errorf("%s, as %s: secret is %t", c, use, got)
			}
		}
	}
}

func TestAWeakPasswordChangesNothingThatAProgramReads(t *testing.T) {
	s := Find(nil, []string{"A_PASSWORD=1", "B_PASSWORD=true", "C_PASSWORD=kafka", "D_PASSWORD=123456", "E_PASSWORD=refused", "F_PASSWORD=hunter22"})
	c := `{"level":1,"ok":true,"logger":"kafka","offset":123456,"token":7,"msg":"«123456» and «hunter22» were «refused»"}`
	if want, _ := wanted(c); s.HideKnown(given(c)) != want {
		t.Errorf("got  %s\nwant %s", s.HideKnown(given(c)), want)
	}
	if got := s.HideRare("1 kafka 123456: connection refused for hunter22"); got != "1 kafka 123456: connection refused for ***" {
		t.Error(got)
	}
}

func TestTheFilesOfAServerHoldSecrets(t *testing.T) {
	s := Find([]string{"--set", "password=hunter1,home=/opt"}, nil, map[string]string{
		"/etc/secrets/a.conf": "region=eu-west-1\npassword = hunter2\n",
		"/etc/admin.password": "hunter3\n",
		"/etc/k.pem":          "-----BEGIN PRIVATE KEY-----\nMIIEvQIBADANBgkqhkiG9w0B\n-----END PRIVATE KEY-----\n",
	})
	if got := s.HideKnown("eu-west-1 hunter1 hunter2 hunter3 MIIEvQIBADANBgkqhkiG9w0B"); got != "eu-west-1 *** *** *** ***" {
		t.Error(got)
	}
}

// Reading each name of such a value with all that follows it would take minutes.
func TestASecretIsFoundBehindThousandsOfNames(t *testing.T) {
	users := strings.Repeat("User:u;", 10_000)
	if got := strings.TrimPrefix(HideInYAML(users+"password=hunter2"), users); got != "password="+Placeholder {
		t.Errorf("got %.100q", got)
	}
}
