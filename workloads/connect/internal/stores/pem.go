package stores

import (
	"crypto"
	"crypto/x509"
	"encoding/base64"
	"errors"
	"fmt"
	"regexp"
	"strings"

	"soak/internal/input/userfile"
)

// block finds PEM blocks also where line breaks became blanks or were lost, as happens to certificates
// inside of property files.
var block = regexp.MustCompile(`(?s)-----BEGIN ([A-Z0-9 ]+)-----(.*?)-----END `)

// readPEM returns the certificates, and the private key if it is wanted.
func readPEM(data []byte, password string, wantKey bool) (certs []*x509.Certificate, key crypto.PrivateKey, err error) {
	text, _ := userfile.Text(data) // only the blocks count, and base64 finds damage in them
	for _, b := range block.FindAllStringSubmatch(text, -1) {
		kind, body := b[1], b[2]
		isKey := strings.HasSuffix(kind, "PRIVATE KEY")
		if kind != "CERTIFICATE" && !(isKey && wantKey && key == nil) {
			continue
		}
		if strings.Contains(body, ":") { // Proc-Type: 4,ENCRYPTED
			return nil, nil, errors.New("its key is encrypted in an old way; openssl pkcs8 -topk8 -v1 PBE-SHA1-3DES -in OLD.pem -out NEW.pem converts it")
		}
		der, err := base64.StdEncoding.DecodeString(strings.Join(strings.Fields(body), ""))
		if err != nil {
			return nil, nil, fmt.Errorf("the text between BEGIN %s and END is damaged", kind)
		}
		if isKey {
			key, err = parseKey(kind, der, password)
		} else {
			var cert *x509.Certificate
			cert, err = x509.ParseCertificate(der)
			certs = append(certs, cert)
		}
		if err != nil {
			return nil, nil, err
		}
	}
	if wantKey && key == nil {
		return nil, nil, errors.New("it holds no private key")
	}
	return certs, key, nil
}

func parseKey(kind string, der []byte, password string) (crypto.PrivateKey, error) {
	switch kind {
	case "ENCRYPTED PRIVATE KEY":
		protected, err := readPKCS8(der)
		if err != nil {
			return nil, err
		}
		plain, err := protected.decrypt(password)
		if err != nil {
			return nil, err
		}
		key, err := x509.ParsePKCS8PrivateKey(plain)
		if err != nil {
			return nil, ErrPassword // a wrong one may leave padding that looks right
		}
		return key, nil
	case "RSA PRIVATE KEY":
		return x509.ParsePKCS1PrivateKey(der)
	case "EC PRIVATE KEY":
		return x509.ParseECPrivateKey(der)
	}
	return x509.ParsePKCS8PrivateKey(der)
}
