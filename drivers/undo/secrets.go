package undo

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"soak/drivers/commands"
	"soak/internal/input/consent"
	"soak/internal/input/secret"
	"soak/internal/input/userfile"
	"soak/internal/text/hinted"
)

// Run folders are shared, so the list has its secrets masked. While a broker is broken, the real
// commands lie in a private file of the state directory.

// Hidden returns the list with the secrets in its commands masked.
func (l List) Hidden() List {
	var scripts []string
	for _, b := range l.Brokers {
		scripts = append(scripts, "-c", b.Resume, "-c", b.Start)
	}
	secrets := secret.Find(scripts, os.Environ())
	hide := func(script string) string { return secrets.HideAll([]string{"-c", script})[1] }
	l.Brokers = slices.Clone(l.Brokers)
	for i, b := range l.Brokers {
		hidden := &l.Brokers[i]
		hidden.Resume, hidden.Start = hide(b.Resume), hide(b.Start)
		hidden.Masked = b.Masked || *hidden != b
	}
	return l
}

func isMasked(b Broker) bool { return b.Masked }

func (l List) hasSecrets() bool { return slices.ContainsFunc(l.Brokers, isMasked) }

// secretsFile is named by a digest of the list, so that a changed list gets no secrets.
func (l List) secretsFile() (string, error) {
	dir, err := userfile.StateDir()
	return filepath.Join(dir, "undo", l.consentKey()+".json"), err
}

// storeSecrets writes the real commands before the first broker is broken. The caller holds b.mu.
func (b *Book) storeSecrets() error {
	if len(b.list.Broken) > 0 || !b.list.hasSecrets() {
		return nil
	}
	file, err := b.list.secretsFile()
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
		return err
	}
	text, _ := json.Marshal(b.unmasked) // strings and numbers cannot fail
	return os.WriteFile(file, text, 0o600)
}

// loadSecrets reads the real commands if this machine has them. Otherwise Runnable asks for them.
func (b *Book) loadSecrets() {
	file, err := b.list.secretsFile()
	if err != nil {
		return
	}
	text, _ := os.ReadFile(file) // no text is no JSON either
	if json.Unmarshal(text, &b.unmasked) != nil {
		b.unmasked = nil
	}
}

// removeSecrets removes the real commands, once nothing is broken. The caller holds b.mu.
func (b *Book) removeSecrets() error {
	if len(b.list.Broken) > 0 || !b.list.hasSecrets() {
		return nil
	}
	file, err := b.list.secretsFile()
	if err == nil {
		err = os.Remove(file)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("removing the secrets of the healing commands: %w", err)
	}
	return nil
}

// TakeSecrets replaces the list's commands by those of a --commands file. They run in the current
// folder, as the run's may not exist here.
func (b *Book) TakeSecrets(ctx context.Context, path string) error {
	if err := consent.ForFile(ctx, "file", path); err != nil {
		return err
	}
	file, err := commands.Read(path)
	if err != nil {
		return err
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	brokers := slices.Clone(b.list.Brokers)
	for i, stored := range brokers {
		given, err := file.Of(stored.ID)
		if err != nil {
			return err
		}
		if stored.Start != "" && given.Start == "" {
			return &hinted.Problem{Msg: fmt.Sprintf("%s does not start broker %d", path, stored.ID), Hint: "name the run's file"}
		}
		if stored.Resume != "" && given.Resume == "" {
			return &hinted.Problem{Msg: fmt.Sprintf("%s does not resume broker %d", path, stored.ID), Hint: "name the run's file"}
		}
		brokers[i].Resume, brokers[i].Start, brokers[i].Masked = given.Resume, given.Start, false
	}
	b.unmasked = &List{Brokers: brokers}
	return nil
}

// Runnable returns the list with its real commands, which must not be shown. It fails if the
// commands of a broken broker are only known masked.
func (b *Book) Runnable() (List, error) {
	l := b.List()
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.unmasked != nil {
		l.Dir, l.Brokers = b.unmasked.Dir, b.unmasked.Brokers
	}
	if slices.ContainsFunc(l.broken(), isMasked) {
		return List{}, &hinted.Problem{
			Msg:  "the healing commands have a secret, which the run's folder does not keep",
			Hint: "add --commands FILE with the run's commands and their secret, or heal as the user and on the machine of the run",
		}
	}
	return l, nil
}
