package disk

// writeBackBytes is the number of dirty bytes that a SteadyWriter may leave in the page cache.
const writeBackBytes = 1 << 20

// SteadyWriter writes a new file sequentially and starts writeback as the file grows. Otherwise the kernel would cache the file until
// it is synced or memory runs low, and an fsync of a small file would then also wait for the large one.
type SteadyWriter struct {
	File        File
	Written     int64 // bytes written so far
	writtenBack int64
}

// Write implements io.Writer.
func (w *SteadyWriter) Write(b []byte) (int, error) {
	n, err := w.File.Write(b)
	w.Written += int64(n)
	if err == nil && w.Written-w.writtenBack >= writeBackBytes {
		err = w.File.WriteBack(w.writtenBack, w.Written-w.writtenBack)
		w.writtenBack = w.Written
	}
	return n, err
}
