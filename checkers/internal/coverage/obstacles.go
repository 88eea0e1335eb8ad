package coverage

import (
	"slices"

	"soak/history"
)

// decisiveObstacles keep a run from holding. Of many lockouts, the first says enough.
func decisiveObstacles(run *history.Run) (missing []string) {
	var kinds []history.ObstacleKind
	for _, o := range run.Obstacles {
		if o.Decisive() && !(o.Kind == history.ObstacleLockout && slices.Contains(kinds, o.Kind)) {
			missing, kinds = append(missing, o.What), append(kinds, o.Kind)
		}
	}
	return missing
}
