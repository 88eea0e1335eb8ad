package configfile

import (
	"cmp"
	"context"
	"errors"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/compose-spec/compose-go/v2/dotenv"
	"github.com/compose-spec/compose-go/v2/interpolation"
	"github.com/compose-spec/compose-go/v2/loader"
	"github.com/compose-spec/compose-go/v2/template"
	"github.com/compose-spec/compose-go/v2/tree"
	"github.com/compose-spec/compose-go/v2/types"
	"github.com/sirupsen/logrus"

	"soak/internal/input/userfile"
	"soak/internal/input/yamlfile"
)

// This file has compose-go load a project. The library gets no loader for remote files, and opens
// no local one that has not passed our limits.

const flattenHint = "docker compose config > whole.yaml writes one file with everything"

// composeModel is the part of a loaded project that decides about its brokers. An unset variable in
// any other part does no harm.
type composeModel struct {
	Services map[string]composeService `yaml:"services"`
	Volumes  map[string]struct {
		Name     string         `yaml:"name"`
		External any            `yaml:"external"`
		Options  map[string]any `yaml:"driver_opts"`
	} `yaml:"volumes"`
	Configs map[string]composeFile `yaml:"configs"`
	Secrets map[string]composeFile `yaml:"secrets"`
}

type composeFile struct {
	File    string `yaml:"file"`
	Content string `yaml:"content"`
}

type composeService struct {
	Image         string                      `yaml:"image"`
	Build         any                         `yaml:"build"`
	Entrypoint    types.StringList            `yaml:"entrypoint"`
	Command       types.StringList            `yaml:"command"`
	Environment   types.MappingWithEquals     `yaml:"environment"`
	EnvFiles      []types.EnvFile             `yaml:"env_file"`
	Volumes       []types.ServiceVolumeConfig `yaml:"volumes"`
	VolumesFrom   []string                    `yaml:"volumes_from"`
	Tmpfs         types.StringList            `yaml:"tmpfs"`
	Configs       []types.FileReferenceConfig `yaml:"configs"`
	Secrets       []types.FileReferenceConfig `yaml:"secrets"`
	Profiles      []string                    `yaml:"profiles"`
	Scale         any                         `yaml:"scale"`
	Hostname      string                      `yaml:"hostname"`
	ContainerName string                      `yaml:"container_name"`
	NetworkMode   string                      `yaml:"network_mode"`
	ExtraHosts    any                         `yaml:"extra_hosts"`
	Networks      map[string]struct {
		Aliases []string `yaml:"aliases"`
	} `yaml:"networks"`
	Deploy struct {
		Replicas  any `yaml:"replicas"`
		Placement any `yaml:"placement"`
	} `yaml:"deploy"`
}

// project is one Compose project.
type project struct {
	composeModel
	paths  []string // its files, of which a later one overrides an earlier one
	folder string   // absolute; relative paths start there
	lookup lookupFunc
	env    types.Mapping // the variables of this machine, and those of .env

	filler     interpolator
	inCommands map[string]string // the variables that were put into commands
	folders    []string          // of all its files so far
	mentions   int               // of other files
	texts      map[string]string // by absolute path: all files that were read for it
}

// newProject reads the variables for a project in a folder. given replace .env, as with --env-file.
func newProject(first string, lookup lookupFunc, given variables) (*project, error) {
	p := &project{
		paths:      []string{first},
		folder:     filepath.Dir(absolute(first)),
		env:        types.Mapping{},
		inCommands: map[string]string{},
		texts:      map[string]string{},
	}
	p.folders, p.lookup = []string{p.folder}, either(lookup, p.env.Resolve)
	for _, entry := range os.Environ() {
		name, _, _ := strings.Cut(entry, "=")
		if text, is := lookup(name); is {
			p.env[name] = text
		}
	}
	defaults := types.Mapping{}
	for name := range given {
		if text, is := given.lookup(name); is {
			defaults[name] = text
		}
	}
	list, _ := lookup("COMPOSE_ENV_FILES")
	for file := range strings.SplitSeq(cmp.Or(list, ".env"), ",") {
		if !filepath.IsAbs(file) {
			file = filepath.Join(p.folder, file)
		}
		if len(given) > 0 || (list == "" && !isFile(file)) {
			continue
		}
		if _, err := p.readEnvFile(types.EnvFile{Path: file, Required: true}, defaults, p.lookup); err != nil {
			return nil, err
		}
	}
	p.env.Merge(defaults)
	return p, nil
}

// load merges the files. given has those that were read before, as a pipe can be read only once.
// Unless strict, it does not check them against Compose's schema.
func (p *project) load(paths []string, given map[string][]byte, strict bool) (err error) {
	p.paths = paths
	details := types.ConfigDetails{WorkingDir: p.folder, Environment: p.env}
	for _, path := range paths {
		raw, isGiven := given[path]
		if !isGiven {
			raw, err = p.read(path)
		}
		if err != nil {
			return problem(paths[0], flattenHint, "%v", err)
		}
		p.texts[absolute(path)] = decode(raw)
		if text, err := userfile.Text(raw); err == nil {
			raw = []byte(text)
		}
		details.ConfigFiles = append(details.ConfigFiles, types.ConfigFile{Filename: absolute(path), Content: raw})
	}
	err = p.loadModel(details, strict)
	if err != nil && strict && p.filler.hasMarks { // the schema may refuse a mark
		err = p.loadModel(details, false)
	}
	if own, is := errors.AsType[*yamlfile.Error](err); is {
		return own
	}
	if err != nil {
		return p.refusal(strings.Join(paths, ","), err)
	}
	if len(p.Services) > mostNodes {
		return problem(paths[0], "", "it has more than %d services", mostNodes)
	}
	return nil
}

func (p *project) loadModel(details types.ConfigDetails, strict bool) (err error) {
	defer func() {
		if recover() != nil { // the library trusts some fields to have their type
			err = errors.New("a field has the wrong type")
		}
	}()
	model, err := loader.LoadModelWithContext(context.Background(), details, func(o *loader.Options) {
		name, _ := p.lookup("COMPOSE_PROJECT_NAME")
		o.SetProjectName(cmp.Or(loader.NormalizeProjectName(cmp.Or(name, filepath.Base(p.folder))), "default"), name != "")
		o.SkipValidation, o.SkipNormalization = !strict, true
		o.Interpolate.TypeCastMapping = p.casts(o.Interpolate.TypeCastMapping)
		o.Interpolate.Substitute = func(text string, ofProject template.Mapping) (string, error) {
			return p.filler.substitute(text, either(p.lookup, lookupFunc(ofProject)))
		}
	})
	if err != nil {
		return err
	}
	p.composeModel = composeModel{}
	return loader.Transform(model, &p.composeModel)
}

// usedMark follows the value of a variable, and is followed by the variables that were put into it.
// So these stay with the value while the library merges.
const usedMark = "\x00"

// casts are what the library calls with each text that it has just filled in, by the text's place.
func (p *project) casts(usual map[tree.Path]interpolation.Cast) map[tree.Path]interpolation.Cast {
	casts := map[tree.Path]interpolation.Cast{}
	for path, cast := range usual {
		casts[path] = func(text string) (any, error) {
			if unsetMark.MatchString(text) {
				return text, nil
			}
			return cast(text)
		}
	}
	casts["services.*.ports.[]"] = func(string) (any, error) { return "1", nil } // no rule needs them
	casts["services.*.environment.*"] = func(text string) (any, error) {
		if p.filler.used != nil {
			text += usedMark + strings.Join(p.filler.used, ",")
		}
		return text, nil
	}
	for _, path := range []tree.Path{"command", "command.[]", "entrypoint", "entrypoint.[]"} {
		casts["services.*."+path] = func(text string) (any, error) {
			for _, name := range p.filler.used {
				p.inCommands[name], _ = p.lookup(name)
			}
			return text, nil
		}
	}
	for _, path := range []tree.Path{"include.[]", "include.[].path", "include.[].path.[]", "include.[].project_directory", "services.*.extends.file"} {
		casts[path] = func(name string) (any, error) { return name, p.admit(name, false) }
	}
	for _, path := range []tree.Path{"include.[].env_file", "include.[].env_file.[]"} {
		casts[path] = func(name string) (any, error) { return name, p.admit(name, true) }
	}
	return casts
}

var remoteName = regexp.MustCompile(`^(\w+://|git@|github\.com/)`)

// admit checks a file or folder that the library is about to open. The library does not say at
// which folder the name starts, so each one so far is tried.
func (p *project) admit(name string, isEnv bool) error {
	p.mentions++
	switch named := filledValue(name, nil); {
	case named.err != nil:
		return problem(p.paths[0], flattenHint, "the name of a file that it includes or extends: %v", named.err)
	case remoteName.MatchString(name):
		return problem(p.paths[0], flattenHint, "it includes or extends a remote file, and Soak fetches none")
	case p.mentions > 4*mostNodes || len(p.texts) > mostNodes || len(p.folders) > mostNodes:
		return problem(p.paths[0], flattenHint, "it is made of more than %d files", mostNodes)
	}
	for _, folder := range p.folders {
		path := name
		if !filepath.IsAbs(name) {
			path = filepath.Join(folder, name)
		}
		info, err := os.Stat(path)
		_, seen := p.texts[path]
		switch {
		case err != nil, seen:
		case isEnv:
			_, err := p.readEnvFile(types.EnvFile{Path: path}, types.Mapping{}, p.lookup)
			if err != nil {
				return err
			}
		case info.IsDir():
			if err := p.admitFolder(path); err != nil {
				return err
			}
		default:
			if _, err := p.read(path); err != nil {
				return problem(p.paths[0], flattenHint, "%v", err)
			}
			if err := p.admitFolder(filepath.Dir(path)); err != nil {
				return err
			}
		}
	}
	return nil
}

// admitFolder checks the .env of what may be an included project.
func (p *project) admitFolder(folder string) error {
	if slices.Contains(p.folders, folder) {
		return nil
	}
	p.folders = append(p.folders, folder)
	if file := filepath.Join(folder, ".env"); isFile(file) {
		return p.admit(file, true)
	}
	return nil
}

func (p *project) read(path string) ([]byte, error) {
	raw, err := readSettings(p.shown(absolute(path)))
	if err == nil {
		p.texts[absolute(path)] = decode(raw)
	}
	return raw, err
}

// shown is an absolute path as the user would write it.
func (p *project) shown(path string) string {
	below, err := filepath.Rel(p.folder, path)
	if err != nil || filepath.IsAbs(p.paths[0]) {
		return path
	}
	return filepath.Join(filepath.Dir(p.paths[0]), below)
}

var variableName = regexp.MustCompile(`\$\{?([A-Za-z_]\w*)`)

// readEnvFile adds a file's variables to vars. It returns those that the file assigns, each with
// the variables that its value names.
func (p *project) readEnvFile(f types.EnvFile, vars types.Mapping, lookup lookupFunc) (map[string][]string, error) {
	_, err := p.read(f.Path)
	if errors.Is(err, fs.ErrNotExist) && !bool(f.Required) {
		return nil, nil
	}
	if err != nil {
		return nil, problem(p.paths[0], flattenHint, "env_file: %v", err)
	}
	text, named, current := p.texts[absolute(f.Path)], map[string][]string{}, ""
	if err := p.filler.charge(text); err != nil {
		return nil, p.refusal(p.shown(f.Path), err)
	}
	for line := range strings.Lines(text) {
		if m := assignment.FindStringSubmatch(line); m != nil {
			current, named[m[1]] = m[1], nil
		}
		if f.Format == "raw" { // neither quotes nor $ mean anything
			if name, value, is := strings.Cut(strings.TrimSpace(line), "="); is {
				vars[name] = value
			}
			continue
		}
		for _, m := range variableName.FindAllStringSubmatch(comment.ReplaceAllString(line, ""), -1) {
			named[current] = append(named[current], m[1])
		}
	}
	if f.Format == "raw" {
		return named, nil
	}
	resolve := p.filler.marking(text, either(lookup, vars.Resolve))
	err = dotenv.ParseWithFormat(strings.NewReader(text), "", vars, resolve, f.Format)
	if err = cmp.Or(err, p.filler.charge("")); err != nil {
		return nil, p.refusal(p.shown(f.Path), err)
	}
	return named, nil
}

// fileWith names the last file that has a text, as the origin of a value. Of the files that were
// given, one that has the service comes first.
func (p *project) fileWith(service, text string) string {
	if len(p.texts) == 1 {
		return p.paths[0]
	}
	backward := slices.Clone(p.paths)
	slices.Reverse(backward)
	for _, path := range backward {
		if has := p.texts[absolute(path)]; strings.Contains(has, service) && strings.Contains(has, text) {
			return path
		}
	}
	for _, path := range slices.Sorted(maps.Keys(p.texts)) {
		if strings.Contains(p.texts[path], text) {
			return p.shown(path)
		}
	}
	return p.paths[0]
}

// unknownField follows the path of a service's field that the library's schema lacks.
const unknownField = " false schema"

// plainCause matches the parts of the library's errors that have names, and no values.
var plainCause = regexp.MustCompile(strings.Join([]string{
	`\S* ?additional properties '[\w.', -]+' not allowed`,
	`[\w.-]+` + unknownField,
	`\S+ must be (an? |one of )?[\w', ]+`,
	`\S+ missing propert(y|ies) '[\w', ]+'`,
	`cannot extend service .*`,
	`(services\[[\w.-]+\])?\S* ?environment variable [\w.-]+ +is declared with a trailing space`,
	`Circular reference|include cycle detected|empty compose file|a field has the wrong type`,
	`(open|stat) .*: (no such file or directory|permission denied)`,
	`invalid interpolation format for \S*\w`,
	`Invalid template|invalid spec|failed to cast to expected type|` + errTooLong.Error(),
	`required variable \w+ is missing a value`,
	`line \d+: (unexpected character|unterminated quoted value|key cannot contain a space|mapping key "[\w.<-]+" already defined)`,
	`[\w.\[\]-]+: unexpected type`,
	`line \d+`,
}, "|"))

func composeCause(err error) string {
	cause := strings.TrimSpace(plainCause.FindString(err.Error()))
	return cmp.Or(strings.Replace(cause, unknownField, " is no field of a service", 1), "a field is not valid")
}

func (p *project) refusal(path string, err error) error {
	cause := strings.ReplaceAll(composeCause(err), p.folder+string(filepath.Separator), "")
	return problem(path, "correct that; docker compose config says more", "Compose refuses it: %s", cause)
}

func isFile(path string) bool {
	info, err := os.Stat(path)
	return err == nil && !info.IsDir()
}

var composeLog sync.Mutex

// silenceCompose drops the warnings that the library writes to the global logger of logrus, until
// restore is called. They can quote values.
func silenceCompose() (restore func()) {
	composeLog.Lock()
	out := logrus.StandardLogger().Out
	logrus.SetOutput(io.Discard)
	return func() {
		logrus.SetOutput(out)
		composeLog.Unlock()
	}
}
