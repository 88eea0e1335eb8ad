package coverage

import (
	"bytes"
	"context"
	"debug/buildinfo"
	"debug/elf"
	"debug/macho"
	"fmt"
	"go/version"
	"os"
	"os/exec"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"

	"soak/internal/text/hinted"
)

const howToBuild = "build it with go build -cover, RUSTFLAGS=-Cinstrument-coverage, or clang -fprofile-instr-generate " +
	"-fcoverage-mapping. The profile's command must start it, or java -cp, without a script"

// inspect finds out which counters the server of a command has. Java's get theirs now.
func inspect(ctx context.Context, command []string, logf func(string, ...any)) (serverBuild, error) {
	program, err := exec.LookPath(command[0])
	if err != nil {
		return serverBuild{}, &hinted.Problem{Msg: "--coverage cannot find the server's program", Err: err}
	}
	if at := classPathIndex(command); at > 0 {
		return instrument(ctx, program, command[at], command[at+1:], logf)
	}
	build := serverBuild{Source: program}
	var needed []string
	switch {
	case hasGoCounters(program):
		build.Tool, needed = Go, []string{"go"}
	case hasLLVMCounters(program):
		build.Tool, build.code, needed = LLVM, program, []string{llvmProfdata(), llvmCov()}
	default:
		return build, &hinted.Problem{Msg: "--coverage: " + program + " has no counters", Hint: howToBuild}
	}
	// A night must not end without a result for the lack of a program.
	for _, name := range needed {
		if _, err := exec.LookPath(name); err != nil {
			return build, &hinted.Problem{Msg: "--coverage needs " + name + " to read the counters", Hint: "put it into PATH"}
		}
	}
	if build.Tool == LLVM {
		if err := checkLLVMTools(ctx, program); err != nil {
			return build, err
		}
	}
	build.Digest, err = digestOf(program)
	return build, err
}

// gatewayMark stands between the digest of the nodes' program and that of the gateway's.
const gatewayMark = "+"

// addGateway counts the gateway too, or says that it cannot. Only Go's tools report on two programs
// without a copy of each.
func (b *serverBuild) addGateway(command []string, logf func(string, ...any)) error {
	if len(command) == 0 {
		return nil
	}
	program, _ := exec.LookPath(command[0]) // the run says what is missing
	classPath := filepath.SplitList(command[classPathIndex(command)])
	if program == b.Source || slices.Contains(classPath, b.Source) { // it runs the nodes' code
		return nil
	}
	if b.Tool != Go || !hasGoCounters(program) {
		logf("--coverage leaves out the gateway: it counts one only if that and the server are built with go build -cover")
		return nil
	}
	digest, err := digestOf(program)
	b.Gateway, b.Digest = program, b.Digest+gatewayMark+digest
	return err
}

// classPathIndex is where a command of Java has its class path; 0 if it is no such command.
func classPathIndex(command []string) int {
	isFlag := func(word string) bool { return word == "-cp" || word == "-classpath" || word == "--class-path" }
	at := slices.IndexFunc(command[:len(command)-1], isFlag)
	if at < 0 || filepath.Base(command[0]) != "java" {
		return 0
	}
	return at + 1
}

func hasGoCounters(program string) bool {
	info, err := buildinfo.ReadFile(program)
	if err != nil {
		return false
	}
	if slices.Contains(info.Settings, debug.BuildSetting{Key: "-cover", Value: "true"}) {
		return true
	}
	// Go 1.22 and older do not record the flag. Their builds with it have this function, whose name
	// stays when they are stripped. Newer programs may have the name as a text, as Soak does.
	release, _, _ := strings.Cut(info.GoVersion, " ") // experiments may follow
	if !version.IsValid(release) || version.Compare(version.Lang(release), "go1.22") > 0 {
		return false
	}
	code, err := os.ReadFile(program)
	return err == nil && bytes.Contains(code, []byte("runtime/coverage.initHook"))
}

func hasLLVMCounters(program string) bool {
	const section = "__llvm_prf_cnts"
	if file, err := elf.Open(program); err == nil {
		defer file.Close()
		return file.Section(section) != nil
	}
	if file, err := macho.Open(program); err == nil {
		defer file.Close()
		return file.Section(section) != nil
	}
	return false
}

// runTool returns a program's output. Its error quotes what the program has complained of.
func runTool(ctx context.Context, dir, program string, args ...string) ([]byte, error) {
	var complaint bytes.Buffer
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Dir, cmd.Stderr = dir, &complaint
	output, err := cmd.Output()
	if err == nil {
		return output, nil
	}
	if complaint.Len() == 0 { // Maven has no standard error
		complaint.Write(output)
	}
	words := strings.Join(strings.Fields(complaint.String()), " ")
	return nil, fmt.Errorf("%s: %w: %.400s", filepath.Base(program), err, words)
}
