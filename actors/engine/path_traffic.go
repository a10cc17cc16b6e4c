package engine

// PathTraffic is the traffic that one operation or one watch event has caused at a path.
type PathTraffic struct {
	// Path is the path as the client sent it, so it may be invalid. It shares the request's memory and must be copied to be kept.
	Path     string
	Requests int // 1 for an operation, 0 for a watch event
	In, Out  int // bytes from and to the client
}
