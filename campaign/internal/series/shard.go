package series

import (
	"os"

	"soak/internal/input/shard"
	"soak/internal/text/hinted"
)

// Shard is the manifest of a series that is one of several shards. The zero value is a whole
// series, and writes nothing.
type Shard struct {
	Manifest shard.Manifest
	Dir      string
	Details  any // what else the merge needs, as JSON can hold it
}

// Begin marks the shard as unfinished. If it is killed, the merge will not take it for complete.
func (s Shard) Begin() error { return s.Manifest.Write(s.Dir, s.Details) }

// End marks the shard as finished, unless its runs have ended with an error or were stopped. It
// returns that error. The journal must be closed, as the manifest notes its size.
func (s Shard) End(err error, stopped bool) error {
	if err != nil || stopped {
		return err
	}
	s.Manifest.Finished = true
	return s.Manifest.Write(s.Dir, s.Details)
}

// Merge makes the folder dir of a merged series, and calls take with each shard.
func Merge(set *shard.Set, dir string, take func(shard.Stored) error) error {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return &hinted.Problem{Msg: "making the merged folder", Err: err, Hint: "choose another with --out DIR"}
	}
	for _, s := range set.Shards {
		if err := take(s); err != nil {
			return err
		}
	}
	return nil
}
