package released

import (
	"archive/zip"
	"os"
	"path/filepath"
	"testing"

	"soak/campaign"
	"soak/campaign/gate"
	"soak/internal/input/shard"
)

// unzip returns a new folder with the files of an archive.
func unzip(t *testing.T, release, archive string) string {
	t.Helper()
	z, err := zip.OpenReader(filepath.Join(release, archive))
	if err != nil {
		t.Fatal(err)
	}
	defer z.Close()
	dir := t.TempDir()
	if err := os.CopyFS(dir, z); err != nil {
		t.Fatal(err)
	}
	return dir
}

// shardsIn finds the two shards with a name.
func shardsIn(t *testing.T, dir, name string) *shard.Set {
	t.Helper()
	set, err := shard.Find([]string{filepath.Join(dir, name+"-1"), filepath.Join(dir, name+"-2")})
	if err != nil || len(set.Shards) != 2 || set.Lacking() != "" {
		t.Fatalf("%+v, %v", set, err)
	}
	for _, s := range set.Shards {
		isWhole(t, contents(t, s.Dir, shard.File), s.Manifest)
	}
	return set
}

func TestTheShardsOfAGateMerge(t *testing.T) {
	merged, err := gate.Merge(shardsIn(t, unzip(t, sixth, "shards.zip"), "gate"), t.TempDir(), nil)
	if err != nil {
		t.Fatal(err)
	}
	if merged.Exit != 0 || len(merged.Folders()) != 2 {
		t.Errorf("%+v", merged.Result)
	}
	if len(merged.Known) != 1 || merged.Known[0].Runs != 1 {
		t.Errorf("its known failures are %+v", merged.Known)
	}
	for _, folder := range merged.Folders() {
		f, err := merged.Run(folder)
		if err != nil {
			t.Fatal(err)
		}
		opensWhole(t, f)
	}
}

func TestTheShardsOfACampaignMerge(t *testing.T) {
	_, tally, err := campaign.MergeShards(shardsIn(t, unzip(t, sixth, "shards.zip"), "campaign"), t.TempDir(), campaign.Known{})
	if err != nil || tally.Seeds != 3 || tally.Failed != 0 {
		t.Errorf("%+v, %v", tally, err)
	}
}
