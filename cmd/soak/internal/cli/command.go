package cli

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"soak/cmd/soak/internal/show"
)

// command makes a command. use is its usage line behind "soak ". It takes between least and most
// arguments; most < 0: any number.
func (e *env) command(use, short, long string, least, most int, run func(fs *pflag.FlagSet) (exit int, err error)) *cobra.Command {
	c := &cobra.Command{Use: use, Short: short, Long: long}
	c.Flags().SortFlags = false
	c.Args = func(_ *cobra.Command, args []string) error {
		hint := helpOf(c) + " shows how it is called"
		switch n := len(args); {
		case n > 0 && n < least:
			return usage(fmt.Sprintf("%s needs %d arguments and has %d", c.CommandPath(), least, n), hint)
		case n < least:
			return usage(c.CommandPath()+" needs an argument", hint)
		case most >= 0 && lacksConfigFlag(c.Flags(), args, most):
			return usage(fmt.Sprintf("%s does not take %q: --config takes one file", c.CommandPath(), args[n-1]), oneConfigEach)
		case most >= 0 && n > most:
			return usage(fmt.Sprintf("%s does not take %q", c.CommandPath(), args[most]), hint)
		}
		return nil
	}
	c.RunE = func(*cobra.Command, []string) (err error) {
		e.hasBegun = true
		e.exit, err = run(c.Flags())
		return err
	}
	return c
}

// group makes a command that only has others below it.
func (e *env) group(use, short, long string) *cobra.Command {
	c := &cobra.Command{Use: use, Short: short, Long: long, DisableFlagParsing: true, Args: cobra.ArbitraryArgs}
	c.RunE = func(_ *cobra.Command, args []string) error {
		known := names(c)
		list := helpOf(c) + " lists the commands"
		switch {
		case len(args) == 0 && c.HasParent():
			return usage(c.CommandPath()+" needs to know what to do: "+strings.Join(known, ", "), list)
		case len(args) == 0:
			fmt.Fprint(e.stderr, e.helpText(c))
			e.exit = exitUsage
			return nil
		case args[0] == "-h" || args[0] == "--help":
			return pflag.ErrHelp
		case strings.HasPrefix(args[0], "-"):
			return usage(fmt.Sprintf("the flag %s stands where a command is expected", args[0]), list)
		case slices.Contains(laterCommands, args[0]):
			return usage("the command "+args[0]+" is not in this version", "soak help lists what there is; CHANGELOG.md says what each version brings")
		case !c.HasParent() && notCommands[args[0]] != "":
			return usage("unknown command "+quoted(args[0]), notCommands[args[0]])
		}
		_, path, _ := strings.Cut(c.CommandPath()+" "+args[0], " ")
		return usage("unknown command "+quoted(path), didYouMean(args[0], known, list))
	}
	return c
}

// notCommands lead from the words that people try to the commands that do such work.
var notCommands = map[string]string{
	"search":       "soak probe --search 10m searches for unknown bugs; soak hunt does that and more",
	"extremes":     "soak campaign --extremes tries extreme settings; soak hunt does that and more",
	"sweep":        "soak campaign --extremes or --crash-points makes a sweep; soak hunt makes both",
	"crash-points": "soak campaign --crash-points tries them; soak hunt does that and more",
	"bisect":       "git bisect run soak reproduce RUN --bisect finds the commit of a failure",
}

// helpOf is the command that prints a command's help.
func helpOf(c *cobra.Command) string { return strings.Replace(c.CommandPath(), "soak", "soak help", 1) }

// names gives the commands below c that the help shows.
func names(c *cobra.Command) []string {
	var known []string
	for _, sub := range c.Commands() {
		if !sub.Hidden {
			known = append(known, sub.Name())
		}
	}
	return known
}

func helpCommand(root *cobra.Command) *cobra.Command {
	return &cobra.Command{
		Use: "help [COMMAND]", Aliases: []string{"-h", "--help"}, Short: "print this, or a command's flags", DisableFlagParsing: true,
		ValidArgsFunction: func(*cobra.Command, []string, string) ([]string, cobra.ShellCompDirective) {
			return names(root), cobra.ShellCompDirectiveNoFileComp
		},
		RunE: func(_ *cobra.Command, args []string) error {
			if len(args) == 0 || args[0] == "help" || strings.HasPrefix(args[0], "-") {
				return root.Help()
			}
			root.SetArgs(append(args, "--help"))
			return root.Execute()
		},
	}
}

// pageWidth is how wide the texts of the help are where no terminal says it.
const pageWidth = 120

// helpText says what a command is for and how it is called, and lists its flags or commands.
func (e *env) helpText(c *cobra.Command) string {
	columns := e.style().Columns
	var b strings.Builder
	page := func(text string) {
		for line := range strings.SplitSeq(text, "\n") {
			fmt.Fprintln(&b, strings.Join(show.Fold(line, cmp.Or(columns, pageWidth)), "\n"))
		}
	}
	page(c.Long)
	fmt.Fprintf(&b, "\nusage: %s\n", usageLine(c))
	if items := helpItems(c); len(items) > 0 {
		lines := listUnder(show.Style{ASCII: true, Columns: columns}, sectionsOf(c, items), items)
		fmt.Fprintf(&b, "\n%s\n", strings.Join(lines, "\n"))
	}
	if c.Example != "" {
		fmt.Fprintln(&b)
		page(c.Example)
	}
	return b.String()
}

// helpItems gives the flags and commands that a command's help lists.
func helpItems(c *cobra.Command) []item {
	items := flagItems(c.Flags())
	for _, sub := range c.Commands() {
		if !sub.Hidden {
			use, _, _ := strings.Cut(sub.Use, " [FLAGS]")
			items = append(items, item{sub.Name(), "  " + use, sub.Short})
		}
	}
	return items
}

func (e *env) help(c *cobra.Command, _ []string) {
	if slices.Contains(e.args, "-h") && !slices.Contains(e.args, "--help") {
		e.print("%s", shortHelp(c))
		return
	}
	e.print("%s", e.helpText(c))
}
