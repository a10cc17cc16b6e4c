package status

func inodes(string) (total, free int64) { return 0, 0 }
