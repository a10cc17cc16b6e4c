package disk

// InheritGroupWrite lets the group of a directory write to it, if that group can already read it and may write to its parent. The group
// could then replace the directory anyway. No user gains read access. Failures are ignored, because only the owner can change a mode.
func InheritGroupWrite(fsys FS, dir string) {
	if system, ok := fsys.(interface{ inheritGroupWrite(dir string) }); ok {
		system.inheritGroupWrite(dir)
	}
}
