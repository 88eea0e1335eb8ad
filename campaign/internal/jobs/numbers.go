package jobs

import (
	"fmt"
	"strconv"
	"strings"
)

// MostUnits is how many indexes Kubernetes allows a Job that counts failures by index.
const MostUnits = 100_000

// formatNumbers writes ascending numbers as a Job's status does: "1,3-5".
func formatNumbers(numbers []int) string {
	var parts []string
	for i := 0; i < len(numbers); i++ {
		first := i
		for i+1 < len(numbers) && numbers[i+1] == numbers[i]+1 {
			i++
		}
		part := strconv.Itoa(numbers[first])
		if i > first {
			part += "-" + strconv.Itoa(numbers[i])
		}
		parts = append(parts, part)
	}
	return strings.Join(parts, ",")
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
