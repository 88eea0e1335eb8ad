package runspec

import (
	"crypto/sha256"
	"encoding/hex"
	"io"
	"os"
	"sync"
)

// OwnBuild is the SHA-256 of the program that is running; "" if that cannot be read. A version and
// a commit say too little: `go run` stamps none, and a checkout may have changes.
var OwnBuild = sync.OnceValue(func() string {
	file, err := os.Open("/proc/self/exe") // even after the next build has replaced its file
	if err != nil {
		path, _ := os.Executable() // without it, Open fails
		if file, err = os.Open(path); err != nil {
			return ""
		}
	}
	defer file.Close()
	sum := sha256.New()
	if _, err := io.Copy(sum, file); err != nil {
		return ""
	}
	return hex.EncodeToString(sum.Sum(nil))
})
