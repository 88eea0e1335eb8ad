// Package cli is soak's command line: the commands, their flags, their errors and their exit codes. What a command
// does beyond reading its flags is done by the packages that it calls.
package cli

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"soak/broker/cli"
	"soak/drivers/docker"
	"soak/drivers/docker/sidecar"
	"soak/drivers/docker/tunnel"
	"soak/drivers/meter"
	"soak/drivers/undo"
	"soak/internal/node/nodedisk"
	"soak/internal/text/exitcode"
)

// Exit codes.
const (
	exitHolds        = exitcode.Holds
	exitViolated     = exitcode.Violated
	exitUsage        = exitcode.Usage
	exitInconclusive = exitcode.Inconclusive
	exitHarness      = exitcode.Harness
	exitInterrupt    = exitcode.Interrupt
	exitTerminate    = exitcode.Terminate
)

// exitCodes is what help texts say of them.
const exitCodes = "exit codes: 0 holds, 1 violated, 2 usage or configuration, 3 inconclusive, 4 the harness failed, " +
	"130 and 143 ended by SIGINT and SIGTERM with nothing violated so far."

// env is what a command has of the outside.
type env struct {
	args   []string // the whole command line, program first
	words  []string // the same without the program, the command's own words first
	stdout io.Writer
	stderr io.Writer
	getenv func(string) string

	stop   *stopper // nil for a command that a signal simply ends
	output          // as the command's flags ask for it
	out    string   // folder that holds the run folders
	yes    bool     // --yes agrees to the commands of somebody else's files
	exit   int      // of the command, where it gives no error
	broken error    // the first error of writing to stdout

	isWatchingMachine bool // see watchMachine

	hasBegun       bool     // the command line has been accepted
	isChild        bool     // a gate or a campaign has started this process for one run
	saidOfSettings []string // the lines that sayOfSetup has printed

	// markNotBegun withdraws the earlier verdict that the command is to replace. It is nil until the
	// command knows which one that is, and again once the command has replaced it.
	markNotBegun func(exit int, why string) error
}

// commands makes the whole command line. helpSections has the order of the help.
func (e *env) commands() *cobra.Command {
	cobra.EnableCommandSorting = false
	const about = "soak injects faults into a Kafka-protocol cluster under load, and judges what the cluster did.\n\n" +
		"if you:\n" +
		"  build a server        soak hunt --profile ./mine.yaml\n" +
		"  upgrade Kafka         soak upgrade --from 3.9.1 --config server.properties\n" +
		"  run a cluster         soak inspect --bootstrap kafka-1:9092\n" +
		"  write an application  soak app --input in --output out -- ./my-consumer"
	root := e.group("soak COMMAND [ARGUMENTS] [FLAGS]", "", about)
	root.Example = "examples:\n" +
		"  soak run                                             test the built-in reference broker; needs no Kafka\n" +
		"  soak campaign --seeds 100                            test it with 100 random scenarios in the simulator\n" +
		"  soak run --profile kafka --config server.properties  start Kafka with your settings, and break it\n" +
		"  soak run --bootstrap kafka-1:9092                    test a running cluster while you restart its brokers\n" +
		"  soak cluster up -d --port 9092                       start a cluster for your own clients\n\n" +
		"soak COMMAND --help shows a command's flags. A RUN is a folder, the beginning of a run's id, or latest.\n" + exitCodes
	root.SilenceErrors, root.SilenceUsage, root.CompletionOptions.DisableDefaultCmd = true, true, true
	root.SetOut(e.stdout)
	root.SetErr(e.stderr)
	root.SetHelpFunc(e.help)
	root.SetFlagErrorFunc(flagFailure)
	root.AddCommand(
		runCommand(e), upgradeCommand(e), huntCommand(e), acceptCommand(e), appCommand(e), inspectCommand(e), probeCommand(e), checkCommand(e), explainCommand(e), reportCommand(e), listCommand(e), compareCommand(e), gateCommand(e), mergeCommand(e), pruneCommand(e),
		exportCommand(e), importCommand(e), campaignCommand(e), reproduceCommand(e), replayCommand(e), shrinkCommand(e), selftestCommand(e), clusterCommand(e),
		scenariosCommand(e), profilesCommand(e), faultsCommand(e), checkersCommand(e), bugsCommand(e), doctorCommand(e), healCommand(e), cleanCommand(e), completionCommand(e), versionCommand(e),
	)
	broker := e.inner("broker", func(args []string, _ io.Reader, stdout, stderr io.Writer) int { return cli.Main(args, stdout, stderr) })
	broker.Use, broker.Short, broker.Hidden = "broker [FLAGS]", "run one node of the reference broker (soak broker --help)", false
	broker.ValidArgsFunction = cobra.FixedCompletions([]string{"--help"}, cobra.ShellCompDirectiveDefault)
	help := helpCommand(root)
	root.SetHelpCommand(help) // or cobra adds its own
	root.AddCommand(broker, help)
	// Soak itself starts the others: the docker driver those of its faults, the simulator its
	// workers, and shells the completion.
	root.AddCommand(e.inner("sidecar", sidecar.Main), e.inner(docker.ThawCommand, docker.Thaw), e.inner(undo.Command, undo.Main), e.inner("relay", tunnel.RelayMain), e.inner("hop", func(args []string, stdin io.Reader, _, stderr io.Writer) int {
		return tunnel.HopMain(args, e.getenv, stdin, stderr)
	}), e.inner(meter.Command, meter.Main), e.inner(nodedisk.Command, nodedisk.Main), simWorkerCommand(e), childRunCommand(e), jobPodCommand(e))
	return root
}

// inner is a command that reads its arguments itself, and that the help does not show.
func (e *env) inner(name string, main func(args []string, stdin io.Reader, stdout, stderr io.Writer) int) *cobra.Command {
	return &cobra.Command{Use: name, Hidden: true, DisableFlagParsing: true, Run: func(_ *cobra.Command, args []string) {
		e.exit = main(args, os.Stdin, e.stdout, e.stderr)
	}}
}

// laterCommands are reserved for later versions. Naming them here gives a clear answer to them.
var laterCommands = []string{"serve"}

// Main runs the command line args (the program's name first) and returns the exit code.
func Main(args []string, stdout, stderr io.Writer, getenv func(string) string) int {
	e := &env{args: args, stdout: stdout, stderr: stderr, getenv: getenv}
	if runtime.GOOS == "windows" {
		return e.fail(usage("soak does not run on Windows", "run it inside WSL2, where it is a Linux program"))
	}
	defer func() {
		if e.stop != nil {
			e.stop.close()
		}
	}()
	root := e.commands()
	e.words = commandFirst(root, args[min(1, len(args)):])
	root.SetArgs(e.words)
	command, err := root.ExecuteC()
	if err != nil && !e.hasBegun {
		e.withdrawUnparsedOnError(command)
	}
	if overload, is := e.overload(); is && (err == nil || errors.Is(err, context.Canceled)) {
		defer e.withdrawVerdict(overload.withHint())
		return stronger(e.exit, e.fail(overload.withHint()))
	}
	if err != nil {
		defer e.withdrawVerdict(err)
	} else if e.stop != nil && e.stop.asked() {
		defer e.withdrawVerdict(errors.New("it was interrupted"))
	}
	if err == nil {
		err = e.broken
	}
	if e.stop != nil && e.stop.asked() && errors.Is(err, context.Canceled) { // as during a download
		return e.stop.code()
	}
	if err != nil && slices.Contains(e.words, "--bisect") && e.words[0] == "reproduce" {
		e.fail(err)
		return exitAbort // a misspelt flag must not pass for a bad commit
	}
	if err != nil {
		return e.fail(err)
	}
	return e.exit
}

// commandFirst puts the commands' words before the flags that stand before them.
func commandFirst(c *cobra.Command, args []string) []string {
	for i, word := range args {
		if at := slices.IndexFunc(c.Commands(), func(sub *cobra.Command) bool { return sub.Name() == word || sub.HasAlias(word) }); at >= 0 {
			sub := c.Commands()[at]
			return append([]string{sub.Name()}, commandFirst(sub, slices.Concat(args[:i], args[i+1:]))...)
		}
		if !strings.HasPrefix(args[0], "-") {
			break
		}
	}
	return append([]string{}, args...) // cobra takes nil for the program's own arguments
}

// program is how a person calls this program: what hints and reproduce lines begin with.
func (e *env) program() []string {
	if len(e.args) == 0 {
		return []string{"soak"}
	}
	name := e.args[0]
	// `go run` builds into a folder of its own that is gone afterwards.
	if strings.Contains(filepath.ToSlash(name), "/go-build") {
		return []string{"go", "run", "./cmd/soak"}
	}
	return []string{name}
}
