package admin

import (
	"slices"
	"strings"

	"soak/history"
)

// Properties of a group, as runs store them. An offset's value is "OFFSET (METADATA)".
const (
	ofOffset = "offset of partition"
	ofEpoch  = "leader epoch of partition"
)

// completed adds to a fact what a server need not store beside a committed offset, unless it has
// shown that it does. The offset itself is still judged.
func (c *adminState) completed(f history.AdminFact, r *register) history.AdminFact {
	switch {
	case strings.HasPrefix(f.Property, ofEpoch):
		c.keepsEpochs = c.keepsEpochs || f.Value != ""
		if !c.keepsEpochs && r.value != "" && !c.Traits().Exact {
			f.Value, c.lackedEpoch = r.value, true
		}
	case strings.HasPrefix(f.Property, ofOffset) && f.Value != "":
		offset, bare := strings.CutSuffix(f.Value, "()")
		c.keepsMetadata = c.keepsMetadata || !bare
		if c.keepsMetadata || !c.Traits().MayDropCommitMetadata {
			break
		}
		for _, value := range slices.Concat([]string{r.value}, r.pending, r.past) {
			if strings.HasPrefix(value, offset) {
				c.Differ("OffsetFetch does not return a commit's metadata")
				f.Value = value
				break
			}
		}
	}
	return f
}
