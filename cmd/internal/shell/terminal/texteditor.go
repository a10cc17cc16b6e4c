package terminal

import (
	"cmp"
	"os"
	"os/exec"
	"runtime"
)

// RunEditor opens a file in the user's text editor and waits for the editor to exit.
func RunEditor(file string) error {
	name := cmp.Or(os.Getenv("VISUAL"), os.Getenv("EDITOR"), "vi")
	editor := exec.Command("sh", "-c", "exec "+name+` "$1"`, "edit", file) // the variables may include options
	if runtime.GOOS == "windows" {                                         // there is no sh
		editor = exec.Command(cmp.Or(os.Getenv("VISUAL"), os.Getenv("EDITOR"), "notepad"), file)
	}
	editor.Stdin, editor.Stdout, editor.Stderr = os.Stdin, os.Stdout, os.Stderr
	return editor.Run()
}
