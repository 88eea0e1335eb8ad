package coverage

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"soak/history"
	"soak/internal/input/localfile"
	"soak/internal/node/vfs"
	"soak/internal/text/hinted"
)

const (
	// Variable names the store's folder in the environment of all runs that add to it.
	Variable = "SOAK_COVERAGE"
	// Folder is a store's name within the folder of results.
	Folder = "coverage"

	buildFile = "build.json"
	lockFile  = "lock"
	// rawPrefix and a build's digest name the folder with the counters of each cluster.
	rawPrefix = "raw-"
	// codeFile is a copy of the counted code, so that any machine can summarize the store.
	codeFile = "code"
	// unfinished ends the name of a file whose cluster still runs.
	unfinished = ".part"
)

// Tool is the maker of a server's counters.
type Tool string

// The tools.
const (
	JaCoCo Tool = "JaCoCo"
	Go     Tool = "Go"
	LLVM   Tool = "LLVM"
)

// serverBuild is the one build whose counters a store has.
type serverBuild struct {
	Tool   Tool   `json:"tool"`
	Digest string `json:"digest"` // of the counted code
	// Source tells its nodes from those of other releases: the program, or an entry of the class path.
	Source string `json:"source"`
	// Instrumented are the jars that go in front of that entry.
	Instrumented []string `json:"instrumented,omitempty"`

	// Gateway is the program of a gateway that counts into the same files as the nodes.
	Gateway string `json:"gateway,omitempty"`

	java string // the server's, which also runs JaCoCo; "": the one in PATH
	code string // the file for codeFile; "" if the counters need none
}

// Store is a folder with the counters of one build of a server.
type Store struct {
	dir   string
	build serverBuild
	lock  io.Closer // nil if the store was only opened

	mu          sync.Mutex // a merge must not remove the files that a summary reads
	stopMerging func()     // nil if nothing merges in the background
}

// Prepare makes dir ready for the nodes that command starts, and for their gateway, whose command
// may be nil. It keeps what earlier runs of the same build have counted. The store is this
// command's until Close.
func Prepare(ctx context.Context, dir string, command, gateway []string, logf func(string, ...any)) (*Store, error) {
	build, err := inspect(ctx, command, logf)
	if err != nil {
		return nil, err
	}
	if err := build.addGateway(gateway, logf); err != nil {
		return nil, err
	}
	s, err := create(dir, build)
	if err != nil {
		return nil, err
	}
	s.mergeInBackground(ctx)
	return s, nil
}

func create(dir string, build serverBuild) (*Store, error) {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return nil, err
	}
	earlier, err := open(dir)
	if err != nil && hasOthersFiles(dir) { // other tools use this name too
		return nil, &hinted.Problem{Msg: dir + " has files that are not from --coverage", Hint: "move them away, or name another folder with --out"}
	}
	s := &Store{dir: dir, build: build}
	if err := os.MkdirAll(s.rawDir(), 0o755); err != nil {
		return nil, fmt.Errorf("making the folder for coverage: %w", err)
	}
	if s.lock, err = vfs.OS().Lock(s.path(lockFile)); err != nil {
		return nil, &hinted.Problem{Msg: "locking " + dir, Err: err, Hint: "if another command counts there, name another folder with --out"}
	}
	if earlier != nil && earlier.build.Digest != build.Digest {
		s.removeBuildsBefore(earlier)
	}
	if err := errors.Join(s.adoptWithoutGateway(earlier), s.writeBuild(), s.adoptUnfinished()); err != nil {
		return nil, errors.Join(fmt.Errorf("making the folder for coverage: %w", err), s.Close())
	}
	return s, nil
}

func hasOthersFiles(dir string) bool {
	entries, _ := os.ReadDir(dir) // then it has none
	return slices.ContainsFunc(entries, func(e os.DirEntry) bool {
		return e.Name() != lockFile && !strings.HasPrefix(e.Name(), rawPrefix)
	})
}

// removeBuildsBefore spares the last build's counters, as this command may be a mistake.
func (s *Store) removeBuildsBefore(last *Store) {
	entries, _ := os.ReadDir(s.dir) // what stays only takes space
	for _, e := range entries {
		folder := s.path(e.Name())
		if strings.HasPrefix(e.Name(), rawPrefix) && folder != s.rawDir() && folder != last.rawDir() {
			_ = os.RemoveAll(folder)
		}
	}
}

func (s *Store) writeBuild() error {
	text, err := json.MarshalIndent(s.build, "", "  ")
	if err != nil {
		return err
	}
	if err := history.WriteFileAtomic(s.path(buildFile), text); err != nil || s.build.code == "" {
		return err
	}
	return copyFile(s.build.code, s.path(codeFile))
}

// Close lets another command use the folder.
func (s *Store) Close() error {
	if s.stopMerging != nil {
		s.stopMerging()
	}
	return s.lock.Close()
}

// adoptWithoutGateway keeps what the same nodes have executed while their gateway was not counted.
func (s *Store) adoptWithoutGateway(earlier *Store) error {
	if earlier == nil || !strings.HasPrefix(s.build.Digest, earlier.build.Digest+gatewayMark) {
		return nil
	}
	return s.copyCounters(earlier)
}

// adoptUnfinished counts the clusters whose runs were killed.
func (s *Store) adoptUnfinished() (err error) {
	for _, file := range s.rawFiles(unfinished) {
		err = errors.Join(err, os.Rename(file, strings.TrimSuffix(file, unfinished)))
	}
	return err
}

func open(dir string) (*Store, error) {
	text, err := os.ReadFile(filepath.Join(dir, buildFile))
	if err != nil {
		return nil, err
	}
	s := &Store{dir: dir}
	err = json.Unmarshal(text, &s.build)
	knowsTool := slices.Contains([]Tool{JaCoCo, Go, LLVM}, s.build.Tool)
	if err != nil || !knowsTool || filepath.Base(s.build.Digest) != s.build.Digest {
		return nil, fmt.Errorf("%s is damaged", s.path(buildFile))
	}
	return s, nil
}

// Join adds the stores of shards to one in dir. It returns nil if no shard has any.
func Join(dir string, shards []string) (*Store, error) {
	var joined *Store
	for _, folder := range shards {
		shard, err := open(folder)
		if errors.Is(err, os.ErrNotExist) {
			continue
		}
		if err == nil && joined == nil {
			joined, err = create(dir, shard.portableBuild())
		}
		if err == nil {
			err = joined.add(shard)
		}
		if err != nil && joined != nil {
			err = errors.Join(err, joined.Close())
		}
		if err != nil {
			return nil, err
		}
	}
	return joined, nil
}

// portableBuild leaves out the paths of the shard's machine.
func (s *Store) portableBuild() serverBuild {
	build := serverBuild{Tool: s.build.Tool, Digest: s.build.Digest}
	// A link would bring any file of this machine into the result.
	if info, err := os.Lstat(s.path(codeFile)); err == nil && info.Mode().IsRegular() {
		build.code = s.path(codeFile)
	}
	return build
}

func (s *Store) add(shard *Store) error {
	if shard.build.Digest != s.build.Digest {
		return fmt.Errorf("%s has the counters of another build of the server", shard.dir)
	}
	return s.copyCounters(shard)
}

func (s *Store) copyCounters(from *Store) (err error) {
	for _, file := range from.rawFiles("") {
		name := strings.TrimSuffix(filepath.Base(file), unfinished)
		err = errors.Join(err, copyFile(file, filepath.Join(s.rawDir(), name)))
	}
	return err
}

// Dir is the store's folder, as an absolute path.
func (s *Store) Dir() string { return s.dir }

func (s *Store) path(name string) string { return filepath.Join(s.dir, name) }

func (s *Store) rawDir() string { return s.path(rawPrefix + s.build.Digest) }

// rawFiles lists the files of counters whose names end so.
func (s *Store) rawFiles(suffix string) (files []string) {
	entries, _ := os.ReadDir(s.rawDir()) // then there are none
	for _, e := range entries {
		if e.Type().IsRegular() && strings.HasSuffix(e.Name(), suffix) {
			files = append(files, filepath.Join(s.rawDir(), e.Name()))
		}
	}
	return files
}

func copyFile(from, to string) error {
	content, err := os.ReadFile(from)
	if err != nil {
		return err
	}
	return history.WriteFileAtomic(to, content)
}

func digestOf(files ...string) (string, error) {
	sum := sha256.New()
	for _, path := range files {
		if err := localfile.Stream(sum, path); err != nil {
			return "", err
		}
	}
	return fmt.Sprintf("%x", sum.Sum(nil)[:12]), nil
}
