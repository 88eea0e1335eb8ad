package main

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
)

// night is a run in rounds, and what must come of it.
type night struct {
	name, flags, defect string

	checker   string // that must be violated; "": the night must hold
	within    int    // rounds
	killIn    int    // the round in which Soak gets SIGKILL
	reproduce bool   // its failure, from an archive
}

const (
	blackBox   = "--profile black-box --driver process "
	anyChecker = "any"
)

// nights end with the two that take hours.
var nights = []night{
	{name: "loss", flags: blackBox + "--duration 4m --round 2m --bug acks-before-replication --fail-fast", checker: anyChecker, within: 1, reproduce: true},
	{name: "kill", flags: blackBox + "--duration 5m --round 1m", killIn: 3},
	{name: "memory", flags: blackBox + "--duration 12m --round 1m --fail-fast", defect: "SOAK_LEAK=memory", checker: "resources", within: 12},
	{name: "file", flags: blackBox + "--duration 12m --round 1m --fail-fast", defect: "SOAK_LEAK=file", checker: "resources", within: 12},
	{name: "young", flags: blackBox + "--duration 6m --round 1m --fail-fast", defect: "SOAK_OLD_AFTER=100s", checker: "old-data", within: 6, reproduce: true},
	{name: "level", flags: blackBox + "--duration 20m --round 1m"},
	{name: "old", flags: blackBox + "--duration 36m --round 3m --fail-fast", defect: "SOAK_OLD_AFTER=20m", checker: "old-data", within: 12},
	{name: "containers", flags: "--driver docker --duration 1h --round 5m"},
	{name: "kafka", flags: "--release 4.4.0 --driver process --duration 2h --round 10m"},
}

// measureNights makes one night after the other: two at once would starve each other.
func measureNights(ctx context.Context, o options) error {
	chosen := slices.DeleteFunc(slices.Clone(nights), func(n night) bool { return o.only != "" && !slices.Contains(strings.Split(o.only, ","), n.name) })
	if len(chosen) == 0 {
		return errors.New("-only names no night")
	}
	soak, err := build(ctx, o.out)
	if err != nil {
		return err
	}
	wrong := 0
	for _, n := range chosen {
		mark := "ok"
		said, err := n.run(ctx, soak, o.out)
		if err != nil {
			mark, said = "WRONG", fmt.Sprintf("%v; %s", err, said)
			wrong++
		}
		fmt.Printf("%-5s %-10s %s\n", mark, n.name, said)
	}
	if wrong > 0 {
		return fmt.Errorf("%d nights went wrong; their folders are in %s", wrong, o.out)
	}
	return nil
}

// use is what Soak takes after a round, in MiB. Nodes in containers keep their data elsewhere.
type use struct{ memory, results, nodes int64 }

func (u use) String() string {
	return fmt.Sprintf("%d MiB resident, %d of results and %d of the nodes' data", u.memory, u.results, u.nodes)
}

func (n night) command(ctx context.Context, soak string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, soak, args...)
	if cmd.Env = os.Environ(); n.defect != "" {
		cmd.Env = append(cmd.Env, n.defect)
	}
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) } // so that it stops its nodes
	return cmd
}

// follow makes the night, and measures after each round.
func (n night) follow(ctx context.Context, soak, dir string) (uses []use, err error) {
	cmd := n.command(ctx, soak, append([]string{"run", "nightly", "--seed", "2", "--json", "--out", dir}, strings.Fields(n.flags)...)...)
	out, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		return nil, err
	}
	lines, work := bufio.NewScanner(out), ""
	for lines.Buffer(nil, 64<<20); lines.Scan(); {
		var line struct{ Type, ID, Phase string }
		_ = json.Unmarshal(lines.Bytes(), &line) // other lines may have other types in these fields
		switch {
		case line.Type == "start":
			work = filepath.Join(os.TempDir(), "soak-"+line.ID[:8])
		case line.Type == "round":
			uses = append(uses, use{resident(cmd.Process.Pid), mebibytes(dir), mebibytes(work)})
		case len(uses)+1 == n.killIn && line.Phase == "faults":
			_ = cmd.Process.Kill() // it may have been killed by the line before
		}
	}
	_ = cmd.Wait() // the verdict says how it has ended
	return uses, lines.Err()
}

func (n night) run(ctx context.Context, soak, out string) (string, error) {
	dir, err := os.MkdirTemp(out, n.name+"-")
	if err != nil {
		return "", err
	}
	uses, err := n.follow(ctx, soak, dir)
	var v verdict
	text, unread := os.ReadFile(filepath.Join(dir, "latest", "verdict.json"))
	if err := errors.Join(err, unread, json.Unmarshal(text, &v)); err != nil || len(uses) == 0 {
		return "", fmt.Errorf("no verdict after %d rounds: %w", len(uses), err)
	}
	said := fmt.Sprintf("%s after %d rounds: %s", v.Outcome, len(uses), v.Sentence)
	switch {
	case n.killIn > 0:
		kept, _ := filepath.Glob(filepath.Join(dir, "latest", "*", "verdict.json")) // the pattern is valid
		if len(kept) != n.killIn-1 || v.Outcome != "inconclusive" {
			return said, fmt.Errorf("%d rounds have kept a verdict", len(kept))
		}
		return said, n.command(ctx, soak, "clean").Run()
	case n.checker == "":
		return level(said, v, uses)
	}
	for _, of := range v.Verdicts {
		if (of.Checker == n.checker || n.checker == anyChecker) && of.Outcome == "violated" && len(uses) <= n.within {
			return said, n.again(ctx, soak, dir)
		}
	}
	return said, fmt.Errorf("the checker %s has found nothing within %d rounds", n.checker, n.within)
}

// level compares the highest use of the night's halves. The last round has removed the nodes.
func level(said string, v verdict, uses []use) (string, error) {
	if v.Outcome != "holds" || len(uses) < 4 {
		return said, errors.New("it does not hold")
	}
	uses = uses[:len(uses)-1]
	said += fmt.Sprintf("; at a tenth %s; at the end %s", uses[len(uses)/10], uses[len(uses)-1])
	var most [2]use
	for i, u := range uses {
		m := &most[2*i/len(uses)]
		*m = use{max(m.memory, u.memory), max(m.results, u.results), max(m.nodes, u.nodes)}
	}
	grows := func(first, second int64) bool { return second > first*3/2+16 }
	if a, b := most[0], most[1]; grows(a.memory, b.memory) || grows(a.results, b.results) || grows(a.nodes, b.nodes) {
		return said, fmt.Errorf("its use has grown from %s to %s", a, b)
	}
	return said, nil
}

// again reproduces the night's failure from its archive, in another folder of results.
func (n night) again(ctx context.Context, soak, dir string) error {
	if !n.reproduce {
		return nil
	}
	archive := filepath.Join(dir, "night.tar.zst")
	if out, err := n.command(ctx, soak, "export", "latest", "--out", dir, "--to", archive).CombinedOutput(); err != nil {
		return fmt.Errorf("exporting it: %w: %s", err, out)
	}
	out, err := n.command(ctx, soak, "reproduce", archive, "--yes", "-q", "--out", filepath.Join(dir, "elsewhere")).Output()
	if !strings.HasPrefix(string(out), "REPRODUCED") {
		return fmt.Errorf("reproducing it: %s: %w", out, err)
	}
	return nil
}

// resident is 0 where there is no /proc.
func resident(pid int) int64 {
	var size, pages int64
	text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/statm", pid))
	_, _ = fmt.Sscan(string(text), &size, &pages)
	return pages * int64(os.Getpagesize()) >> 20
}

// mebibytes counts blocks, as logs and indexes have holes. Files that vanish are left out.
func mebibytes(dir string) (sum int64) {
	_ = filepath.Walk(dir, func(_ string, info fs.FileInfo, err error) error {
		if err == nil {
			sum += info.Sys().(*syscall.Stat_t).Blocks * 512
		}
		return nil
	})
	return sum >> 20
}
