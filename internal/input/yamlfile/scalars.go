package yamlfile

import (
	"errors"
	"fmt"
	"math/big"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"
)

// Bool reads true and false as YAML 1.2 writes them, and as YAML 1.1 does, which Kubernetes reads.
func Bool(text string) (bool, error) {
	switch strings.ToLower(text) {
	case "true", "yes", "on", "y":
		return true, nil
	case "false", "no", "off", "n":
		return false, nil
	}
	return false, errors.New("want true or false")
}

var (
	// decimal bounds the exponent: a few digits could ask for a number of any length.
	decimal  = regexp.MustCompile(`^[-+]?(\d+\.?\d*|\.\d+)([eE][-+]?\d{1,2})?$`)
	withBase = regexp.MustCompile(`^[-+]?0(x[0-9a-fA-F]+|o[0-7]+|b[01]+)$`)
)

// inDigits writes a whole number in any of YAML's forms (+5, 0x10, 1_000, 1e3, 3.0) in plain
// digits. Another text stays as it is. As in YAML 1.2, 010 is ten.
func inDigits(text string) string {
	const longest = 100
	bare := strings.ReplaceAll(text, "_", "")
	if len(bare) > longest || !decimal.MatchString(bare) && !withBase.MatchString(bare) {
		return text
	}
	if n, ok := new(big.Rat).SetString(bare); ok && n.IsInt() {
		return n.Num().String()
	}
	return text
}

// meant is a single value as Compose and Kubernetes pass it on: 0x10 as 16, and True as true.
func meant(n *yaml.Node) (text string, ok bool) {
	text, ok = word(n)
	if !ok || !slices.Contains([]string{"!!bool", "!!int"}, n.ShortTag()) {
		return text, ok
	}
	var value any
	if n.Decode(&value) != nil { // it has a tag that does not fit
		return text, true
	}
	return fmt.Sprint(value), true
}

// setting is as meant, and also takes yes, no, on and off without quotes for true and false.
func setting(n *yaml.Node) (text string, ok bool) {
	text, ok = meant(n)
	if is, err := Bool(text); err == nil && len(text) > 1 && n.Style == 0 {
		return fmt.Sprint(is), true
	}
	return text, ok
}
