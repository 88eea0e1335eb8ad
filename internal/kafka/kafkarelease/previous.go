package kafkarelease

import "fmt"

// lastPatches are the releases from which most people upgrade, by the minor release after them.
var lastPatches = map[string]string{
	"3.4": "3.3.2", "3.5": "3.4.1", "3.6": "3.5.2", "3.7": "3.6.2", "3.8": "3.7.2", "3.9": "3.8.1",
	"4.0": "3.9.2", "4.1": "4.0.1", "4.2": "4.1.2", "4.3": "4.2.1", "4.4": "4.3.1",
}

// Previous is a release of the minor version before a checked one; "" if Soak can start none.
func Previous(version string) string {
	var major, minor int
	_, _ = fmt.Sscanf(version, "%d.%d", &major, &minor) // it is checked
	if known := lastPatches[fmt.Sprintf("%d.%d", major, minor)]; known != "" {
		return known
	}
	if minor == 0 || Before(version, 3, 4) {
		return ""
	}
	return fmt.Sprintf("%d.%d.0", major, minor-1)
}
