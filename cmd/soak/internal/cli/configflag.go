package cli

import "github.com/spf13/pflag"

// configValue joins the files of a repeated --config, as commas do.
type configValue struct{ files *string }

func (v configValue) String() string { return *v.files }
func (v configValue) Type() string   { return "string" }

func (v configValue) Set(file string) error {
	if *v.files != "" && file != "" {
		file = *v.files + "," + file
	}
	*v.files = file
	return nil
}

func configFlag(fs *pflag.FlagSet, files *string, help string) {
	fs.Var(configValue{files}, "config", help)
}
