package connect

import "slices"

// librdkafkaSettings are the names of kcat and other clients built on librdkafka. If a file also
// has Java's name for the same thing, that one counts.
var librdkafkaSettings = []string{
	"sasl.mechanisms", "sasl.username", "sasl.password", "ssl.ca.location", "ssl.ca.pem",
	"ssl.certificate.location", "ssl.certificate.pem", "ssl.key.location", "ssl.key.pem",
}

// trustStore returns the trusted certificates, nil for those of the system.
func trustStore(p map[string]string) (data []byte, from string, err error) {
	data, from, err = storeOf(p, "ssl.truststore.location", "ssl.truststore.certificates")
	if data != nil || err != nil || p["ssl.ca.location"] == "probe" { // probe: the system's
		return data, from, err
	}
	return storeOf(p, "ssl.ca.location", "ssl.ca.pem")
}

// keyStore returns the client's key and certificates, nil if it has none. librdkafka keeps them in
// two PEM files.
func keyStore(p map[string]string) (data []byte, from string, err error) {
	if data, from, err = storeOf(p, "ssl.keystore.location", "ssl.keystore.key"); data != nil || err != nil {
		return data, from, err
	}
	key, keyFrom, err := storeOf(p, "ssl.key.location", "ssl.key.pem")
	if err != nil {
		return nil, "", err
	}
	cert, certFrom, err := storeOf(p, "ssl.certificate.location", "ssl.certificate.pem")
	switch {
	case err != nil, key == nil && cert == nil:
		return nil, "", err
	case key == nil:
		return nil, "", &Problem{Msg: certFrom + " comes without its key", Hint: "set ssl.key.location"}
	case cert == nil:
		return nil, "", &Problem{Msg: keyFrom + " comes without its certificate", Hint: "set ssl.certificate.location"}
	case slices.Equal(key, cert): // one file holds both
		return key, keyFrom, nil
	}
	return slices.Concat(key, []byte("\n"), cert), keyFrom + " with " + certFrom, nil
}
