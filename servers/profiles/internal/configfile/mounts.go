package configfile

import (
	"cmp"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"

	"soak/internal/input/localfile"
	"soak/workloads/connect/properties"
)

// This file reads the mounts of a Compose service, and finds its file of settings among them.

var mountedSettings = regexp.MustCompile(`(server|broker|controller|kafka)\.properties(:|$)|/mnt/shared/config/?$|/kafka/config(/kraft)?/?(:|$)`)

// mountsOf lists those of a service, the deepest first: it hides what the others have at its place.
func (p *project) mountsOf(s composeService) (mounts []mount) {
	volumes := s.Volumes
	for _, from := range s.VolumesFrom {
		name, _, _ := strings.Cut(from, ":")
		volumes = slices.Concat(volumes, p.Services[name].Volumes)
	}
	for _, v := range volumes {
		mounts = append(mounts, p.volumeMount(v))
	}
	addFiles := func(refs []types.FileReferenceConfig, declared map[string]composeFile, folder string) {
		for _, ref := range refs {
			target, f := cmp.Or(ref.Target, ref.Source), declared[ref.Source]
			if !path.IsAbs(target) {
				target = path.Join(folder, target)
			}
			mounts = append(mounts, mount{source: f.File, target: target, kind: boundPath, content: f.Content})
		}
	}
	addFiles(s.Configs, p.Configs, "/")
	addFiles(s.Secrets, p.Secrets, "/run/secrets")
	for _, entry := range s.Tmpfs {
		target, _, _ := strings.Cut(entry, ":")
		mounts = append(mounts, mount{target: target, kind: scratchVolume})
	}
	return deepestFirst(mounts)
}

func (p *project) volumeMount(v types.ServiceVolumeConfig) mount {
	m, declared := mount{source: v.Source, target: v.Target}, p.Volumes[v.Source]
	device, _ := declared.Options["device"].(string)
	switch {
	case v.Type == types.VolumeTypeTmpfs || declared.Options["type"] == "tmpfs":
		m.kind = scratchVolume
	case v.Source == "":
		m.kind = anonymousVolume
	case v.Type == types.VolumeTypeBind || strings.ContainsAny(v.Source, `/\$`):
		m.kind, m.outside = boundPath, p.isOutside(v.Source)
	case path.IsAbs(device) && strings.Contains(fmt.Sprint(declared.Options["o"]), "bind"):
		m.source, m.kind, m.outside = device, boundPath, p.isOutside(device)
	default:
		m.source = cmp.Or(declared.Name, v.Source)
		m.filled = declared.External != nil && declared.External != false || declared.Options != nil
		if v.Volume != nil {
			m.source = path.Join(m.source, v.Volume.Subpath)
		}
	}
	return m
}

// isOutside is false for a path that moves with the project. That includes $PWD, which is only
// where Soak happens to run.
func (p *project) isOutside(source string) bool {
	here, _ := p.lookup("PWD")
	byPWD := here != "" && isBelow(source, here) && strings.Contains(p.texts[absolute(p.paths[0])], "PWD")
	return !isBelow(source, p.folder) && !byPWD
}

// holdsNodeFile reports whether a mount is a single file with the settings of a node.
func holdsNodeFile(m mount) bool {
	name := path.Base(m.target)
	if m.kind != boundPath || !settingsPath.MatchString(m.target) {
		return false
	}
	if info, err := os.Stat(m.source); m.content != "" || err != nil || !info.Mode().IsRegular() {
		return isNodeFile(name, m.content)
	}
	raw, err := properties.ReadFile(m.source)
	return err == nil && isNodeFile(name, decode(raw))
}

// settingsPath finds the path of a file of properties, or of a template for one.
var settingsPath = regexp.MustCompile(`/[\w./-]+\.(properties|config|conf|cfg|template|tmpl|tpl)(\.\w+)?\b`)

// namedNodeFiles are the files with a node's settings that a command names in mounted folders.
func namedNodeFiles(command string, mounts []mount) (files []mount) {
	for _, name := range settingsPath.FindAllString(command, mostScripts) {
		folder, isMounted := mountOver(name, mounts)
		inside := strings.TrimPrefix(name, path.Clean(folder.target))
		file := mount{source: filepath.Join(folder.source, inside), target: name, kind: folder.kind}
		if isMounted && inside != "" && !slices.Contains(files, file) && holdsNodeFile(file) {
			files = append(files, file)
		}
	}
	return files
}

// withScripts appends the mounted scripts that a command names.
func (p *project) withScripts(command string, mounts []mount) string {
	whole := command
	for _, name := range scriptName.FindAllString(command, mostScripts) {
		if m, is := mountOver(name, mounts); is {
			if script, err := p.readMounted(m, name); err == nil {
				whole += "\n" + scriptComment.ReplaceAllString(decode(script.raw), "")
			}
		}
	}
	return whole
}

const mostScripts = 8

var (
	scriptName    = regexp.MustCompile(`/[\w./-]+\.sh\b`)
	scriptComment = regexp.MustCompile(`(?m)^[ \t]*#.*`)
)

// readMounted reads the file that a container has at a path, if the project shows it.
func (p *project) readMounted(m mount, inside string) (*containerFile, error) {
	if m.content != "" {
		text := unsetMark.ReplaceAllLiteralString(m.content, unknownPart)
		return &containerFile{name: inside, origin: p.paths[0], raw: []byte(text)}, nil
	}
	if name := filledValue(m.source, nil); name.err != nil {
		return nil, name.err
	}
	if m.kind != boundPath || m.source == "" {
		return nil, fmt.Errorf("the files do not show what is at %s", m.target)
	}
	file := filepath.Join(m.source, strings.TrimPrefix(inside, path.Clean(m.target)))
	raw, err := p.read(file)
	return &containerFile{name: inside, origin: p.shown(file), raw: raw}, err
}

// settingsOf finds the mounted file that Kafka starts with; nil if there is none. The notes say
// what is ignored or assumed. written are the volumes into which other services may put such a
// file.
func (p *project) settingsOf(s service, img image, written map[string]bool) (file *containerFile, notes []string, err error) {
	var guesses []*containerFile
	for _, m := range s.mounts {
		looksSo := mountedSettings.MatchString(m.source+":"+m.target) || holdsNodeFile(m)
		places, isSure := img.placesIn(m, s.mounts), true
		if places == nil && looksSo && img.mayRead(m.target) {
			places, isSure = usualPlacesIn(m), false
		}
		if m.kind != boundPath && !m.filled && !written[m.source] && (!img.direct || !isSure) {
			if looksSo && places != nil {
				notes = append(notes, fmt.Sprintf("the volume at %s holds no file of settings, as nothing in the files fills it", m.target))
			}
			continue
		}
		if places == nil && looksSo && m.kind == boundPath {
			notes = append(notes, img.ignores(m.target))
		}
		found, err := p.firstMounted(m, places)
		needed := isSure && img.direct
		if err != nil && (needed || looksSo && !(os.IsNotExist(err) && localfile.IsFolder(m.source))) {
			return nil, nil, problem(p.paths[0], "put it there, or give that file alone; or "+describeHint, "the service %s takes settings from a mounted file: %v", s.name, err)
		}
		if found != nil && isSure {
			file = cmp.Or(file, found)
		} else if found != nil {
			guesses = append(guesses, found)
		}
	}
	if file == nil && guesses == nil {
		for _, m := range namedNodeFiles(formatCommand.ReplaceAllString(s.command, ""), s.mounts) {
			if found, err := p.readMounted(m, m.target); err == nil {
				guesses = append(guesses, found)
			}
		}
	}
	switch {
	case file != nil || guesses == nil:
		return file, notes, nil
	case len(guesses) > 1:
		return nil, nil, problem(p.paths[0], "give the file that Kafka starts with alone; or name it after kafka-server-start.sh in the command",
			"the service %s mounts %s and %s, and only its image says which counts", s.name, guesses[0].name, guesses[1].name)
	}
	return guesses[0], append(notes, "Kafka starts with the mounted file "+guesses[0].name), nil
}

// firstMounted reads the first of these files that a mount has.
func (p *project) firstMounted(m mount, places []string) (*containerFile, error) {
	var first error
	for _, place := range places {
		file, err := p.readMounted(m, place)
		if err == nil {
			return file, nil
		}
		first = cmp.Or(first, err)
	}
	return nil, first
}

// usualPlacesIn are the paths at which a mount may have settings for an image that is not known.
func usualPlacesIn(m mount) []string {
	if plainFile.MatchString(path.Base(m.target)) || m.content != "" || isFile(m.source) {
		return []string{m.target}
	}
	return []string{path.Join(m.target, "server.properties"), path.Join(m.target, "kraft/server.properties")}
}
