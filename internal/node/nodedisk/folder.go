package nodedisk

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
)

// aside ends the name that a folder has while it has failed.
const aside = ".failed"

// failFolder moves a folder aside, and puts a file in its place. Unlike missing permissions, that
// stops root too. Files that are open stay usable, so nothing that the server writes is lost.
func failFolder(dir, name string) error {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer root.Close()
	if info, err := root.Lstat(name); err != nil {
		return err
	} else if !info.IsDir() {
		return fmt.Errorf("%s is no folder", name)
	}
	if err := root.Rename(name, name+aside); err != nil {
		return err
	}
	return root.WriteFile(name, nil, 0o444)
}

// repairFolder puts the folder back, and reports whether it had failed.
func repairFolder(dir, name string) (bool, error) {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return false, err
	}
	defer root.Close()
	if _, err := root.Lstat(name + aside); errors.Is(err, fs.ErrNotExist) {
		return false, nil
	} else if err != nil {
		return false, err
	}
	// The server may have made a new folder there before the file came.
	if err := root.RemoveAll(name); err != nil {
		return false, err
	}
	return true, root.Rename(name+aside, name)
}
