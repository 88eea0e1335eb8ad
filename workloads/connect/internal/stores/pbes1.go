package stores

import (
	"bytes"
	"crypto/cipher"
	"crypto/des"
	"crypto/md5"
	"crypto/rc4"
	"crypto/sha1"
	"encoding/binary"
	"unicode/utf16"
)

// This file decrypts keys by the schemes before PBES2. They are weak, but Kafka on Java 17 reads
// no others, so its users have them.

// olderScheme decrypts a key with a password.
type olderScheme func(k *protectedKey, password string) ([]byte, error)

// olderSchemes are by their object ids, in RFC 7292 (appendix C) and RFC 8018 (appendix A.3).
var olderSchemes = map[string]olderScheme{
	"1.2.840.113549.1.12.1.1": sha1AndRC4(16),
	"1.2.840.113549.1.12.1.2": sha1AndRC4(5),
	"1.2.840.113549.1.12.1.3": sha1AndTripleDES,
	"1.2.840.113549.1.5.3":    md5AndDES,
}

// What PKCS #12 derives from a password.
const (
	derivedKey = 1
	derivedIV  = 2
)

func sha1AndRC4(keySize int) olderScheme {
	return func(k *protectedKey, password string) ([]byte, error) {
		stream, err := rc4.NewCipher(k.derivePKCS12(password, derivedKey, keySize))
		if err != nil {
			return nil, err
		}
		plain := make([]byte, len(k.data))
		stream.XORKeyStream(plain, k.data)
		return plain, nil
	}
}

func sha1AndTripleDES(k *protectedKey, password string) ([]byte, error) {
	block, err := des.NewTripleDESCipher(k.derivePKCS12(password, derivedKey, 24))
	if err != nil {
		return nil, err
	}
	return decryptCBC(block, k.derivePKCS12(password, derivedIV, des.BlockSize), k.data)
}

func md5AndDES(k *protectedKey, password string) ([]byte, error) {
	sum := md5.Sum(append([]byte(password), k.salt...))
	for range k.iterations - 1 {
		sum = md5.Sum(sum[:])
	}
	block, err := des.NewCipher(sum[:des.BlockSize])
	if err != nil {
		return nil, err
	}
	return decryptCBC(block, sum[des.BlockSize:], k.data)
}

// derivePKCS12 makes a key or an IV of a password, by appendix B.2 of RFC 7292.
func (k *protectedKey) derivePKCS12(password string, purpose byte, size int) []byte {
	var wide, derived []byte
	for _, unit := range utf16.Encode([]rune(password + "\x00")) {
		wide = binary.BigEndian.AppendUint16(wide, unit)
	}
	input := append(fillBlocks(k.salt), fillBlocks(wide)...)
	for len(derived) < size {
		sum := sha1.Sum(append(bytes.Repeat([]byte{purpose}, sha1.BlockSize), input...))
		for range k.iterations - 1 {
			sum = sha1.Sum(sum[:])
		}
		derived = append(derived, sum[:]...)
		// Each block of the input, as one big number, grows by the repeated sum plus one.
		addend := fillBlocks(sum[:])
		for start := 0; start < len(input); start += sha1.BlockSize {
			carry := 1
			for i := sha1.BlockSize - 1; i >= 0; i-- {
				carry += int(input[start+i]) + int(addend[i])
				input[start+i] = byte(carry)
				carry >>= 8
			}
		}
	}
	return derived[:size]
}

// fillBlocks repeats a text up to the end of its last block.
func fillBlocks(text []byte) (filled []byte) {
	for i := 0; i < len(text) || i%sha1.BlockSize != 0; i++ {
		filled = append(filled, text[i%len(text)])
	}
	return filled
}

func decryptCBC(block cipher.Block, iv, data []byte) ([]byte, error) {
	if len(data) == 0 || len(data)%block.BlockSize() != 0 {
		return nil, errDamaged
	}
	plain := make([]byte, len(data))
	cipher.NewCBCDecrypter(block, iv).CryptBlocks(plain, data)
	padding := int(plain[len(plain)-1])
	if padding == 0 || padding > block.BlockSize() {
		return nil, ErrPassword
	}
	return plain[:len(plain)-padding], nil
}
