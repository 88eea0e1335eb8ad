package coverage

import (
	"context"
	"debug/elf"
	"encoding/binary"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"soak/internal/text/hinted"
)

// checkLLVMTools refuses tools that cannot read the program's counters, which would otherwise show
// only after the run. It gives them a profile without counters, in the program's format.
func checkLLVMTools(ctx context.Context, program string) error {
	dir, err := os.MkdirTemp("", "soak-llvm-")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(dir) }() // it has two small files
	raw, merged := filepath.Join(dir, "empty"+profrawSuffix), filepath.Join(dir, "empty"+profdataSuffix)
	if err := os.WriteFile(raw, emptyRawProfile(program), 0o600); err != nil {
		return err
	}
	_, err = runTool(ctx, "", llvmProfdata(), "merge", "-o", merged, raw)
	if err == nil {
		_, err = runTool(ctx, "", llvmCov(), "report", "--instr-profile="+merged, program)
	}
	// Any other complaint may be about the lack of counters.
	if err == nil || !strings.Contains(err.Error(), "format version") {
		return nil
	}
	return &hinted.Problem{
		Msg: "--coverage: LLVM's tools are of another version than the compiler of " + program, Err: err,
		Hint: "name the compiler's own in LLVM_PROFDATA and LLVM_COV; for Rust, rustup component add llvm-tools installs them",
	}
}

// emptyRawProfile is a header with the version that the program writes. It is nil, which the tools
// also take, unless the program is a 64-bit ELF file with symbols.
func emptyRawProfile(program string) []byte {
	const magic, headerBytes = 0xff6c70726f667281, 256 // zeros pad a header, which is shorter
	file, err := elf.Open(program)
	if err != nil {
		return nil
	}
	defer file.Close()
	symbols, _ := file.Symbols() // a stripped program has none
	at := slices.IndexFunc(symbols, func(s elf.Symbol) bool { return s.Name == "__llvm_profile_raw_version" })
	if at < 0 || file.Class != elf.ELFCLASS64 || int(symbols[at].Section) >= len(file.Sections) {
		return nil
	}
	section, header := file.Sections[symbols[at].Section], make([]byte, headerBytes)
	if section.ReaderAt == nil {
		return nil
	}
	binary.NativeEndian.PutUint64(header, magic)
	if _, err := section.ReadAt(header[8:16], int64(symbols[at].Value-section.Addr)); err != nil {
		return nil
	}
	return header
}
