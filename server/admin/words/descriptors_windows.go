package words

func fileDescriptors() (open, limit int64) { return -1, -1 }
