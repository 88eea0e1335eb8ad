package runspec

import (
	"errors"
	"io"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/pflag"
)

// Parse reads the command that a run has recorded, with its program. The command may be anybody's:
// a word becomes the value of a field, or nothing. ok is false unless it is a `soak run` or a
// `soak app` that some release would have taken.
func Parse(command []string) (s Spec, ok bool) { return parse(command, func(_, _ string) {}) }

// FlagsOf lists the names and values of a command's flags as Parse reads them, in their order.
func FlagsOf(command []string) (flags [][2]string) {
	parse(command, func(name, value string) { flags = append(flags, [2]string{name, value}) })
	return flags
}

func parse(command []string, visit func(name, value string)) (s Spec, ok bool) {
	at := slices.IndexFunc(command, func(word string) bool { return word == "run" || word == "app" })
	if at < 1 || at > 1 && !strings.HasPrefix(command[1], "-") || strings.HasPrefix(command[1], "-test.") {
		return Spec{}, false
	}
	ofApp := command[at] == "app"
	fs := pflag.NewFlagSet("", pflag.ContinueOnError)
	fs.SetOutput(io.Discard)
	for _, o := range s.options(ofApp) {
		set := o.set
		switch o.name {
		case "nodes":
			set = s.setNodes
		case "to":
			set = func(text string) error { return o.set(ToPair(text)) }
		}
		if o.field.Kind() == reflect.Bool {
			fs.BoolFunc(o.name, "", set)
		} else {
			fs.Func(o.name, "", set)
		}
	}
	ignoreOutput(fs)
	err := fs.ParseAll(slices.Concat(command[1:at], command[at+1:]), func(f *pflag.Flag, value string) error {
		visit(f.Name, value)
		return fs.Set(f.Name, value)
	})
	if err != nil {
		return Spec{}, false
	}
	switch {
	case ofApp && fs.NArg() > 0 && fs.ArgsLenAtDash() == 0:
		s.App.Command = fs.Args()
	case !ofApp && fs.NArg() <= 1:
		s.Scenario = fs.Arg(0)
	default:
		return Spec{}, false
	}
	return s, true
}

// ignoreOutput adds the flags that do not change a run, and the other names of --bootstrap.
func ignoreOutput(fs *pflag.FlagSet) {
	for _, name := range []string{"out", "repeat", "metrics-addr", "known"} {
		fs.String(name, "", "")
	}
	fs.Bool("json", false, "")
	fs.Bool("coverage", false, "")
	fs.BoolP("quiet", "q", false, "")
	fs.BoolP("verbose", "v", false, "")
	fs.SetNormalizeFunc(KafkaNames)
}

// KafkaNames lets --bootstrap have the names that Kafka's own tools give it.
func KafkaNames(_ *pflag.FlagSet, name string) pflag.NormalizedName {
	if name == "bootstrap-server" || name == "bootstrap-servers" {
		return "bootstrap"
	}
	return pflag.NormalizedName(name)
}

// ToPair reads the value 4.4.0 of --to as release=4.4.0.
func ToPair(text string) string {
	if strings.IndexAny(text, "0123456789") == 0 && !strings.Contains(text, "=") {
		return "release=" + text
	}
	return text
}

// setNodes takes a number, or the file of --commands.
func (s *Spec) setNodes(text string) error {
	if n, err := strconv.Atoi(text); err == nil {
		s.Shape.Nodes = n
	} else {
		s.Cluster.NodesFile = text
	}
	return nil
}

// Replace gives an option of an application's test other values, as its flag takes them.
func (s *Spec) Replace(flag string, values []string) error {
	options := s.options(true)
	i := slices.IndexFunc(options, func(o option) bool { return o.name == flag })
	if i < 0 {
		return errors.New("there is no such flag")
	}
	options[i].field.SetZero()
	for _, text := range values {
		if err := options[i].set(text); err != nil {
			return err
		}
	}
	return nil
}

// set takes one use of the flag.
func (o option) set(text string) (err error) {
	switch field := o.field.Addr().Interface().(type) {
	case *bool:
		*field, err = strconv.ParseBool(text)
	case *time.Duration:
		*field, err = time.ParseDuration(text)
	case **uint64:
		*field = new(uint64)
		**field, err = strconv.ParseUint(text, 0, 64)
	case *int, *int32, *int16:
		var n int64
		n, err = strconv.ParseInt(text, 0, o.field.Type().Bits())
		o.field.SetInt(n)
	case *[]string:
		values := []string{text}
		if o.csv {
			err = readAs(text, func(fs *pflag.FlagSet) { fs.StringSliceVar(&values, "x", nil, "") })
		}
		*field = append(*field, values...)
	case *map[string]string:
		name, value, isPair := strings.Cut(text, "=")
		pairs := map[string]string{name: value}
		if o.csv {
			err = readAs(text, func(fs *pflag.FlagSet) { fs.StringToStringVar(&pairs, "x", nil, "") })
		} else if !isPair {
			err = errors.New("want NAME=VALUE")
		}
		if *field == nil {
			*field = map[string]string{}
		}
		maps.Copy(*field, pairs)
	default:
		o.field.SetString(text)
	}
	return err
}

// readAs has pflag read a value, so that commas and quotes mean what they do on the command line.
func readAs(text string, defineX func(*pflag.FlagSet)) error {
	fs := pflag.NewFlagSet("", pflag.ContinueOnError)
	defineX(fs)
	return fs.Set("x", text)
}
