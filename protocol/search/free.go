package search

import (
	"crypto/sha256"
	"fmt"
	"hash/crc32"
)

// A field is free if the server must only store it, or pass it on. Half of the sequences fill those
// with the symbols $bytes(N) and $letters(N). Each N has its own value, the same on every server.

// orBytes gives the same text the same bytes throughout a sequence.
func (a *aim) orBytes(readable string) any {
	if !a.noisy {
		return readable
	}
	return a.noise("bytes", readable)
}

// freeText draws one of some values, and makes a text among them random.
func freeText(values ...any) func(*aim) any {
	return func(a *aim) any {
		value := oneOf(a.rand, values...)
		if text, isText := value.(string); isText && text != "" && a.noisy {
			return a.noise("letters", fmt.Sprint(text, a.records))
		}
		return value
	}
}

func (a *aim) noise(function, readable string) symbol {
	return symbol{name: function, of: fmt.Sprint(crc32.ChecksumIEEE(fmt.Append(nil, a.seed, readable)))}
}

// randomBytes are too many for a view, which then shows their checksum.
func randomBytes(number string) string {
	const least = 25
	random := sha256.Sum256([]byte(number))
	return string(random[:least+int(random[0])%(len(random)-least+1)])
}

// randomLetters are valid UTF-8, as a Java server would replace other bytes. They have one to four
// bytes each, and may be control characters.
func randomLetters(number string) string {
	const count, span = 8, 32
	firsts := []rune{0, '0', 'À', '一', '🌀'}
	random := sha256.Sum256([]byte(number))
	letters := make([]rune, count)
	for i := range letters {
		letters[i] = firsts[int(random[2*i])%len(firsts)] + rune(random[2*i+1]%span)
	}
	return string(letters)
}
