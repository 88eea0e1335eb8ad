package shape

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// Kafka's settings.
const (
	keyRoles           = "process.roles"
	keyListeners       = "listeners"
	keyAdvertised      = "advertised.listeners"
	keyEarly           = "early.start.listeners"
	keyProtocols       = "listener.security.protocol.map"
	keyControllerNames = "controller.listener.names"
	keyPeerName        = "inter.broker.listener.name"
	keyPeerProtocol    = "security.inter.broker.protocol"

	keyMechanisms          = "sasl.enabled.mechanisms"
	keyPeerMechanism       = "sasl.mechanism.inter.broker.protocol"
	keyControllerMechanism = "sasl.mechanism.controller.protocol"
	keyJAAS                = "sasl.jaas.config"

	keyClientAuth = "ssl.client.auth"
	keyRules      = "ssl.principal.mapping.rules"
	keyCiphers    = "ssl.cipher.suites"
	keyStore      = "ssl.keystore.location"
	keyStoreType  = "ssl.keystore.type"
	keyTrustType  = "ssl.truststore.type"

	keyAuthorizer = "authorizer.class.name"
	keySuperUsers = "super.users"
	keyEveryone   = "allow.everyone.if.no.acl.found"

	keyRack        = "broker.rack"
	keyLogDirs     = "log.dirs"
	keyMetadataDir = "metadata.log.dir"
	keyLevels      = "metadata.version"
	keyOldLevels   = "inter.broker.protocol.version"
)

// What a digest has instead of secrets. Kafka never gets these.
const (
	markStore   = "soak.store"   // the file names a key store
	markUser    = "soak.user"    // of a JAAS entry: who logs in
	markAccepts = "soak.accepts" // of one for PLAIN: who may
)

const (
	standardAuthorizer = "org.apache.kafka.metadata.authorizer.StandardAuthorizer"
	mostListeners      = 12
)

// harmless settings name no file, address or secret. Each may have a listener's prefix.
var harmless = []string{
	keyEarly, keyProtocols, keyControllerNames, keyPeerName, keyPeerProtocol, keyMechanisms, keyPeerMechanism, keyControllerMechanism,
	keyClientAuth, keyRules, keyCiphers, keyStoreType, keyTrustType, keyAuthorizer, keySuperUsers, keyEveryone,
	"ssl.protocol", "ssl.enabled.protocols", "ssl.endpoint.identification.algorithm", "ssl.keymanager.algorithm", "ssl.trustmanager.algorithm",
	"ssl.secure.random.implementation", "ssl.allow.dn.changes", "ssl.allow.san.changes", "sasl.server.max.receive.size", "connections.max.reauth.ms",
}

// essential are those of them without which a run would have other listeners or principals.
var essential = []string{keyProtocols, keyControllerNames, keyPeerName, keyPeerProtocol, keySuperUsers}

var (
	prefixed     = regexp.MustCompile(`^(listener\.name\.[\w-]+\.(?:(?:plain|scram-sha-256|scram-sha-512)\.)?)?(.*)`)
	listenerName = regexp.MustCompile(`^([\w-]+)://`)
)

// settings are those of one role.
type settings map[string]string

// split takes the prefix of a listener and a mechanism off a key.
func split(key string) (prefix, rest string) {
	m := prefixed.FindStringSubmatch(key)
	return m[1], key[len(m[1]):]
}

func prefixOf(listener string) string { return "listener.name." + strings.ToLower(listener) + "." }

func asWritten(key string) bool {
	prefix, rest := split(key)
	return slices.Contains(harmless, rest) || prefix != "" && rest == "num.network.threads"
}

// NamesListeners reports whether a plan takes the names of the listeners from a setting.
func NamesListeners(key string) bool { return key == keyListeners || key == keyAdvertised }

func list(text string) (items []string) {
	for item := range strings.SplitSeq(text, ",") {
		if item = strings.TrimSpace(item); item != "" {
			items = append(items, item)
		}
	}
	return items
}

// unknown reports whether a value has a reference, or a place for a template to fill.
func unknown(value string) bool {
	return strings.Contains(value, "${") || strings.Contains(value, "{{")
}

// digest has the harmless settings, the listeners without their addresses, and the marks.
func (s settings) digest() settings {
	out := settings{}
	for key, value := range s {
		switch prefix, rest := split(key); {
		case asWritten(key), rest == markStore:
			out[key] = value
		case rest == markUser && userName.MatchString(value), rest == markAccepts && !slices.ContainsFunc(list(value), noUserName):
			out[key] = value
		case rest == keyStore, rest == "ssl.keystore.key":
			out[prefix+markStore] = "yes"
		case rest == keyJAAS && prefix != "":
			out.markLogin(prefix, value, s[prefix+"sasl.server.callback.handler.class"] == "")
		}
	}
	for key, names := range map[string][]string{keyListeners: s.listeners(), keyAdvertised: s.names(keyAdvertised)} {
		if names != nil {
			out[key] = strings.Join(names, "://,") + "://"
		}
	}
	return out
}

// names are those in a list of listeners; nil unless it shows all of them.
func (s settings) names(key string) (names []string) {
	for _, item := range list(s[key]) {
		m := listenerName.FindStringSubmatch(item)
		if m == nil {
			return nil
		}
		names = append(names, strings.ToUpper(m[1]))
	}
	return names
}

// listeners follow from the advertised ones in Confluent's images.
func (s settings) listeners() []string {
	if names := s.names(keyListeners); names != nil {
		return names
	}
	return s.names(keyAdvertised)
}

// of is the value that counts for a listener.
func (s settings) of(listener, key string) string {
	if value, own := s[prefixOf(listener)+key]; own {
		return value
	}
	return s[key]
}

func (s settings) controllerNames() []string { return list(strings.ToUpper(s[keyControllerNames])) }

func (s settings) peerName() string {
	return strings.ToUpper(cmp.Or(s[keyPeerName], s[keyPeerProtocol], string(plaintext)))
}

// protocol is a listener's security protocol; "" if it has none.
type protocol string

const (
	plaintext     protocol = "PLAINTEXT"
	ssl           protocol = "SSL"
	saslPlaintext protocol = "SASL_PLAINTEXT"
	saslSSL       protocol = "SASL_SSL"
)

func (p protocol) encrypts() bool { return p == ssl || p == saslSSL }
func (p protocol) logsIn() bool   { return p == saslPlaintext || p == saslSSL }

// protocols is the map as it is written, or Kafka's default.
func (s settings) protocols() string {
	if text := s[keyProtocols]; text != "" {
		return text
	}
	text := "PLAINTEXT:PLAINTEXT,SSL:SSL,SASL_PLAINTEXT:SASL_PLAINTEXT,SASL_SSL:SASL_SSL"
	secure := func(name string) bool { return protocol(name).encrypts() || protocol(name).logsIn() }
	if slices.ContainsFunc(slices.Concat(s.listeners(), s.controllerNames()), secure) {
		return text
	}
	for _, name := range s.controllerNames() {
		text += "," + name + ":PLAINTEXT"
	}
	return text
}

func (s settings) protocol(listener string) protocol {
	for _, pair := range list(strings.ToUpper(s.protocols())) {
		if name, p, _ := strings.Cut(pair, ":"); strings.TrimSpace(name) == listener {
			return protocol(strings.TrimSpace(p))
		}
	}
	return ""
}

// wantsCertificate reports whether a listener names its clients by their certificates.
func (s settings) wantsCertificate(listener string) bool {
	mode := strings.ToLower(s.of(listener, keyClientAuth))
	return s.protocol(listener) == ssl && (mode == "required" || mode == "requested")
}

// whyUnreadable is "" if the listeners can be rebuilt.
func (s settings) whyUnreadable() string {
	switch count := len(s.listeners()); {
	case count == 0:
		return "the files do not show the listeners"
	case max(count, len(s.names(keyAdvertised)), len(s.controllerNames())) > mostListeners:
		return fmt.Sprintf("a run has at most %d listeners", mostListeners)
	}
	for _, key := range slices.Sorted(maps.Keys(s)) {
		if asWritten(key) && unknown(s[key]) && key != keySuperUsers {
			return "the value of " + key + " is not in the files"
		}
	}
	for _, name := range append(s.controllerNames(), s.peerName()) {
		if listenerName.FindString(name+"://") != name+"://" {
			return "the files do not show the listeners between nodes"
		}
	}
	return ""
}

// whyIncomplete is "" if a broker's listeners fit together.
func (s settings) whyIncomplete() string {
	if !slices.Contains(s.listeners(), s.peerName()) {
		return "the files do not show the listener between brokers"
	}
	for _, name := range slices.Concat(s.listeners(), s.controllerNames()) {
		if s.protocol(name) == "" {
			return "the files do not show the protocol of the listener " + name
		}
	}
	return ""
}

// whyNoAuthorizer is "" if there is none, or if it can run as it is written.
func (s settings) whyNoAuthorizer(live bool) string {
	switch {
	case s[keyAuthorizer] == "":
		return ""
	case s[keyAuthorizer] != standardAuthorizer:
		return "it is not KRaft's StandardAuthorizer"
	case unknown(s[keySuperUsers]), live: // a broker does not report them
		return "the files do not show super.users"
	}
	for key, class := range s {
		if strings.HasSuffix(key, "principal.builder.class") && !strings.HasPrefix(class, "org.apache.kafka.") {
			return "a plugin names the principals"
		}
	}
	return ""
}

// ofProcess matches the settings that concern one process alone. All nodes of a run share the
// others, as the checkers go by one value of each.
var ofProcess = regexp.MustCompile(`^(num\.(io|network)\.threads|background\.threads|socket\.(send|receive)\.buffer\.bytes|queued\.max\.requests|` +
	`(controller\.quorum|metadata)\.[a-z.]+\.(ms|bytes|snapshots))=-?\d+$`)

func (s settings) tuning() settings {
	own := maps.Clone(s)
	maps.DeleteFunc(own, func(key, value string) bool { return !ofProcess.MatchString(key + "=" + value) })
	return own
}
