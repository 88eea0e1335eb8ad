package cli

import "github.com/spf13/cobra"

func completionCommand(e *env) *cobra.Command {
	shells := []string{"bash", "zsh", "fish"}
	c := e.command("completion bash|zsh|fish", "print a script for completion in a shell", "Print a script that completes this program's words in a shell:\n"+
		"    source <(soak completion bash)\n    source <(soak completion zsh)\n    soak completion fish | source\n"+
		"Bash needs the package bash-completion.", 1, 1, nil)
	c.ValidArgs = shells
	c.RunE = func(_ *cobra.Command, args []string) error {
		switch args[0] {
		case "bash":
			return e.wrote(c.Root().GenBashCompletionV2(e.stdout, true))
		case "zsh":
			return e.wrote(c.Root().GenZshCompletion(e.stdout))
		case "fish":
			return e.wrote(c.Root().GenFishCompletion(e.stdout, true))
		}
		return unknown("shell", args[0], shells)
	}
	return c
}
