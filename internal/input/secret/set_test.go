package secret

import (
	"encoding/base64"
	"encoding/json"
	"html"
	"net/url"
	"reflect"
	"slices"
	"strings"
	"testing"
)

// In these tables, «» surround a secret, and ¦ parts the words of a command.
func given(text string) string { return strings.NewReplacer("«", "", "»", "").Replace(text) }

func wanted(text string) (hidden string, secrets []string) {
	parts := strings.Split(text, "«")
	for i, part := range parts[1:] {
		value, rest, _ := strings.Cut(part, "»")
		parts[i+1], secrets = Mask+rest, append(secrets, value)
	}
	return strings.Join(parts, ""), secrets
}

var commands = []string{
	`app¦user:«hunter2»@tcp(host)/db`,
	`app¦--dsn=user:«hun@ter/2»@tcp({db})/db`,
	`app¦Server=db;Uid=me;Pwd=«hunter2»;Database=x`,
	`app¦Pwd=«hunter 2»;User Id=me`,
	`app¦Driver=x;PWD=«{hun;ter2}»;UID=me`,
	`env¦DB_PASS=«hunter2»¦TOKEN=«hunter3»¦PGPASSWORD=«two words»¦app`,
	`app¦-X¦basic.auth.user.info=«key:hunter2»`,
	`app¦--token¦«hunter2»¦-password¦«hunter 3»¦--accessToken=«hunter4»`,
	`app¦--password=«$ECRET1»`,
	`app¦--password=«a&hunter2»`,
	`app¦--password¦«-x=hunter2»`,
	`java¦-Dspring.datasource.password=«hunter2»¦-jar¦app.jar`,
	`app¦postgres://u:«p@hunter2»@host/db?x=a@b`,
	`app¦amqp://a:«hunter2»@one,amqp://b:«hun/ter#3»@two`,
	`app¦redis://:«hunter2»@{cache}`,
	`app¦jdbc:postgresql://db/x?user=me&password=«hunter2»&ssl=true`,
	`app¦jdbc:oracle:thin:scott/«hunter2»@db:1521/x`,
	`app¦https://«0123456789abcdef01234567»@errors.example.org/1`,
	`app¦sasl.jaas.config=Login required username="me" password="«hunter 2»";`,
	`app¦-c¦{"db": {"password": "«hunter2»"}, "token":"«hunter3»"}`,
	`mysql¦-uroot¦-p«hunter2»¦db`,
	`curl¦-u¦user:«hunter2»¦-H¦X-Api-Key: «hunter3»¦-ume:«hunter4»`,
	`--header¦Authorization=Bearer «hunter2»¦--header=x-api-key=«hunter3»`,
	`--dependency¦db=me:«hunter2»@localhost:5432`,
	`--read¦PGPASSWORD=«hunter2» psql -Atc "select * from bills"`,
	`--read=docker exec -u app:app db mysql -p'«hunter 2»' -e 'select 1' | sort`,
	`--write¦curl -u "user:«hunter2»" -H 'Authorization: Basic «dXNlcjpodW50ZXIz»' -d id={token} localhost:{port}`,
	`--write¦./emit --password=«a&hunter2» {token} && echo ok`,
	`--kill¦redis-cli -a «hunter2» shutdown; ssh db 'sqlcmd -P «hunter3» -Q x'`,
	`--other¦PASS=«hunter2» ./emit {token}`,
	`sh¦-c¦export API_KEY="«hunter 2»"; exec app --verbose`,
	`app¦--password¦«hunter2»¦--unknown¦«hunter2»`,

	// None of these has a secret.
	`--write¦./emit --token {token} token={uuid} --password {db} TOKEN=order-{token}`,
	`--header¦Authorization=Bearer {token}¦--dependency¦secrets=localhost:8200¦--key¦user-1`,
	`--read¦PGPASSWORD=$DB_PASS psql "postgres://u:${PW}@{db}/x" --password="$(cat pw)" -u me:$SET`,
	`--read¦. ./env; P=1; mysql -p$P --password "$MYSQL_PWD"`,
	`--read¦psql -Atc "select a.token::varchar from a join b on a.token = b.token" | grep -o 'token=[a-z0-9]*' | sed 's/token=//'`,
	`docker¦run¦-u¦1000:1000¦--name¦mysql¦-p3306:3306¦-e¦DB_PASSWORD¦app:1@sha256:12ab`,
	`psql¦--password¦-h¦db¦--no-password¦bills¦-p5432`,
	`app¦--password-file¦pw¦--credentials=keys/app.json¦--max-tokens¦100000¦--secret-name=billing¦--use-token¦orders`,
	`app¦http://localhost:8080/to/me@example.org¦http://localhost:{port}/a@b¦http://secrets:8200/v1¦--token-url=https://login/x`,
	`--input¦tokens¦--output¦secrets¦--error¦Produce=NOT_LEADER_OR_FOLLOWER`,
}

func TestACommandLosesItsSecretsAndNothingElse(t *testing.T) {
	for _, c := range commands {
		words := strings.Split(given(c), "¦")
		s := Find(words, []string{"SET=1"})
		want, secrets := wanted(c)
		if got := strings.Join(s.HideAll(words), "¦"); got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
		for _, value := range secrets {
			if got := s.Hide("it is " + value + "."); got != "it is ***." {
				t.Errorf("%s: alone: %s", c, got)
			}
		}
		if secrets == nil && len(s.values) > 0 {
			t.Errorf("%s: %q is taken for a secret", c, s.values[0].value)
		}
	}
}

func TestALogLosesSecretsThatWereNotKnown(t *testing.T) {
	s := Find(nil, nil).Sparing(nil, func(value string) bool { return strings.Contains(value, "soak1a2b3c") })
	for _, c := range []string{
		`> Authorization: Basic «dXNlcjpwdw==»`,
		`map[Accept:[*/*] Authorization:[Basic «dXNlcjpwdw==]]»`,
		`{"token":"«abc»","n":1} {"msg":"{\"password\":\"«a b»\"}"}`,
		`['app', '--password', '«hunter2»', '--token', '--verbose']`,
		`args: [app -password «hunter2»] Config{Password:«hunter3»}`,
		`+ mysql -h db -p«hunter2» bills`,
		`+ curl -s -u me:«hunter2» localhost`,
		`dial me:«hunter2»@tcp(db:3306)/x: refused; postgres:\/\/u:«p@ss»@db`,
		`started with --password=«a&b» TOKEN=«abc» token: «eyJhbGciOi.x1»`,
		`billed token=soak1a2b3c000017 {"order_token":"soak1a2b3c000018"}`,
		`first pass: done; unexpected token: }; Basic settings; PWD=/home/me; ssl.key.password = null`,
		`TopicAuthorizationException: denied; password authentication failed; "credentials": {"user": "me"}`,
	} {
		if want, _ := wanted(c); s.Hide(given(c)) != want || s.Hide(want) != want {
			t.Errorf("got  %s\nthen %s\nwant %s", s.Hide(given(c)), s.Hide(want), want)
		}
	}
	if line := "token=soak1a2b3c000017"; Hide(line) != line {
		t.Errorf("without a Set, a record's token is hidden: %s", Hide(line))
	}
}

func TestTheEnvironmentsSecretsAreKnown(t *testing.T) {
	dir := t.TempDir()
	s := Find([]string{"--read", "psql --password $X"}, []string{
		"DB_PASS=hunter1", "DATABASE_URL=postgres://u:hunter%402@db/x", "JAVA_OPTS=-Xmx1g -Ddb.password=hunter3", "X=hunter4", "REGISTRY_USER_INFO=key:hunter5",
		"PRIVATE_KEY=-----BEGIN KEY-----\nMIIEvQIBADANBgkqhkiG9w0B\n-----END KEY-----",
		"PWD=/home/me", "GOOGLE_APPLICATION_CREDENTIALS=" + dir, "MAX_TOKENS=100000", "SECRET_NAME=billing", "USER=somebody",
	})
	if got := s.Hide("hunter1 hunter@2 hunter3 hunter4 hunter5 MIIEvQIBADANBgkqhkiG9w0B"); got != "*** *** *** *** *** ***" {
		t.Error(got)
	}
	if text := "/home/me 100000 billing somebody " + dir; s.Hide(text) != text {
		t.Error(s.Hide(text))
	}
}

func TestASecretIsFoundInEachEncoding(t *testing.T) {
	const value = `p@ss/w"ö<r d'&\1?>>`
	s := Find([]string{"--password", value}, nil)
	once, _ := json.Marshal(value)
	twice, _ := json.Marshal(string(once))
	forms := []string{
		value, url.QueryEscape(value), url.PathEscape(value), strings.ToLower(url.QueryEscape(value)), url.QueryEscape(url.QueryEscape(value)), url.User(value).String(),
		string(once[1 : len(once)-1]), string(twice[3 : len(twice)-3]), `p@ss\/w\"\u00f6<r d'&\\1?>>`, html.EscapeString(value), strings.ReplaceAll(value, "'", `'\''`),
	}
	for _, user := range []string{"", "a:", "ab:", "abc:"} {
		forms = append(forms, base64.StdEncoding.EncodeToString([]byte(user+value)), base64.RawURLEncoding.EncodeToString([]byte(user+value+"\n")))
	}
	for _, form := range forms {
		if got := s.Hide("is " + form + " here"); got != "is *** here" {
			t.Errorf("%s: %s", form, got)
		}
	}
}

func TestThePartsOfAMisreadSecretAreHidden(t *testing.T) {
	s := Find([]string{"postgres://u:p@hunter2@host", "--read", "psql --password=a&hunter3"}, nil)
	if got := s.Hide("no such host hunter2@host; sh: hunter3: not found, a p"); got != "no such host ***@host; sh: ***: not found, a p" {
		t.Error(got)
	}
}

func TestAWeakPasswordIsHiddenOnlyInItsPlace(t *testing.T) {
	words := []string{"postgres://postgres:postgres@db", "--pass", "1", "--secret", "orders", "--api-key", "000017", "--pwd", "swordfish"}
	s := Find(words, nil).Sparing([]string{"orders-dlq"}, func(string) bool { return false })
	if got := strings.Join(s.HideAll(words), " "); got != "postgres://postgres:***@db --pass *** --secret *** --api-key *** --pwd ***" {
		t.Error(got)
	}
	c := `postgres: 1 of orders-1, soak1a2b3c000017, «000017», swordfishes, «swordfish», a%3A«swordfish», password=«1» «cG9zdGdyZXM6cG9zdGdyZXM=»`
	if want, _ := wanted(c); s.Hide(given(c)) != want {
		t.Errorf("got  %s\nwant %s", s.Hide(given(c)), want)
	}
}

func TestAnExcerptHasNoPartOfASecret(t *testing.T) {
	const text = "one QQQQQQQQ7 two"
	s := Find([]string{"--token", "QQQQQQQQ7"}, nil)
	for from := range len(text) {
		for to := from; to <= len(text); to++ {
			if got := s.Excerpt(text, from, to); strings.ContainsAny(got, "Q7") {
				t.Errorf("%d to %d: %s", from, to, got)
			}
		}
	}
}

func TestARecordKeepsItsNamesAndItsOriginal(t *testing.T) {
	type kind string
	type record struct {
		Kind   kind
		Name   string
		Texts  []string
		Values map[string]string
		Inner  any
		own    string
	}
	build := func(word, rare string) *record {
		return &record{"killed", "killed", []string{"a", "it was " + word}, map[string]string{"a": "b", "c": "id-" + rare}, &record{Name: rare}, "x"}
	}
	original := build("killed", "hunter22")
	got := Hidden(Find([]string{"--pass", "killed", "--token", "hunter22"}, nil), original)
	if !reflect.DeepEqual(got, build(Mask, Mask)) || !reflect.DeepEqual(original, build("killed", "hunter22")) {
		t.Errorf("got %+v of %+v", got, original)
	}
}

func FuzzFind(f *testing.F) {
	for _, c := range commands {
		f.Add(given(c))
	}
	f.Fuzz(func(t *testing.T, text string) {
		words := strings.Split(text, "¦")
		before := slices.Clone(words)
		s := Find(words, words)
		s.Hide(text)
		if got := s.HideAll(words); len(got) != len(words) || !slices.Equal(words, before) {
			t.Errorf("%q became %q", before, got)
		}
	})
}
