package jobs

import (
	"fmt"
	"strconv"
	"strings"

	"soak/internal/text/english"
)

// MostUnits is how many indexes Kubernetes allows a Job that counts failures by index.
const MostUnits = 100_000

// formatNumbers writes ascending numbers as a Job's status does: "1,3-5".
func formatNumbers(numbers []int) string {
	return strings.Join(english.Ranges(numbers), ",")
}

func parseNumbers(text string) ([]int, error) {
	if text == "" {
		return nil, nil
	}
	var numbers []int
	for part := range strings.SplitSeq(text, ",") {
		from, to, isRange := strings.Cut(part, "-")
		if !isRange {
			to = from
		}
		first, errFirst := strconv.ParseUint(from, 10, 31)
		last, errLast := strconv.ParseUint(to, 10, 31)
		ascends := first <= last && (len(numbers) == 0 || int(first) > numbers[len(numbers)-1])
		if errFirst != nil || errLast != nil || !ascends || len(numbers)+int(last-first) >= MostUnits {
			return nil, fmt.Errorf("%.40q is no ascending list of at most %d numbers", text, MostUnits)
		}
		for n := first; n <= last; n++ {
			numbers = append(numbers, int(n))
		}
	}
	return numbers, nil
}
