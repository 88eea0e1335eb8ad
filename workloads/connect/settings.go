package connect

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net"
	"os"
	"slices"
	"strings"
	"unicode"

	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"soak/internal/kafka/harmless"
	"soak/internal/text/nearest"
	"soak/workloads/connect/internal/token"
	"soak/workloads/connect/properties"
)

// security is how connections are encrypted and logged in. Secrets are only inside of functions, so that
// no way to print a value shows them.
type security struct {
	reach func(ctx context.Context, addr string) (net.Conn, error) // Options.Reach

	protocolOf string // Options.ClientProtocol

	file    string              // where the settings are; "" = there are none
	encrypt *encryption         // nil = plain text
	login   sasl.Mechanism      // nil = none
	tokens  *token.Source       // of OAUTHBEARER; nil = another login
	letters bool                // the user or the password has letters beyond ASCII
	hide    func(string) string // removes the password from a text

	lockouts *lockouts
}

// advise says where a setting belongs.
func (s *security) advise(setting string) string {
	if s.file == "" {
		return "write " + setting + " into a file, and name the file with --command-config"
	}
	return "set " + setting + " in " + s.file
}

// latin explains the only surprise in files that otherwise look right.
const latin = "the file is read as ISO-8859-1, as Kafka's own tools read it: write other letters as \\u and four digits"

// supported are the settings that mean something to Soak. Others are ignored, as Kafka's tools do.
var supported = []string{
	"security.protocol", "sasl.mechanism", "sasl.jaas.config",
	"ssl.truststore.location", "ssl.truststore.password", "ssl.truststore.type", "ssl.truststore.certificates",
	"ssl.keystore.location", "ssl.keystore.password", "ssl.keystore.type", "ssl.keystore.key", "ssl.keystore.certificate.chain",
	"ssl.key.password", "ssl.endpoint.identification.algorithm", "ssl.enabled.protocols",
	tokenURL, tokenCommand,
}

// refuse reports settings by which other code would make the connection: Soak has no Java to run it.
func refuse(p map[string]string, way string, keys ...string) error {
	for _, key := range keys {
		if p[key] != "" {
			return &Problem{Msg: key + " is not supported", Hint: way}
		}
	}
	return nil
}

// quotedInErrors are plain lists, so anything else in them is a slip that may have a secret.
var quotedInErrors = []string{
	"bootstrap.servers", "metadata.broker.list", "security.protocol", "sasl.mechanism", "sasl.mechanisms", "ssl.enabled.protocols",
}

func readSettings(path string) (map[string]string, error) {
	p, err := properties.Read(path, os.LookupEnv)
	if err != nil {
		return nil, &Problem{Msg: "reading the connection's settings", Err: err, Hint: "it is the file that Kafka's own tools take with --command-config"}
	}
	for _, key := range quotedInErrors {
		if value, isSet := p[key]; isSet {
			p[key] = harmless.List(value)
		}
	}
	return p, nil
}

// readSecurity reads a client.properties.
func readSecurity(path string) (*security, error) {
	if path == "" {
		return &security{hide: func(s string) string { return s }, lockouts: new(lockouts)}, nil
	}
	p, err := readSettings(path)
	if err != nil {
		return nil, err
	}
	s, err := newSecurity(p)
	if err != nil {
		if bad, ok := err.(*Problem); ok {
			bad.Msg = path + ": " + bad.Msg
		}
		return nil, err
	}
	s.file = path
	return s, nil
}

// newSecurity finds what the settings mean. Its errors are of type *Problem and quote no value that
// may be secret.
func newSecurity(p map[string]string) (*security, error) {
	if err := checkNames(p); err != nil {
		return nil, err
	}
	s := &security{hide: hiding(p), letters: beyondASCII(p["sasl.jaas.config"] + p["sasl.username"] + p["sasl.password"]), lockouts: new(lockouts)}
	protocol := strings.ToUpper(cmp.Or(p["security.protocol"], "PLAINTEXT"))
	if !slices.Contains([]string{"PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"}, protocol) {
		return nil, &Problem{Msg: fmt.Sprintf("security.protocol is %q", p["security.protocol"]), Hint: "Kafka knows PLAINTEXT, SSL, SASL_PLAINTEXT and SASL_SSL"}
	}
	var err error
	if strings.HasSuffix(protocol, "SSL") {
		if s.encrypt, err = newEncryption(p); err != nil {
			return nil, err
		}
	}
	switch {
	case !strings.HasPrefix(protocol, "SASL"):
	case strings.EqualFold(mechanismOf(p), oauthBearer):
		err = s.logInByToken(p)
	default:
		s.login, err = newLogin(p)
	}
	if err != nil {
		return nil, err
	}
	return s, nil
}

// checkNames refuses mistyped settings, which would be ignored.
func checkNames(p map[string]string) error {
	for _, key := range slices.Sorted(maps.Keys(p)) {
		if meant := slip(key); meant != "" && p[meant] == "" && !slices.Contains(librdkafkaSettings, key) {
			if !harmless.Name(key, p[key]) {
				key = "a name near " + meant
			}
			return &Problem{Msg: key + " is no setting of Kafka's clients", Hint: "did you mean " + meant + "?"}
		}
	}
	return nil
}

// slip finds the supported setting of which one word was mistyped.
func slip(key string) string {
	words := strings.Split(key, ".")
	for _, known := range supported {
		others := strings.Split(known, ".")
		if len(others) != len(words) {
			continue
		}
		var wrong []int
		for i := range words {
			if words[i] != others[i] {
				wrong = append(wrong, i)
			}
		}
		if len(wrong) == 1 && nearest.Word(words[wrong[0]], others[wrong[0]:wrong[0]+1]) != "" && !slices.Contains(supported, key) {
			return known
		}
	}
	return ""
}

func mechanismOf(p map[string]string) string {
	return cmp.Or(p["sasl.mechanism"], p["sasl.mechanisms"])
}

// newLogin finds the SASL mechanism and its user.
func newLogin(p map[string]string) (sasl.Mechanism, error) {
	const offered = "Soak logs in with PLAIN, SCRAM-SHA-256, SCRAM-SHA-512 or OAUTHBEARER, or with a TLS client certificate: use a listener that takes one of them"
	written := mechanismOf(p)
	name := strings.ToUpper(written)
	switch name {
	case "PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512":
	case "":
		return nil, &Problem{Msg: "sasl.mechanism is missing, and Kafka's default, GSSAPI (Kerberos), is not supported", Hint: offered}
	case "AWS_MSK_IAM":
		return nil, &Problem{Msg: "the sasl.mechanism AWS_MSK_IAM is not supported", Hint: "the same listener takes sasl.mechanism=OAUTHBEARER: " + byCommand}
	default:
		return nil, &Problem{Msg: fmt.Sprintf("the sasl.mechanism %s is not supported", written), Hint: offered}
	}
	if err := refuse(p, "write the user name and the password into sasl.jaas.config, or refer to them with ${env:NAME}",
		"sasl.login.class", "sasl.login.callback.handler.class", "sasl.client.callback.handler.class"); err != nil {
		return nil, err
	}
	auth, err := credentials(p)
	if err != nil {
		return nil, err
	}
	switch name {
	case "PLAIN":
		return plain.Auth{User: auth.User, Pass: auth.Pass}.AsMechanism(), nil
	case "SCRAM-SHA-256":
		return auth.AsSha256Mechanism(), nil
	}
	return auth.AsSha512Mechanism(), nil
}

// credentials finds the user and the password. Either login module serves every mechanism: in Java,
// too, they only hand these two over.
func credentials(p map[string]string) (scram.Auth, error) {
	if p["sasl.jaas.config"] == "" {
		auth := scram.Auth{User: p["sasl.username"], Pass: p["sasl.password"]}
		if auth.User == "" || auth.Pass == "" {
			return scram.Auth{}, &Problem{Msg: "sasl.jaas.config is missing", Hint: "set it, or both sasl.username and sasl.password; a JAAS file that KAFKA_OPTS names is not read"}
		}
		return auth, nil
	}
	module, err := parseJAAS(p["sasl.jaas.config"])
	if err != nil {
		return scram.Auth{}, &Problem{Msg: "sasl.jaas.config cannot be read", Err: err, Hint: "each line of it but the last ends in a backslash"}
	}
	if name := module.name(); name != "PlainLoginModule" && name != "ScramLoginModule" {
		// The name is not quoted: it may be a misplaced password.
		return scram.Auth{}, &Problem{Msg: "sasl.jaas.config names another login module than PlainLoginModule or ScramLoginModule", Hint: "use one of these two"}
	}
	o := module.options
	if o["username"] == "" || o["password"] == "" {
		return scram.Auth{}, &Problem{Msg: "sasl.jaas.config lacks a username or a password", Hint: errJAAS.Error()}
	}
	return scram.Auth{User: o["username"], Pass: o["password"], IsToken: strings.EqualFold(o["tokenauth"], "true")}, nil
}

// hiding returns a function that removes the passwords from a text that somebody else wrote: a broker's
// error message.
func hiding(p map[string]string) func(string) string {
	var secrets []string
	if module, err := parseJAAS(p["sasl.jaas.config"]); err == nil && module.options["password"] != "" {
		secrets = append(secrets, module.options["password"], "[password]")
	}
	if password := p["sasl.password"]; password != "" {
		secrets = append(secrets, password, "[password]")
	}
	return strings.NewReplacer(secrets...).Replace
}

func beyondASCII(s string) bool {
	return strings.ContainsFunc(s, func(c rune) bool { return c > unicode.MaxASCII })
}
