// Package stores reads the certificates and keys that Java programs such as Kafka's tools use: PEM,
// PKCS12 and JKS. It tells the formats apart by content, so that a wrong ssl.keystore.type does no harm.
//
//	authorities, err := stores.Trusted(data, "changeit")
//	client, err := stores.Identity(data, "changeit", "")
//
// No error quotes a password or a key.
package stores

import (
	"bytes"
	"cmp"
	"crypto"
	"crypto/sha1"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"slices"
	"strings"

	"github.com/pavlo-v-chernykh/keystore-go/v4"
	"software.sslmate.com/src/go-pkcs12"

	"soak/internal/input/userfile"
)

// ErrPassword means that a password is missing or wrong.
var ErrPassword = errors.New("the password is missing or wrong")

// Trusted returns the certificates of a truststore. Like Java, it also trusts a store's own
// certificates, those that come with a private key.
func Trusted(data []byte, password string) ([]*x509.Certificate, error) {
	var certs []*x509.Certificate
	var err error
	switch formatOf(data) {
	case formatPEM:
		certs, _, err = readPEM(data, "", false)
	case formatJKS:
		certs, err = trustedJKS(data, password)
	case formatDER:
		certs, err = trustedDER(data, password)
	default:
		err = errFormat
	}
	if err == nil && len(certs) == 0 {
		err = errors.New("it holds no certificate")
	}
	return certs, err
}

// Identity returns the certificate chain and the private key of a keystore. keyPassword is that of the
// key, "" if it is the store's.
func Identity(data []byte, password, keyPassword string) (tls.Certificate, error) {
	keyPassword = cmp.Or(keyPassword, password)
	var certs []*x509.Certificate
	var key crypto.PrivateKey
	var err error
	switch formatOf(data) {
	case formatPEM:
		certs, key, err = readPEM(data, keyPassword, true)
	case formatJKS:
		certs, key, err = identityJKS(data, password, keyPassword)
	case formatDER:
		var own *x509.Certificate
		var others []*x509.Certificate
		key, own, others, err = pkcs12.DecodeChain(data, password)
		certs, err = append([]*x509.Certificate{own}, others...), explainPKCS12(err)
	default:
		err = errFormat
	}
	if err != nil {
		return tls.Certificate{}, err
	}
	return pair(certs, key)
}

// pair puts the key's own certificate first, as TLS wants it.
func pair(certs []*x509.Certificate, key crypto.PrivateKey) (tls.Certificate, error) {
	signer, ok := key.(crypto.Signer)
	if !ok {
		return tls.Certificate{}, errors.New("it holds no private key that TLS can use")
	}
	public, ok := signer.Public().(interface{ Equal(crypto.PublicKey) bool })
	if !ok {
		return tls.Certificate{}, errors.New("its private key is of a kind that TLS does not use")
	}
	out := tls.Certificate{PrivateKey: key}
	for _, c := range certs {
		if out.Leaf == nil && public.Equal(c.PublicKey) {
			out.Leaf = c
			out.Certificate = append([][]byte{c.Raw}, out.Certificate...)
		} else {
			out.Certificate = append(out.Certificate, c.Raw)
		}
	}
	if out.Leaf == nil {
		return tls.Certificate{}, errors.New("none of its certificates belongs to its private key")
	}
	return out, nil
}

type format int

const (
	formatUnknown format = iota
	formatPEM
	formatJKS
	formatDER // PKCS12, or a single certificate
)

var errFormat = errors.New("it is neither PEM nor PKCS12 nor JKS; PEM in UTF-16 needs a byte order mark, and " +
	"keytool -importkeystore -srckeystore OLD -destkeystore NEW -deststoretype PKCS12 converts other stores")

func formatOf(data []byte) format {
	text, _ := userfile.Text(data) // the other formats are binary
	switch {
	case bytes.HasPrefix(data, []byte{0xfe, 0xed, 0xfe, 0xed}):
		return formatJKS
	case bytes.HasPrefix(data, []byte{0x30}):
		return formatDER
	case strings.Contains(text, "-----BEGIN "):
		return formatPEM
	}
	return formatUnknown
}

func trustedDER(data []byte, password string) ([]*x509.Certificate, error) {
	if cert, err := x509.ParseCertificate(data); err == nil {
		return []*x509.Certificate{cert}, nil
	}
	certs, err := pkcs12.DecodeTrustStore(data, password)
	if err == nil {
		return certs, nil
	}
	if _, own, _, keyErr := pkcs12.DecodeChain(data, password); keyErr == nil {
		return []*x509.Certificate{own}, nil
	}
	if strings.Contains(err.Error(), "not marked as trusted") {
		return nil, errors.New("its certificates are not marked as trusted, so Java ignores them, too: " +
			"make it with keytool -importcert, or use the PEM file")
	}
	return nil, explainPKCS12(err)
}

func explainPKCS12(err error) error {
	if errors.Is(err, pkcs12.ErrIncorrectPassword) || errors.Is(err, pkcs12.ErrDecryption) {
		return ErrPassword
	}
	return err
}

// loadJKS reads a store. The password only protects it against changes; Java reads truststores without.
func loadJKS(data []byte, password string) (keystore.KeyStore, error) {
	store := keystore.New(keystore.WithOrderedAliases(), keystore.WithCaseExactAliases())
	if password == "" {
		data = signedWithoutPassword(data)
	}
	err := store.Load(bytes.NewReader(data), []byte(password))
	if err != nil && strings.Contains(err.Error(), "invalid digest") {
		err = ErrPassword
	}
	return store, err
}

// signedWithoutPassword gives a JKS store the digest of an empty password, as the library reads no
// store that it cannot verify. The format fixes the hash function and its prefix.
func signedWithoutPassword(data []byte) []byte {
	content := data[:max(0, len(data)-sha1.Size)]
	digest := sha1.Sum(slices.Concat([]byte("Mighty Aphrodite"), content))
	return slices.Concat(content, digest[:])
}

func trustedJKS(data []byte, password string) ([]*x509.Certificate, error) {
	store, err := loadJKS(data, password)
	if err != nil {
		return nil, err
	}
	var certs []*x509.Certificate
	for _, alias := range store.Aliases() {
		var found keystore.Certificate
		if entry, err := store.GetTrustedCertificateEntry(alias); err == nil {
			found = entry.Certificate
		} else if chain, err := store.GetPrivateKeyEntryCertificateChain(alias); err == nil && len(chain) > 0 {
			found = chain[0]
		}
		cert, err := x509.ParseCertificate(found.Content)
		if err != nil {
			return nil, err
		}
		certs = append(certs, cert)
	}
	return certs, nil
}

func identityJKS(data []byte, password, keyPassword string) ([]*x509.Certificate, crypto.PrivateKey, error) {
	store, err := loadJKS(data, password)
	if err != nil {
		return nil, nil, err
	}
	for _, alias := range store.Aliases() {
		if !store.IsPrivateKeyEntry(alias) {
			continue
		}
		entry, err := store.GetPrivateKeyEntry(alias, []byte(keyPassword))
		if err != nil {
			return nil, nil, ErrPassword
		}
		key, err := x509.ParsePKCS8PrivateKey(entry.PrivateKey)
		if err != nil {
			return nil, nil, err
		}
		var certs []*x509.Certificate
		for _, c := range entry.CertificateChain {
			cert, err := x509.ParseCertificate(c.Content)
			if err != nil {
				return nil, nil, err
			}
			certs = append(certs, cert)
		}
		return certs, key, nil
	}
	return nil, nil, errors.New("it holds no private key")
}
