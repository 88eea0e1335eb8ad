package properties

import (
	"fmt"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"soak/internal/kafka/harmless"
)

// reference is how Kafka's configuration providers are written: ${env:NAME}, ${file:PATH:KEY} and
// ${directory:PATH:FILE}.
var reference = regexp.MustCompile(`\$\{([^}:]+):(?:([^}]*):)?([^}:]*)\}`)

// providerClasses are the providers that come with Kafka, by the last part of their class name.
var providerClasses = map[string]string{
	"EnvVarConfigProvider":    "env",
	"FileConfigProvider":      "file",
	"DirectoryConfigProvider": "directory",
}

// Resolve replaces the references in all values. A file may give the providers names of its own, with
// config.providers.NAME.class; without that they are called env, file and directory. What no provider
// is called stays as it is: it may be part of a password.
func Resolve(p map[string]string, lookup func(string) (string, bool)) error {
	size := 0
	for _, key := range slices.Sorted(maps.Keys(p)) {
		if strings.HasPrefix(key, "config.providers") {
			continue
		}
		var failed error
		p[key] = trim(reference.ReplaceAllStringFunc(p[key], func(whole string) string {
			part := reference.FindStringSubmatch(whole)
			kind, err := kindOf(p, part[1])
			if failed != nil || err == nil && kind == "" {
				return whole
			}
			var found string
			if err == nil {
				found, err = provide(kind, part[2], part[3], lookup)
			}
			if size += len(found); size > maxSize {
				err = fmt.Errorf("references bring more than %d bytes into the file", maxSize)
			}
			if err != nil {
				failed = fmt.Errorf("%s: %w", key, err)
			}
			return found
		}))
		if failed != nil {
			return failed
		}
	}
	return nil
}

// kindOf finds what a file means by a provider's name: env, file, directory, or "" for none.
func kindOf(p map[string]string, name string) (string, error) {
	class := p["config.providers."+name+".class"]
	if class == "" {
		switch {
		case name == "env" || name == "file" || name == "directory":
			return name, nil
		case slices.Contains(strings.FieldsFunc(p["config.providers"], func(c rune) bool { return c == ',' || c == ' ' }), name):
			return "", fmt.Errorf("config.providers names %s, and config.providers.%s.class is missing", name, name)
		}
		return "", nil
	}
	if kind, known := providerClasses[class[strings.LastIndexByte(class, '.')+1:]]; known {
		return kind, nil
	}
	return "", fmt.Errorf("the configuration provider %s is not supported; use ${env:NAME}, ${file:PATH:KEY} or ${directory:PATH:FILE}", harmless.List(class))
}

// provide finds one secret.
func provide(kind, path, key string, lookup func(string) (string, bool)) (string, error) {
	switch kind {
	case "env":
		if value, ok := lookup(key); ok {
			return value, nil
		}
		return "", fmt.Errorf("the environment variable %s is not set", key)
	case "file":
		text, err := ReadFile(path)
		if err != nil {
			return "", err
		}
		from, err := Parse(text)
		if err != nil {
			return "", fmt.Errorf("%s: %w", path, err)
		}
		if value, ok := from[key]; ok {
			return value, nil
		}
		return "", fmt.Errorf("%s has no property %s", path, key)
	default:
		if !filepath.IsLocal(key) {
			return "", fmt.Errorf("%q is no file in the folder %s", key, path)
		}
		text, err := ReadFile(filepath.Join(path, key))
		return string(text), err
	}
}
