package apps_test

import (
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"
)

// withDatabase gives the application a new database behind Soak's proxy. Its URL is the last
// argument. The table, unless it is "", is an output.
func withDatabase(table string, c command) command {
	return func(t *testing.T) []string {
		server, err := sharedPostgres()
		if errors.Is(err, errNoPostgres) && os.Getenv("CI") != "true" {
			t.Skip(err)
		} else if err != nil {
			t.Fatal(err)
		}
		name := fmt.Sprint("run", server.databases.Add(1))
		if err := errors.Join(server.psql("postgres", "-c", "create database "+name), server.psql(name, "-f", "testdata/schema.sql")); err != nil {
			t.Fatal(err)
		}
		flags := []string{"--dependency", "db=127.0.0.1:" + server.port}
		if table != "" {
			flags = append(flags, "--read", fmt.Sprintf("%s/psql -X -h {db.host} -p {db.port} -U postgres -d %s -Atc 'select * from %s'", server.bin, name, table))
		}
		return slices.Concat(flags, c(t), []string{"postgresql://{db}/" + name + "?user=postgres&sslmode=disable"})
	}
}

// postgres is a server on loopback, which all tests share.
type postgres struct {
	bin, port string
	databases atomic.Int32
}

var (
	errNoPostgres  = errors.New("this needs PostgreSQL: install Debian's package postgresql, or put initdb on the PATH")
	sharedPostgres = sync.OnceValues(startPostgres)
	stopPostgres   = func() {}
)

// serve runs the server until standard input closes, so that it also ends with a test that crashes.
// The timeout frees the locks of a frozen application, for which its successor would wait.
const serve = `
"$0/initdb" -D data -U postgres -A trust -E UTF8 --no-locale --no-sync || exit
"$0/postgres" -D data -h 127.0.0.1 -p "$1" -k '' -c fsync=off -c shared_buffers=32MB -c max_connections=200 \
  -c idle_in_transaction_session_timeout=10s &
read _
kill -INT $!
wait`

func startPostgres() (*postgres, error) {
	found, _ := filepath.Glob("/usr/lib/postgresql/*/bin/initdb")
	if initdb, err := exec.LookPath("initdb"); err == nil {
		found = append(found, initdb)
	}
	if len(found) == 0 {
		return nil, errNoPostgres
	}
	initdb, err := filepath.EvalSymlinks(found[len(found)-1]) // the other programs are beside it
	if err != nil {
		return nil, err
	}
	p := &postgres{bin: filepath.Dir(initdb)}
	if p.port, err = freePort(); err != nil {
		return nil, err
	}
	cmd := exec.Command("sh", "-c", serve, p.bin, p.port)
	if cmd.Dir, err = os.MkdirTemp("", "soak-postgres-"); err != nil {
		return nil, err
	}
	stopPostgres = func() { os.RemoveAll(cmd.Dir) }
	if err := leaveRoot(cmd); err != nil {
		return nil, err
	}
	log, err := os.Create(filepath.Join(cmd.Dir, "log"))
	if err != nil {
		return nil, err
	}
	defer log.Close()
	cmd.Stdout, cmd.Stderr = log, log
	input, err := cmd.StdinPipe()
	if err != nil {
		return nil, err
	}
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	stopPostgres = func() {
		input.Close()
		_ = cmd.Wait() // the tests are over
		os.RemoveAll(cmd.Dir)
	}
	for end := time.Now().Add(2 * time.Minute); time.Now().Before(end); time.Sleep(250 * time.Millisecond) {
		if err = p.psql("postgres", "-c", "select"); err == nil {
			return p, nil
		}
	}
	said, _ := os.ReadFile(log.Name())
	return nil, fmt.Errorf("PostgreSQL has not started: %w\n%s", err, said)
}

// leaveRoot gives a command and its folder to the user postgres, as the server refuses to be root.
func leaveRoot(cmd *exec.Cmd) error {
	if os.Geteuid() != 0 {
		return nil
	}
	owner, err := user.Lookup("postgres")
	if err != nil {
		return err
	}
	uid, _ := strconv.Atoi(owner.Uid)
	gid, _ := strconv.Atoi(owner.Gid)
	cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: uint32(uid), Gid: uint32(gid)}}
	return os.Chown(cmd.Dir, uid, gid)
}

func (p *postgres) psql(database string, args ...string) error {
	args = append(args, "-X", "-v", "ON_ERROR_STOP=1", "-h", "127.0.0.1", "-p", p.port, "-U", "postgres", "-d", database)
	if out, err := exec.Command(p.bin+"/psql", args...).CombinedOutput(); err != nil {
		return fmt.Errorf("psql %q: %w: %s", args, err, out)
	}
	return nil
}

func freePort() (string, error) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return "", err
	}
	defer l.Close()
	_, port, err := net.SplitHostPort(l.Addr().String())
	return port, err
}
