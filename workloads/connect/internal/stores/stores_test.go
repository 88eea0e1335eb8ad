package stores

import (
	"bytes"
	"encoding/pem"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// The files in testdata are from the tools that people use; testdata/make.sh makes them.
func load(t testing.TB, names ...string) []byte {
	t.Helper()
	var all []byte
	for _, name := range names {
		data, err := os.ReadFile(filepath.Join("testdata", name))
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, data...)
	}
	return all
}

func TestTrustedCertificates(t *testing.T) {
	for _, tc := range []struct {
		file, password string
		subject, wrong string
	}{
		{"ca.pem", "", "Soak test CA", ""},
		{"ca.der", "", "Soak test CA", ""},
		{"trust.p12", "store-secret", "Soak test CA", ""},
		{"trust.jks", "store-secret", "Soak test CA", ""},
		{"trust.jks", "", "Soak test CA", ""}, // as Java does
		{"keytool.p12", "store-secret", "client", ""},
		{"keytool.jks", "store-secret", "client", ""},
		{"trust.p12", "other-secret", "", "password is missing or wrong"},
		{"trust.p12", "", "", "password is missing or wrong"},
		{"trust.jks", "other-secret", "", "password is missing or wrong"},
		{"untrusted.p12", "store-secret", "", "not marked as trusted"},
		{"trust.jceks", "store-secret", "", "neither PEM nor PKCS12 nor JKS"},
		{"key.pem", "", "", "holds no certificate"},
		{"make.sh", "", "", "neither PEM nor PKCS12 nor JKS"},
	} {
		certs, err := Trusted(load(t, tc.file), tc.password)
		if tc.wrong != "" {
			wantError(t, tc.file, err, tc.wrong)
		} else if err != nil || len(certs) != 1 || certs[0].Subject.CommonName != tc.subject {
			t.Errorf("%s: %d certificates, %v; want that of %q", tc.file, len(certs), err, tc.subject)
		}
	}
}

func TestIdentities(t *testing.T) {
	for _, tc := range []struct {
		files                 string
		password, keyPassword string
		wrong                 string
	}{
		{"key.pem client.pem", "", "", ""},
		{"ca.pem client.pem ec.pem", "", "", ""}, // in no order
		{"encrypted.pem client.pem", "", "store-secret", ""},
		{"openssl.p12", "store-secret", "", ""},
		{"keytool.p12", "store-secret", "store-secret", ""},
		{"keytool.jks", "store-secret", "", ""},
		{"separate.jks", "store-secret", "key-secret", ""},
		{"separate.jks", "store-secret", "", "password is missing or wrong"},
		{"openssl.p12", "other-secret", "", "password is missing or wrong"},
		{"encrypted.pem client.pem", "", "other-secret", "password is missing or wrong"},
		{"encrypted.pem client.pem", "", "", "password is missing or wrong"},
		{"old-encryption.pem client.pem", "", "store-secret", ""},
		{"old-encryption.pem client.pem", "", "other-secret", "password is missing or wrong"},
		{"PBE-SHA1-RC4-128.pem client.pem", "", "store-secret", ""},
		{"PBE-SHA1-RC4-40.pem client.pem", "", "store-secret", ""},
		{"PBE-MD5-DES.pem client.pem", "", "store-secret", ""},
		{"PBE-SHA1-RC2-40.pem client.pem", "", "store-secret", "-v1 PBE-SHA1-3DES"},
		{"older-encryption.pem client.pem", "", "store-secret", "openssl pkcs8 -topk8"},
		{"client.pem", "", "", "no private key"},
		{"trust.jks", "store-secret", "", "no private key"},
		{"trust.p12", "store-secret", "", "private key missing"},
		{"key.pem ca.pem", "", "", "none of its certificates belongs"},
	} {
		cert, err := Identity(load(t, strings.Fields(tc.files)...), tc.password, tc.keyPassword)
		if tc.wrong != "" {
			wantError(t, tc.files, err, tc.wrong)
		} else if err != nil || cert.Leaf.Subject.CommonName != "client" || string(cert.Certificate[0]) != string(cert.Leaf.Raw) {
			t.Errorf("%s: %v", tc.files, err)
		}
	}
}

// In a property file, a certificate's line breaks are lost or become blanks.
func TestPEMOnOneLine(t *testing.T) {
	for _, separator := range []string{" ", ""} {
		text := strings.ReplaceAll(string(load(t, "key.pem", "client.pem")), "\n", separator)
		if _, err := Identity([]byte(text), "", ""); err != nil {
			t.Errorf("separated by %q: %v", separator, err)
		}
	}
}

func TestPEMInUTF16(t *testing.T) {
	text := []byte{0xff, 0xfe}
	for _, b := range load(t, "ca.pem") {
		text = append(text, b, 0)
	}
	if _, err := Trusted(text, ""); err != nil {
		t.Error(err)
	}
}

func wantError(t *testing.T, name string, err error, want string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "secret") {
		t.Errorf("%s: error %v, want %q", name, err, want)
	}
}

func FuzzPEM(f *testing.F) {
	f.Add(load(f, "ca.pem"))
	f.Add(load(f, "key.pem", "client.pem"))
	f.Add(load(f, "ec.pem", "client.pem"))
	f.Fuzz(func(t *testing.T, data []byte) {
		if bytes.Contains(data, []byte("ENCRYPTED PRIVATE KEY")) {
			return // decrypting is slow on purpose, see FuzzPKCS8
		}
		certs, key, err := readPEM(data, "", true)
		if err == nil && (key == nil || slices.Contains(certs, nil)) {
			t.Errorf("key %v and certificates %v without an error", key, certs)
		}
	})
}

func FuzzPKCS8(f *testing.F) {
	for _, file := range []string{"encrypted.pem", "old-encryption.pem"} {
		found, _ := pem.Decode(load(f, file))
		f.Add(found.Bytes)
	}
	f.Fuzz(func(t *testing.T, der []byte) {
		key, err := readPKCS8(der)
		if err != nil {
			return
		}
		key.iterations = 1
		_, err = key.decrypt("store-secret")
		if err != nil && !errors.Is(err, ErrPassword) && !errors.Is(err, errDamaged) {
			t.Error(err)
		}
	})
}
