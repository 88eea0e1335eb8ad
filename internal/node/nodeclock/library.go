// Package nodeclock steps the wall clock of one server, and reads it from outside. The drivers and
// package faults call it.
//
// A server is started with Env, which preloads libfaketime. It then adds the offset in a file to
// each reading of the wall clock. The monotonic clock and the times of files stay real.
//
// The package must never set the machine's clock. libfaketime is under the GPL, so Soak only finds
// it, and must never embed or ship it.
package nodeclock

import (
	"debug/buildinfo"
	"debug/elf"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"time"
)

// Package is the library's name in Debian, Ubuntu, Fedora and Alpine.
const Package = "libfaketime"

// Places are where these systems keep the library for servers with threads, on an architecture as
// Go names it.
func Places(arch string) []string {
	const file = "/faketime/libfaketimeMT.so.1"
	places := []string{"/usr/lib64" + file, "/usr/lib" + file, "/usr/local/lib" + file}
	if machine, known := map[string]string{"amd64": "x86_64", "arm64": "aarch64"}[arch]; known {
		places = slices.Insert(places, 0, "/usr/lib/"+machine+"-linux-gnu"+file)
	}
	return places
}

// Find names this machine's library.
func Find() (string, error) {
	if runtime.GOOS != "linux" {
		return "", errors.New("only on Linux is " + Package + " loaded into child processes")
	}
	for _, file := range Places(runtime.GOARCH) {
		if _, err := os.Stat(file); err == nil {
			return file, nil
		}
	}
	return "", errors.New("this machine lacks the package " + Package)
}

// Ignores says why a program surely would not notice the library, nil if it may. A script may
// still start such a program, so only the server's own time confirms a step.
func Ignores(program string) error {
	file, err := exec.LookPath(program)
	if err != nil {
		return nil // its start reports that
	}
	if _, err := buildinfo.ReadFile(file); err == nil {
		return errors.New("the server is written in Go, which reads the clock past " + Package)
	}
	f, err := elf.Open(file)
	if err != nil {
		return nil
	}
	defer f.Close()
	if !slices.ContainsFunc(f.Progs, func(p *elf.Prog) bool { return p.Type == elf.PT_INTERP }) {
		return errors.New("the server is linked statically, so it does not load " + Package)
	}
	return nil
}

// Env are the variables of a server whose offset is in a file. preloaded is the LD_PRELOAD that it
// would have had.
func Env(library, file, preloaded string) map[string]string {
	if preloaded != "" {
		library = preloaded + ":" + library
	}
	return map[string]string{
		"LD_PRELOAD":                   library,
		"FAKETIME_TIMESTAMP_FILE":      file,
		"FAKETIME_NO_CACHE":            "1", // or a step would come up to 10 s late
		"FAKETIME_DONT_FAKE_MONOTONIC": "1",
		"FAKETIME_FORCE_MONOTONIC_FIX": "0", // with it, Java's timed waits return at once
		"NO_FAKE_STAT":                 "1",
	}
}

// Text is the content of the file for an offset.
func Text(offset time.Duration) []byte { return fmt.Appendf(nil, "%+.6f\n", offset.Seconds()) }

// Write replaces the file in one step, because the server reads it at any time.
func Write(file string, offset time.Duration) error {
	if err := os.WriteFile(file+".new", Text(offset), 0o600); err != nil {
		return err
	}
	return os.Rename(file+".new", file)
}

// CleanAfter removes the shared memory that the library leaves behind when a process is killed.
func CleanAfter(pid int) {
	for _, name := range []string{"faketime_shm_%d", "sem.faketime_sem_%d"} {
		_ = os.Remove(fmt.Sprintf("/dev/shm/"+name, pid)) // after an orderly end it is gone
	}
}
