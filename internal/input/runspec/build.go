package runspec

import (
	"bytes"
	"crypto/sha256"
	"debug/elf"
	"encoding/hex"
	"fmt"
	"io"
	"os"
	"sync"
)

// OwnBuild tells the running program from any other; "" if it cannot be read. A version and a
// commit say too little: `go run` stamps none, and a checkout may have changes.
var OwnBuild = sync.OnceValue(func() string { return ofOwnProgram(buildOf) })

// OwnChecksum is the SHA-256 of the running program; "" if that cannot be read.
var OwnChecksum = sync.OnceValue(func() string { return ofOwnProgram(checksumOf) })

// WasReplaced reports whether the file of the running program is another build by now, or is gone.
func WasReplaced() bool {
	path, err := os.Executable()
	if err != nil || OwnBuild() == "" {
		return false
	}
	file, err := os.Open(path)
	if err != nil {
		return true
	}
	defer func() { _ = file.Close() }() // it was only read
	return buildOf(file) != OwnBuild()
}

func ofOwnProgram(digest func(*os.File) string) string {
	file, err := os.Open("/proc/self/exe") // even after the next build has replaced its file
	if err != nil {
		path, _ := os.Executable() // without it, Open fails
		if file, err = os.Open(path); err != nil {
			return ""
		}
	}
	defer file.Close()
	return digest(file)
}

// buildOf avoids hashing the whole program, which can take as long as a simulated run.
func buildOf(program *os.File) string {
	id := goBuildID(program)
	info, err := program.Stat()
	if id == nil || err != nil {
		return checksumOf(program)
	}
	return fmt.Sprintf("%x", sha256.Sum256(fmt.Appendf(id, " %d", info.Size())))
}

// goBuildID is the hash of its content that the go command writes into a Linux program, or nil.
func goBuildID(program io.ReaderAt) []byte {
	file, err := elf.NewFile(program)
	if err != nil {
		return nil
	}
	section := file.Section(".note.go.buildid")
	if section == nil {
		return nil
	}
	note, err := section.Data()
	parts := bytes.Split(note, []byte("/"))
	if err != nil || len(parts) != 4 { // other build tools write a constant, such as "redacted"
		return nil
	}
	return parts[3]
}

func checksumOf(file *os.File) string {
	sum := sha256.New()
	if _, err := io.Copy(sum, file); err != nil {
		return ""
	}
	return hex.EncodeToString(sum.Sum(nil))
}
