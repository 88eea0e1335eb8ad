package stores

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/des"
	"crypto/pbkdf2"
	"crypto/sha1"
	"crypto/sha256"
	"crypto/sha512"
	"crypto/x509/pkix"
	"encoding/asn1"
	"errors"
	"hash"
)

// maxIterations refuses files that would keep the processor busy for seconds. OpenSSL takes 2048.
const maxIterations = 2_000_000

var (
	oidPBES2  = asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 5, 13}
	oidPBKDF2 = asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 5, 12}
)

// ciphers are those that openssl and keytool encrypt keys with.
var ciphers = map[string]struct {
	keySize, blockSize int
	block              func([]byte) (cipher.Block, error)
}{
	"2.16.840.1.101.3.4.1.2":  {16, aes.BlockSize, aes.NewCipher},
	"2.16.840.1.101.3.4.1.22": {24, aes.BlockSize, aes.NewCipher},
	"2.16.840.1.101.3.4.1.42": {32, aes.BlockSize, aes.NewCipher},
	"1.2.840.113549.3.7":      {24, des.BlockSize, des.NewTripleDESCipher},
}

var hashes = map[string]func() hash.Hash{
	"":                    sha1.New, // the default
	"1.2.840.113549.2.7":  sha1.New,
	"1.2.840.113549.2.8":  sha256.New224,
	"1.2.840.113549.2.9":  sha256.New,
	"1.2.840.113549.2.10": sha512.New384,
	"1.2.840.113549.2.11": sha512.New,
}

type encryptedKey struct {
	Algorithm pkix.AlgorithmIdentifier
	Data      []byte
}

type pbes2 struct {
	Derivation pkix.AlgorithmIdentifier
	Encryption pkix.AlgorithmIdentifier
}

type derivation struct {
	Salt       []byte
	Iterations int
	KeySize    int                      `asn1:"optional"`
	Hash       pkix.AlgorithmIdentifier `asn1:"optional"`
}

var (
	errDamaged    = errors.New("its encrypted key is damaged")
	errEncryption = errors.New("its key is encrypted in a way that is not supported; " +
		"openssl pkcs8 -topk8 -v1 PBE-SHA1-3DES -in OLD.pem -out NEW.pem converts it, also for Kafka's tools")
)

// protectedKey is a private key that PKCS #5 (RFC 8018) protects. The standard library reads none.
type protectedKey struct {
	data, iv   []byte
	newBlock   func(key []byte) (cipher.Block, error)
	keySize    int
	newHash    func() hash.Hash
	salt       []byte
	iterations int
	older      olderScheme // nil for PBES2
}

func readPKCS8(der []byte) (*protectedKey, error) {
	var key encryptedKey
	var scheme pbes2
	var kdf derivation
	var iv []byte
	if _, err := asn1.Unmarshal(der, &key); err != nil {
		return nil, errDamaged
	}
	if older := olderSchemes[key.Algorithm.Algorithm.String()]; older != nil {
		if parameters(key.Algorithm, &kdf) != nil || kdf.Iterations < 1 || kdf.Iterations > maxIterations {
			return nil, errEncryption
		}
		return &protectedKey{
			data:       key.Data,
			salt:       kdf.Salt,
			iterations: kdf.Iterations,
			older:      older,
		}, nil
	}
	if !key.Algorithm.Algorithm.Equal(oidPBES2) || parameters(key.Algorithm, &scheme) != nil ||
		!scheme.Derivation.Algorithm.Equal(oidPBKDF2) || parameters(scheme.Derivation, &kdf) != nil {
		return nil, errEncryption
	}
	method, known := ciphers[scheme.Encryption.Algorithm.String()]
	newHash, hashed := hashes[kdf.Hash.Algorithm.String()]
	if !known || !hashed || parameters(scheme.Encryption, &iv) != nil || kdf.Iterations < 1 || kdf.Iterations > maxIterations {
		return nil, errEncryption
	}
	if len(iv) != method.blockSize {
		return nil, errDamaged
	}
	return &protectedKey{key.Data, iv, method.block, method.keySize, newHash, kdf.Salt, kdf.Iterations, nil}, nil
}

func (k *protectedKey) decrypt(password string) ([]byte, error) {
	if k.older != nil {
		return k.older(k, password)
	}
	secret, err := pbkdf2.Key(k.newHash, password, k.salt, k.iterations, k.keySize)
	if err != nil {
		return nil, err
	}
	block, err := k.newBlock(secret)
	if err != nil {
		return nil, err
	}
	return decryptCBC(block, k.iv, k.data)
}

func parameters(of pkix.AlgorithmIdentifier, into any) error {
	_, err := asn1.Unmarshal(of.Parameters.FullBytes, into)
	return err
}
