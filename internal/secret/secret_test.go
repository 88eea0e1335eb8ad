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
