// Package codecs reports the recorded codecs that a server lacks, and provides the admin route that retires a codec. The leader writes
// the records, and the pipeline enforces them; see actors/custom/codec_record.go.
package codecs
