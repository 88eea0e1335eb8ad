package cli

import (
	"github.com/spf13/pflag"

	"soak/internal/input/shard"
)

func shardFlag(fs *pflag.FlagSet, what string) {
	fs.String("shard", "", "make only each Nth "+what+", from the Ith on, as in 2/8; soak merge joins the shards")
}

// shardOf reads --shard, and refuses the flags that do not go with it.
func shardOf(fs *pflag.FlagSet, on *onFlags) (whole shard.Part, _ error) {
	switch {
	case !fs.Changed("shard"):
		return whole, nil
	case on.pods():
		return whole, usage("--shard does not go with --on kubernetes, whose pods share the work already", "leave out one of them")
	case fs.Changed("failed"):
		return whole, usage("--shard does not go with --failed", "repeat the failed runs on one machine")
	}
	text := fs.Lookup("shard").Value.String()
	part, err := shard.Parse(text)
	if err != nil {
		return whole, usage("--shard "+quoted(text)+": "+err.Error(), "the first of four shards is --shard 1/4")
	}
	return part, nil
}

// shardExit is 0 unless a shard has found something or has broken down. Only the merge can tell
// whether all shards together prove enough.
func shardExit(part shard.Part, code int) int {
	if !part.Whole() && code == exitInconclusive {
		return exitHolds
	}
	return code
}
