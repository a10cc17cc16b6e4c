package status

func cpuMicros() int64 { return 0 }
