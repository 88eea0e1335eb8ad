package cli

import (
	"compress/gzip"
	"io"
	"os"
	"runtime"
	"strings"

	"soak/run"
)

// kernelOption says whether the running kernel has what an option of its build brings, as far as that can be seen without
// privileges: the module is loaded, or the kernel's build says so.
func kernelOption(option, module string) string {
	if runtime.GOOS != "linux" {
		return "in the daemon's virtual machine, not checked" // whose kernel containers run on
	}
	if _, err := os.Stat("/sys/module/" + module); err == nil {
		return "yes"
	}
	config, err := kernelConfig()
	if err != nil {
		return "unknown: the kernel's build cannot be read"
	}
	for line := range strings.SplitSeq(string(config), "\n") {
		switch line {
		case option + "=y":
			return "yes"
		case option + "=m":
			return "yes, as a module"
		}
	}
	return "no"
}

func kernelConfig() ([]byte, error) {
	f, err := os.Open("/proc/config.gz")
	if err != nil {
		return os.ReadFile("/boot/config-" + run.Machine().Kernel)
	}
	defer f.Close()
	z, err := gzip.NewReader(f)
	if err != nil {
		return nil, err
	}
	return io.ReadAll(z)
}
