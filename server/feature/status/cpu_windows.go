package status

func processUsage() (cpuUs, writtenBytes int64) { return 0, 0 }
