package coverage

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"soak/history"
)

// This file has each tool join its counters, and reads the tool's report.

func (s *Store) summarizeJava(ctx context.Context, onlyEnded bool) (*Summary, error) {
	const execName, xmlName = "jacoco.exec", "jacoco.xml"
	dumps := s.rawFiles(execSuffix)
	if onlyEnded {
		dumps = slices.DeleteFunc(dumps, isOfRunUnderWay)
	}
	if len(dumps) == 0 {
		return nil, errors.New("no JVM has lived long enough to send its counters")
	}
	joined, err := joinExecFiles(dumps)
	if err != nil {
		return nil, err
	}
	if err := history.WriteFileAtomic(s.path(execName), joined.encode()); err != nil {
		return nil, err
	}
	tools, err := fetchJaCoCo(ctx, func(string, ...any) {})
	if err != nil {
		return nil, err
	}
	args := jacocoArgs(tools, "report", s.path(execName), "--classfiles", s.path(codeFile), "--xml", s.path(xmlName))
	if _, err := runTool(ctx, s.dir, cmp.Or(s.build.java, "java"), args...); err != nil {
		return nil, err
	}
	report, err := os.ReadFile(s.path(xmlName))
	if err != nil {
		return nil, err
	}
	files, err := parseJaCoCoXML(report)
	return &Summary{Unit: "line", Outputs: []string{execName, xmlName}, Files: files}, err
}

func joinExecFiles(files []string) (execData, error) {
	joined := execData{}
	for _, file := range files {
		content, err := os.ReadFile(file)
		if err != nil {
			return nil, err
		}
		data, err := readExec(bufio.NewReader(bytes.NewReader(content)))
		if !errors.Is(err, io.EOF) && !errors.Is(err, io.ErrUnexpectedEOF) { // a killed run may leave half a file
			return nil, fmt.Errorf("%s is damaged", file)
		}
		joined.add(data)
	}
	return joined, nil
}

type jacocoFile struct {
	Name     string `xml:"name,attr"`
	Counters []struct {
		Type    string `xml:"type,attr"`
		Missed  int    `xml:"missed,attr"`
		Covered int    `xml:"covered,attr"`
	} `xml:"counter"`
}

func (f jacocoFile) count(kind string) Count {
	for _, c := range f.Counters {
		if c.Type == kind {
			return Count{c.Covered, c.Covered + c.Missed}
		}
	}
	return Count{}
}

func parseJaCoCoXML(text []byte) (files []CodePart, err error) {
	var report struct {
		Packages []struct {
			Name  string       `xml:"name,attr"`
			Files []jacocoFile `xml:"sourcefile"`
		} `xml:"package"`
	}
	if err := xml.Unmarshal(text, &report); err != nil {
		return nil, fmt.Errorf("reading JaCoCo's report: %w", err)
	}
	for _, pkg := range report.Packages {
		for _, file := range pkg.Files {
			files = append(files, CodePart{path.Join(pkg.Name, file.Name), file.count("LINE"), file.count("BRANCH")})
		}
	}
	return files, nil
}

func (s *Store) summarizeGo(ctx context.Context) (*Summary, error) {
	const profileName = "cover.out"
	if len(s.rawFiles("")) == 0 {
		return nil, errNoCounters
	}
	// The paths are relative, because -i would split one that has a comma.
	if _, err := runTool(ctx, s.dir, "go", "tool", "covdata", "textfmt", "-i", filepath.Base(s.rawDir()), "-o", profileName); err != nil {
		return nil, err
	}
	profile, err := os.ReadFile(s.path(profileName))
	return &Summary{Unit: "statement", Outputs: []string{profileName}, Files: parseGoProfile(string(profile))}, err
}

// parseGoProfile reads lines such as "soak/broker/log.go:12.3,14.5 2 1": a block, its statements,
// and its executions.
func parseGoProfile(text string) []CodePart {
	files := map[string]CodePart{}
	for line := range strings.Lines(text) {
		at := strings.LastIndexByte(line, ':')
		var block string
		var statements, executions int
		if n, _ := fmt.Sscan(line[at+1:], &block, &statements, &executions); n < 3 || at < 0 {
			continue
		}
		name := line[:at]
		count := Count{statements * min(executions, 1), statements}
		files[name] = CodePart{Name: name, Lines: files[name].Lines.plus(count)}
	}
	return slices.Collect(maps.Values(files))
}

// The tools must be of the compiler's version of LLVM. These are the usual variables for them.
func llvmProfdata() string { return cmp.Or(os.Getenv("LLVM_PROFDATA"), "llvm-profdata") }
func llvmCov() string      { return cmp.Or(os.Getenv("LLVM_COV"), "llvm-cov") }

// rustLibraries are in each program, and no part of the server.
const rustLibraries = `/\.cargo/(registry|git)/|/rustc/|/rustlib/`

func (s *Store) summarizeLLVM(ctx context.Context) (*Summary, error) {
	const profileName, lcovName = "coverage.profdata", "lcov.info"
	if len(s.rawFiles(profrawSuffix))+len(s.rawFiles(profdataSuffix)) == 0 {
		return nil, errNoCounters
	}
	// A node that was killed while it wrote must not cost the others' counters.
	if _, err := runTool(ctx, s.dir, llvmProfdata(), "merge", "--sparse", "--failure-mode=all", "-o", s.path(profileName), s.rawDir()); err != nil {
		return nil, fmt.Errorf("%w; LLVM_PROFDATA and LLVM_COV can name the tools of the compiler's version", err)
	}
	report, err := runTool(ctx, s.dir, llvmCov(), "export", "--format=lcov", "--ignore-filename-regex="+rustLibraries,
		"--instr-profile="+s.path(profileName), s.path(codeFile))
	if err != nil {
		return nil, err
	}
	summary := &Summary{Unit: "line", Outputs: []string{profileName, lcovName}, Files: parseLCOV(string(report))}
	return summary, history.WriteFileAtomic(s.path(lcovName), report)
}

func parseLCOV(text string) (files []CodePart) {
	var file CodePart
	for line := range strings.Lines(text) {
		key, value, _ := strings.Cut(strings.TrimSpace(line), ":")
		number, _ := strconv.Atoi(value) // only the keys below have one
		switch key {
		case "SF":
			file = CodePart{Name: filepath.ToSlash(value)}
		case "LF":
			file.Lines.All = number
		case "LH":
			file.Lines.Executed = number
		case "BRF":
			file.Branches.All = number
		case "BRH":
			file.Branches.Executed = number
		case "end_of_record":
			files = append(files, file)
		}
	}
	return files
}
