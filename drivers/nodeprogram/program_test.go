package nodeprogram

import (
	"bytes"
	"debug/elf"
	"encoding/binary"
	"maps"
	"os"
	"path/filepath"
	"runtime/debug"
	"strings"
	"testing"
)

// program writes the shortest ELF file with one program header of a type.
func program(t *testing.T, name string, machine elf.Machine, header elf.ProgType) string {
	t.Helper()
	var b bytes.Buffer
	h := elf.Header64{
		Type: uint16(elf.ET_EXEC), Machine: uint16(machine), Version: uint32(elf.EV_CURRENT),
		Phoff: 64, Ehsize: 64, Phentsize: 56, Phnum: 1,
	}
	copy(h.Ident[:], elf.ELFMAG)
	h.Ident[elf.EI_CLASS], h.Ident[elf.EI_DATA], h.Ident[elf.EI_VERSION] = byte(elf.ELFCLASS64), byte(elf.ELFDATA2LSB), byte(elf.EV_CURRENT)
	binary.Write(&b, binary.LittleEndian, h)
	loader := "/lib/ld.so\x00"
	binary.Write(&b, binary.LittleEndian, elf.Prog64{Type: uint32(header), Off: 120, Filesz: uint64(len(loader))})
	b.WriteString(loader)
	path := filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(path, b.Bytes(), 0o755); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestWhichProgramServesInAContainer(t *testing.T) {
	script := filepath.Join(t.TempDir(), "soak")
	if err := os.WriteFile(script, []byte("#!/bin/sh\n"), 0o755); err != nil {
		t.Fatal(err)
	}
	for name, test := range map[string]struct {
		path, built, arch, why string // why "": it serves
	}{
		"static":             {program(t, "soak", elf.EM_X86_64, elf.PT_LOAD), "soak/cmd/soak", "amd64", ""},
		"static broker":      {program(t, "broker", elf.EM_AARCH64, elf.PT_LOAD), "soak/cmd/broker", "arm64", ""},
		"under another name": {program(t, "soak-0.1", elf.EM_X86_64, elf.PT_LOAD), "soak/cmd/soak", "amd64", ""},
		"dynamic":            {program(t, "soak", elf.EM_X86_64, elf.PT_INTERP), "soak/cmd/soak", "amd64", ""},
		"other architecture": {program(t, "soak", elf.EM_X86_64, elf.PT_LOAD), "soak/cmd/soak", "arm64", "built for EM_X86_64"},
		"somebody's test":    {program(t, "shop.test", elf.EM_X86_64, elf.PT_LOAD), "shop.test", "amd64", "not soak"},
		"no ELF (macOS)":     {script, "soak/cmd/soak", "amd64", "no linux program"},
		"not there":          {filepath.Join(t.TempDir(), "soak"), "soak/cmd/soak", "amd64", "reading"},
	} {
		err := serves(test.path, &debug.BuildInfo{Path: test.built}, test.arch)
		switch {
		case test.why == "" && err != nil:
			t.Errorf("%s: %v, want it to serve", name, err)
		case test.why != "" && (err == nil || !strings.Contains(err.Error(), test.why)):
			t.Errorf("%s: %v, want %q", name, err, test.why)
		}
	}
}

func TestAnUnknownArchitectureIsAnError(t *testing.T) {
	if _, err := Find(t.Context(), "riscv64", t.Logf); err == nil || !strings.Contains(err.Error(), "riscv64") {
		t.Errorf("got %v", err)
	}
}

// A release archive for macOS has the broker beside soak, which may be started by a link.
func TestTheBrokerBesideSoakServes(t *testing.T) {
	self := program(t, "soak", elf.EM_AARCH64, elf.PT_LOAD)
	link := filepath.Join(t.TempDir(), "soak")
	if err := os.Symlink(self, link); err != nil {
		t.Fatal(err)
	}
	if p, err := besides(link, "arm64"); p != nil || err != nil {
		t.Errorf("nothing lies there: %v, %v", p, err)
	}
	beside := filepath.Join(filepath.Dir(self), "soak-broker-linux-arm64")
	for _, test := range []struct {
		machine elf.Machine
		header  elf.ProgType
		why     string
	}{
		{elf.EM_X86_64, elf.PT_LOAD, "built for EM_X86_64, not for arm64"},
		{elf.EM_AARCH64, elf.PT_INTERP, "dynamically"},
		{elf.EM_AARCH64, elf.PT_LOAD, ""},
	} {
		if err := os.Rename(program(t, "b", test.machine, test.header), beside); err != nil {
			t.Fatal(err)
		}
		p, err := besides(link, "arm64")
		switch {
		case test.why == "" && (err != nil || len(p.Files) != 1 || "/"+p.Files[0].Name != Path):
			t.Errorf("got %+v, %v", p, err)
		case test.why != "" && (err == nil || !strings.Contains(err.Error(), test.why)):
			t.Errorf("got %v, want %q", err, test.why)
		}
	}
}

func TestLibrariesAsLoadersListThem(t *testing.T) {
	for name, test := range map[string]struct {
		list string
		want map[string]string
	}{
		"glibc": {"\tlinux-vdso.so.1 (0x00007f53ebbfa000)\n\tlibc.so.6 => /lib/x86_64-linux-gnu/libc.so.6 (0x00007f53eba06000)\n" +
			"\t/lib64/ld-linux-x86-64.so.2 (0x00007f53ebbfc000)\n", map[string]string{"libc.so.6": "/lib/x86_64-linux-gnu/libc.so.6"}},
		"musl": {"\t/lib/ld-musl-x86_64.so.1 (0x7f2a)\n\tlibc.musl-x86_64.so.1 => /lib/ld-musl-x86_64.so.1 (0x7f2a)\n",
			map[string]string{"libc.musl-x86_64.so.1": "/lib/ld-musl-x86_64.so.1"}},
		"a folder with a space": {"\tlibc.so.6 => /opt/my libs/libc.so.6 (0x1)\n", map[string]string{"libc.so.6": "/opt/my libs/libc.so.6"}},
		"one that is missing":   {"\tlibfoo.so => not found\n", map[string]string{}},
	} {
		if got := libraries(test.list); !maps.Equal(got, test.want) {
			t.Errorf("%s: %q, want %q", name, got, test.want)
		}
	}
}
