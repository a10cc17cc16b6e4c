package client

// SharedWatches returns the number of paths and of loops over Watch that the client keeps state for.
func SharedWatches(c *Client) (paths, loops int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, w := range c.shared.byPath {
		loops += len(w.live) + len(w.waiting)
	}
	return len(c.shared.byPath), loops
}
